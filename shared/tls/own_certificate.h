/* Reads the certificate that a server shows, and its key. */
#ifndef OC_SHARED_TLS_OWN_CERTIFICATE_H
#define OC_SHARED_TLS_OWN_CERTIFICATE_H

#include <openssl/types.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TLS_ERROR_SIZE 512
/* Why OpenSSL fails before it has any input: its configuration demands a provider, such as FIPS, that does not load. */
#define TLS_UNUSABLE "OpenSSL cannot set up TLS: check the providers in openssl.cnf, or set OPENSSL_CONF"

/* The contents of two files, in PEM format. The first certificate is our own. Those of the CAs between it and a trusted
 * one may follow. */
struct tls_own_files {
    const char *flags; /* for messages: the flags are FLAGS.cert and FLAGS.key */
    const char *cert, *key;
    size_t cert_bytes, key_bytes;
    int chain_max, chain_max_bytes; /* the most certificates, and their size in DER */
};

/* Returns 0, or -1 with a message in `error`. */
int tls_use_own_certificate(SSL_CTX *context, const struct tls_own_files *files, char error[TLS_ERROR_SIZE]);

/* Returns NULL at the end, or if the next certificate is damaged. */
X509 *tls_read_certificate(BIO *in, bool *ret_is_damaged);

/* Writes the message, forgets OpenSSL's errors, and returns -1. */
__attribute__((format(printf, 2, 3))) int tls_fail(char error[TLS_ERROR_SIZE], const char *format, ...);

/* When all of some certificates are valid. Unix time. */
struct tls_validity {
    int64_t begin_s, expire_s;
};
#define TLS_ALWAYS_VALID ((struct tls_validity){0, INT64_MAX})

void tls_validity_narrow(struct tls_validity *valid, const X509 *certificate);
/* Returns NULL if they are valid at this time, else what is wrong. */
const char *tls_validity_check(const struct tls_validity *valid, int64_t now_s);

#endif
