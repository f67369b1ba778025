/* Routes HTTP requests by their path. Each request is scheduled through the client queue (rpc/client_queue.h), which
 * gives commits priority. */
#ifndef OC_RPCD_HTTP_ROUTES_H
#define OC_RPCD_HTTP_ROUTES_H

#include "rpcd/core/rpcd.h"

/* The request handler of the RPC server. In all callbacks of this file, `ctx` is the struct rpcd. */
void routes_on_rpc(void *ctx, struct http_request *req);
/* Returns whether the request is a commit from a caller that may commit. Only such a request may use the memory and the
 * lane of the client queue that are reserved for commits. */
bool routes_is_commit(void *ctx, struct http_request *req);
void routes_on_metrics(void *ctx, struct http_request *req);
/* Counts and logs a commit whose body the HTTP server has rejected. */
void routes_on_rejected_body(void *ctx, struct http_request *req, int status, const char *text);

#endif
