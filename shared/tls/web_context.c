#include "shared/tls/web_context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

/* OpenSSL's security level 2 requires keys with at least 112 bits of strength, such as 2048-bit RSA. Browsers reject
 * weaker keys. */
#define SECURITY_LEVEL 2

static SSL_CTX *make_context(void)
{
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    if (context == NULL)
        return NULL;
    /* TLS 1.2 is allowed because many load balancers support nothing newer. Slow key exchange groups are excluded, so
     * that a client cannot force an expensive computation. */
    if (SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1 ||
        SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20") != 1 ||
        SSL_CTX_set1_groups_list(context, "X25519:P-256:P-384") != 1 || SSL_CTX_set_num_tickets(context, 0) != 1) {
        SSL_CTX_free(context);
        return NULL;
    }
    SSL_CTX_set_security_level(context, SECURITY_LEVEL);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    return context;
}

SSL_CTX *tls_web_context_new(const struct tls_own_files *files, struct tls_validity *ret_valid,
                             char error[TLS_ERROR_SIZE])
{
    SSL_CTX *context = make_context();
    int rc = context != NULL ? tls_use_own_certificate(context, files, error) : tls_fail(error, TLS_UNUSABLE);
    if (rc == 0 && X509_check_purpose(SSL_CTX_get0_certificate(context), X509_PURPOSE_SSL_SERVER, 0) != 1)
        rc = tls_fail(error, "the certificate of %s.cert is not for a server: its key usage must allow serverAuth",
                      files->flags);
    if (rc != 0) {
        SSL_CTX_free(context);
        return NULL;
    }
    /* Only the validity of the server's own certificate matters, because a client may build a chain that avoids an
     * expired CA certificate. */
    *ret_valid = TLS_ALWAYS_VALID;
    tls_validity_narrow(ret_valid, SSL_CTX_get0_certificate(context));
    ERR_clear_error();
    return context;
}
