#include "consensus/tls/certificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The limits on the chain that a server presents, which consists of its own certificate and any intermediate CAs. */
#define CHAIN_MAX 4
#define CHAIN_MAX_BYTES 8192

struct certificates {
    SSL_CTX *context;
    char own_name[SERVER_ID_SIZE];
    struct tls_validity valid; /* The period in which every certificate of this server's chain is valid. */
};

/* ---- names ---- */

bool certificates_check_name(const struct certificates *c, const X509 *certificate, const char *name,
                             const struct member_names *members, char reason[NAMES_REASON_SIZE])
{
    const struct names_verifier verifier = {SSL_CTX_get0_certificate(c->context), c->own_name, members};
    return names_check(&verifier, certificate, name, reason);
}

bool certificates_check_own_name(const struct certificates *c, const struct member_names *members,
                                 char reason[NAMES_REASON_SIZE])
{
    return certificates_check_name(c, SSL_CTX_get0_certificate(c->context), c->own_name, members, reason);
}

bool certificates_check_both_names(const struct certificates *c, const X509 *certificate, const char *name,
                                   const struct member_names *members, char reason[NAMES_REASON_SIZE])
{
    const struct names_verifier member = {certificate, name, members};
    return names_check(&member, SSL_CTX_get0_certificate(c->context), c->own_name, reason) &&
           certificates_check_name(c, certificate, name, members, reason);
}

/* ---- chain verification ---- */

static void note_times(struct certificates *c, const STACK_OF(X509) * chain)
{
    c->valid = TLS_ALWAYS_VALID;
    for (int i = 0; i < sk_X509_num(chain); i++)
        tls_validity_narrow(&c->valid, sk_X509_value(chain, i));
}

/* Verifies a certificate chain, and accepts an intermediate CA as the trust anchor. Operators can thus avoid trusting a
 * company's root CA, which has often signed far more certificates than the conductors should accept. */
static int verify_chain(X509_STORE_CTX *check)
{
    X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN);
    return X509_verify_cert(check);
}

/* Verifies a certificate, and returns X509_V_OK or an X509_V_ERR code. If ret_own is not NULL, its `valid` field
 * receives the period in which the whole chain is valid. */
static int verify_with(const struct certificates *c, X509 *certificate, STACK_OF(X509) * chain, const char *purpose,
                       unsigned long flags, struct certificates *ret_own)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    int code = X509_V_ERR_OUT_OF_MEM;
    if (check == NULL || X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(c->context), certificate, chain) != 1 ||
        X509_STORE_CTX_set_default(check, purpose) != 1)
        goto out;
    X509_STORE_CTX_set_flags(check, flags);
    code = verify_chain(check) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check);
    if (ret_own != NULL)
        note_times(ret_own, X509_STORE_CTX_get0_chain(check));
out:
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return code;
}

/* Verifies a certificate, but accepts a chain that has expired or is not valid yet. The first attempt does check the
 * validity periods, so that it selects the currently valid CA certificate if the CA file contains both an old and a
 * renewed one. */
static int verify(const struct certificates *c, X509 *certificate, STACK_OF(X509) * chain, const char *purpose,
                  struct certificates *ret_own)
{
    if (verify_with(c, certificate, chain, purpose, 0, ret_own) == X509_V_OK)
        return X509_V_OK;
    return verify_with(c, certificate, chain, purpose, X509_V_FLAG_NO_CHECK_TIME, ret_own);
}

bool certificates_trust(const struct certificates *c, X509 *certificate, STACK_OF(X509) * chain)
{
    return verify(c, certificate, chain, "ssl_client", NULL) == X509_V_OK;
}

/* ---- loading ---- */

static int read_authorities(const struct certificates *c, const struct pem_text *pem,
                            char error[CERTIFICATES_ERROR_SIZE])
{
    BIO *in = BIO_new_mem_buf(pem->ca, (int)pem->ca_bytes);
    X509 *ca;
    unsigned count = 0;
    bool is_damaged;
    while ((ca = tls_read_certificate(in, &is_damaged)) != NULL) {
        if (X509_STORE_add_cert(SSL_CTX_get_cert_store(c->context), ca) == 1)
            count++;
        X509_free(ca);
    }
    BIO_free(in);
    if (is_damaged)
        return tls_fail(error, "in the file of --consensus.tls.ca, certificate number %u is damaged", count + 1);
    return count > 0 ? 0 : tls_fail(error, "the file of --consensus.tls.ca has no certificate in PEM format");
}

