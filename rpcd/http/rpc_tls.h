/* TLS on the RPC port: loads and replaces its certificate, and decides which plaintext requests are allowed. */
#ifndef OC_RPCD_HTTP_RPC_TLS_H
#define OC_RPCD_HTTP_RPC_TLS_H

#include "rpcd/core/rpcd.h"
#include "shared/http/server.h"
#include "shared/tls/own_certificate.h"

/* Loads the certificate in app->config, if there is one. Returns 0, or -1 after logging the reason. */
int rpc_tls_load_initial(const struct rpcd *app);
/* Installs the loaded certificate in app->rpc_server, and starts a daily check of its expiry. */
void rpc_tls_start(struct rpcd *app);
/* Applies reloaded TLS settings. Returns 0, or -1 with a message in `error`, in which case nothing has changed. */
int rpc_tls_change(struct rpcd *app, const struct config_tls *tls, char error[TLS_ERROR_SIZE]);

/* Decides on a plaintext request that another machine has sent to the RPC port although the port has TLS. Returns NULL
 * to allow the request, or the message of the refusal. `ctx` is the struct rpcd. */
const char *rpc_tls_check_plaintext(void *ctx, const struct http_request *req);
void rpc_tls_log_failure(void *ctx, const char *peer, const char *reason);

#endif
