/* Creates the TLS context of a server for browsers and other HTTP clients, which present no client certificate. */
#ifndef OC_SHARED_TLS_WEB_CONTEXT_H
#define OC_SHARED_TLS_WEB_CONTEXT_H

#include "shared/tls/own_certificate.h"

/* Creates the context, and rejects a certificate that no client would accept. The validity period is not checked, but
 * stored in *ret_valid. Returns NULL with a message in `error` on failure. The caller frees the result with
 * SSL_CTX_free. */
SSL_CTX *tls_web_context_new(const struct tls_own_files *files, struct tls_validity *ret_valid,
                             char error[TLS_ERROR_SIZE]);

#endif