static int explain_invalid(int code, const X509 *own, char error[CERTIFICATES_ERROR_SIZE])
{
    char issuer[160] = "", advice[320] = "";
    if (code == X509_V_ERR_INVALID_PURPOSE) {
        snprintf(advice, sizeof advice, ". Conductors dial each other, so it needs serverAuth and clientAuth");
    } else if (code == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY || code == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN) {
        (void)X509_NAME_oneline(X509_get_issuer_name(own), issuer, sizeof issuer);
        snprintf(
            advice, sizeof advice,
            ". It was issued by %s. Trust that authority, or put the chain to a trusted one behind the certificate",
            issuer[0] == '/' ? issuer + 1 : issuer);
    }
    return tls_fail(error, "the certificate of --consensus.tls.cert is not valid with --consensus.tls.ca: %s%s",
                    X509_verify_cert_error_string(code), advice);
}

static int check_own(struct certificates *c, const char *server_name, char error[CERTIFICATES_ERROR_SIZE])
{
    static const char *const purposes[] = {"ssl_client", "ssl_server"};
    X509 *own = SSL_CTX_get0_certificate(c->context);
    STACK_OF(X509) *chain = NULL;
    char reason[NAMES_REASON_SIZE];
    snprintf(c->own_name, sizeof c->own_name, "%s", server_name);
    if (!certificates_check_own_name(c, &(struct member_names){.count = 0}, reason))
        return tls_fail(error,
                        "the certificate of --consensus.tls.cert is %s. Its common name or a DNS name must be that of "
                        "--raft.server.id, alone or with a domain behind it",
                        reason);
    SSL_CTX_get0_chain_certs(c->context, &chain);
    for (unsigned i = 0; i < 2; i++) {
        int code = verify(c, own, chain, purposes[i], c);
        if (code != X509_V_OK)
            return explain_invalid(code, own, error);
    }
    return 0;
}

/* ---- creation and accessors ---- */

/* Rejects an overlong chain before verifying it. Anyone can present hundreds of certificates, and OpenSSL would spend
 * 50 ms searching them for a path. */
static int verify_peer(X509_STORE_CTX *check, void *arg)
{
    (void)arg;
    if (sk_X509_num(X509_STORE_CTX_get0_untrusted(check)) <= CHAIN_MAX)
        return verify_chain(check);
    X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_CHAIN_TOO_LONG);
    return 0;
}

static SSL_CTX *make_context(void)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    if (context == NULL)
        return NULL;
    /* AES-128 is secure, and faster than the default cipher. The key exchange groups are restricted, because an OpenSSL
     * 3.0 handshake takes 5 ms with the default groups, and 1.3 ms with these. */
    if (SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256") != 1 ||
        SSL_CTX_set1_groups_list(context, "X25519:P-256") != 1 || SSL_CTX_set_num_tickets(context, 0) != 1) {
        SSL_CTX_free(context);
        return NULL;
    }
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_cert_verify_callback(context, verify_peer, NULL);
    SSL_CTX_set_max_cert_list(context, CHAIN_MAX_BYTES + 512);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    return context;
}

struct certificates *certificates_new(const struct pem_text *pem, const char *server_name,
                                      char error[CERTIFICATES_ERROR_SIZE])
{
    struct certificates *c = calloc(1, sizeof *c);
    const struct tls_own_files own = {.flags = "--consensus.tls",
                                      .cert = pem->cert,
                                      .key = pem->key,
                                      .cert_bytes = pem->cert_bytes,
                                      .key_bytes = pem->key_bytes,
                                      .chain_max = CHAIN_MAX,
                                      .chain_max_bytes = CHAIN_MAX_BYTES};
    if (c == NULL || (c->context = make_context()) == NULL) {
        (void)tls_fail(error, "%s", c == NULL ? "out of memory" : TLS_UNUSABLE);
    } else if (tls_use_own_certificate(c->context, &own, error) == 0 && read_authorities(c, pem, error) == 0 &&
               check_own(c, server_name, error) == 0) {
        ERR_clear_error();
        return c;
    }
    certificates_free(c);
    return NULL;
}

void certificates_free(struct certificates *c)
{
    if (c == NULL)
        return;
    SSL_CTX_free(c->context);
    free(c);
}

const struct tls_validity *certificates_validity(const struct certificates *c)
{
    return &c->valid;
}

SSL_CTX *certificates_context(const struct certificates *c)
{
    return c->context;
}
