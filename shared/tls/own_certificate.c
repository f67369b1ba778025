#include "shared/tls/own_certificate.h"

#include "shared/tls/expiry.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <stdarg.h>
#include <stdio.h>
#include <time.h>

int tls_fail(char error[TLS_ERROR_SIZE], const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(error, TLS_ERROR_SIZE, format, args);
    va_end(args);
    ERR_clear_error();
    return -1;
}

/* This password callback always fails, so that an encrypted key does not make OpenSSL prompt on the terminal. */
static int no_password(char *buffer, int size, int is_writing, void *ctx)
{
    (void)buffer, (void)size, (void)is_writing, (void)ctx;
    return -1;
}

X509 *tls_read_certificate(BIO *in, bool *ret_is_damaged)
{
    ERR_clear_error();
    X509 *certificate = PEM_read_bio_X509(in, NULL, no_password, NULL);
    *ret_is_damaged = certificate == NULL && ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE;
    return certificate;
}

static int read_key(SSL_CTX *context, const struct tls_own_files *files, char error[TLS_ERROR_SIZE])
{
    BIO *in = BIO_new_mem_buf(files->key, (int)files->key_bytes);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(in, NULL, no_password, NULL);
    STACK_OF(X509) *chain = NULL;
    const bool has_chain = SSL_CTX_get0_chain_certs(context, &chain) == 1 && sk_X509_num(chain) > 0;
    int rc = 0;
    if (key == NULL)
        rc = tls_fail(error, "the file of %s.key has no private key in PEM format, or one with a password",
                      files->flags);
    /* OpenSSL stores one certificate per key type, so SSL_CTX_use_PrivateKey silently accepts a key of another type
     * than the certificate's. SSL_CTX_check_private_key detects that mismatch. */
    else if (SSL_CTX_use_PrivateKey(context, key) != 1 || SSL_CTX_check_private_key(context) != 1)
        rc = tls_fail(error, "the key of %s.key does not belong to the certificate of %s.cert%s", files->flags,
                      files->flags, has_chain ? ". In a chain, the server's own must come first" : "");
    EVP_PKEY_free(key);
    BIO_free(in);
    return rc;
}

static int read_chain(SSL_CTX *context, const struct tls_own_files *files, char error[TLS_ERROR_SIZE])
{
    BIO *in = BIO_new_mem_buf(files->cert, (int)files->cert_bytes);
    bool is_damaged;
    X509 *certificate = tls_read_certificate(in, &is_damaged);
    const bool has_one = certificate != NULL;
    bool is_accepted = has_one && SSL_CTX_use_certificate(context, certificate) == 1;
    int bytes = i2d_X509(certificate, NULL), count = 1;
    X509_free(certificate);
    while (is_accepted && (certificate = tls_read_certificate(in, &is_damaged)) != NULL) {
        bytes += i2d_X509(certificate, NULL);
        count++;
        is_accepted = SSL_CTX_add0_chain_cert(context, certificate) == 1;
        if (!is_accepted)
            X509_free(certificate);
    }
    BIO_free(in);
    if (!has_one || is_damaged)
        return tls_fail(error, "the file of %s.cert has no certificate in PEM format, or a damaged one", files->flags);
    if (!is_accepted) {
        const char *reason = ERR_reason_error_string(ERR_peek_last_error());
        return tls_fail(error, "OpenSSL refuses a certificate of %s.cert: %s", files->flags,
                        reason != NULL ? reason : "no reason");
    }
    if (count > files->chain_max || bytes > files->chain_max_bytes)
        return tls_fail(error, "the file of %s.cert is too long: %d certificates and %d bytes are allowed",
                        files->flags, files->chain_max, files->chain_max_bytes);
    return 0;
}

int tls_use_own_certificate(SSL_CTX *context, const struct tls_own_files *files, char error[TLS_ERROR_SIZE])
{
    return read_chain(context, files, error) == 0 ? read_key(context, files, error) : -1;
}

static int64_t seconds_of(const ASN1_TIME *time)
{
    struct tm when;
    return ASN1_TIME_to_tm(time, &when) == 1 ? timegm(&when) : 0;
}

void tls_validity_narrow(struct tls_validity *valid, const X509 *certificate)
{
    const int64_t begin_s = seconds_of(X509_get0_notBefore(certificate));
    const int64_t expire_s = seconds_of(X509_get0_notAfter(certificate));
    const bool is_ca = valid->expire_s != INT64_MAX;
    int64_t renewal_s = expire_s - tls_renewal_margin_s(expire_s - begin_s);
    if (is_ca && expire_s <= valid->expire_s) {
        valid->expires_with_ca = true;
        /* A CA that is rotated automatically outlives what it has issued. This one needs an operator, who needs time.
         */
        renewal_s = expire_s - TLS_RENEWAL_S;
    }
    if (renewal_s <= valid->renewal_s) {
        valid->renewal_s = renewal_s;
        valid->is_ca_due_first = is_ca;
    }
    valid->begin_s = begin_s > valid->begin_s ? begin_s : valid->begin_s;
    valid->expire_s = expire_s < valid->expire_s ? expire_s : valid->expire_s;
}

const char *tls_validity_check(const struct tls_validity *valid, int64_t now_s)
{
    if (now_s > valid->expire_s)
        return valid->expires_with_ca ? "the CA of the certificate has expired: rotate the CA"
                                      : "the certificate has expired: renew it";
    if (now_s < valid->begin_s)
        return "the certificate is not valid yet: check the clocks of this machine and of the CA's";
    return NULL;
}
