/* TLS on the RPC port: its certificate, and who may do without. */
#ifndef OC_RPCD_RPC_TLS_H
#define OC_RPCD_RPC_TLS_H

#include "rpcd/core/rpcd.h"
#include "shared/http/server.h"
#include "shared/tls/own_certificate.h"

/* Reads the certificate of app->config, if there is one. Logs why it fails. Returns 0 or -1. */
int rpc_tls_load_initial(const struct rpcd *app);
/* Gives it to app->rpc_server, and begins to watch its time. */
void rpc_tls_start(struct rpcd *app);
/* Uses these settings from now on. Returns 0, or -1 with a message in `error`, and has then changed nothing. */
int rpc_tls_change(struct rpcd *app, const struct config_tls *tls, char error[TLS_ERROR_SIZE]);

/* For struct http_server_options. ctx: the struct rpcd. */
const char *rpc_tls_check_plaintext(void *ctx, const struct http_request *req);
void rpc_tls_log_failure(void *ctx, const char *peer, const char *reason);

#endif
