#include "consensus/tls/tls_stream.h"

#include <openssl/ssl.h>
#include <stdio.h>

struct tls_stream *tls_stream_new(const struct certificates *c, bool is_client)
{
    return tls_stream_open(certificates_context(c), is_client);
}

bool tls_stream_check_peer_name(const struct tls_stream *s, const struct certificates *c, const char *name,
                                const struct member_names *members, char reason[NAMES_REASON_SIZE])
{
    const X509 *certificate = SSL_get0_peer_certificate(tls_stream_ssl(s));
    snprintf(reason, NAMES_REASON_SIZE, "missing");
    return certificate != NULL && certificates_check_name(c, certificate, name, members, reason);
}

bool tls_stream_check_both_names(const struct tls_stream *s, const struct certificates *c, const char *name,
                                 const struct member_names *members, char reason[NAMES_REASON_SIZE])
{
    const X509 *certificate = SSL_get0_peer_certificate(tls_stream_ssl(s));
    return certificate == NULL || certificates_check_both_names(c, certificate, name, members, reason);
}

bool tls_stream_is_trusted(const struct tls_stream *s, const struct certificates *c)
{
    X509 *certificate = SSL_get0_peer_certificate(tls_stream_ssl(s));
    return certificate != NULL && certificates_trust(c, certificate, SSL_get_peer_cert_chain(tls_stream_ssl(s)));
}
