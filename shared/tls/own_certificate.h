/* Loads the certificate chain and private key with which this conductor identifies itself in TLS handshakes. */
#ifndef OC_SHARED_TLS_OWN_CERTIFICATE_H
#define OC_SHARED_TLS_OWN_CERTIFICATE_H

#include <openssl/types.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TLS_ERROR_SIZE 512
/* The error message for when OpenSSL cannot even create a context. The usual cause is that openssl.cnf requires a
 * provider, such as FIPS, that fails to load. */
#define TLS_UNUSABLE "OpenSSL cannot set up TLS: check the providers in openssl.cnf, or set OPENSSL_CONF"

/* The contents of a certificate file and a key file, in PEM format. The first certificate is the conductor's own, and
 * intermediate CA certificates may follow it. */
struct tls_own_files {
    /* The common prefix of the flags that name the two files, such as "--rpc.tls". Error messages append ".cert" or
     * ".key" to it. */
    const char *flags;
    const char *cert, *key;
    size_t cert_bytes, key_bytes;
    int chain_max, chain_max_bytes; /* Limits on the chain's number of certificates and total DER size. */
};

/* Installs the certificate chain and the key in `context`. Returns 0, or -1 with a message in `error`. */
int tls_use_own_certificate(SSL_CTX *context, const struct tls_own_files *files, char error[TLS_ERROR_SIZE]);

/* Reads the next PEM certificate from `in`. Returns NULL at the end of the input, or if the certificate is malformed,
 * which sets *ret_is_damaged. */
X509 *tls_read_certificate(BIO *in, bool *ret_is_damaged);

/* Formats a message into `error`, clears OpenSSL's error queue, and returns -1. */
__attribute__((format(printf, 2, 3))) int tls_fail(char error[TLS_ERROR_SIZE], const char *format, ...);

/* The period during which every certificate of a set is valid, in Unix seconds. */
struct tls_validity {
    int64_t begin_s, expire_s;
    bool expires_with_ca; /* A CA of the set expires at that time, so a new certificate from it would not help. */
    int64_t renewal_s;    /* The earliest time at which a certificate of the set is due for renewal (expiry.h). */
    bool is_ca_due_first; /* That certificate is a CA. */
};
#define TLS_ALWAYS_VALID ((struct tls_validity){.expire_s = INT64_MAX, .renewal_s = INT64_MAX})

/* Adds a certificate to the set. The first is the own certificate, and the others are its CAs. */
void tls_validity_narrow(struct tls_validity *valid, const X509 *certificate);
/* Returns NULL if `now_s` lies within the validity period, and otherwise an error message. */
const char *tls_validity_check(const struct tls_validity *valid, int64_t now_s);

#endif
