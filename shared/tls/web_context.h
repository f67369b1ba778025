/* The TLS settings of a server for browsers and other HTTP clients. These show no certificate. */
#ifndef OC_SHARED_TLS_WEB_CONTEXT_H
#define OC_SHARED_TLS_WEB_CONTEXT_H

#include "shared/tls/own_certificate.h"

/* Refuses a certificate that no client would take, but leaves the time to the caller. Returns NULL with a message in
 * `error`. The caller frees the result with SSL_CTX_free. */
SSL_CTX *tls_web_context_new(const struct tls_own_files *files, struct tls_validity *ret_valid,
                             char error[TLS_ERROR_SIZE]);

#endif
