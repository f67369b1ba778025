/* HTTP routing. Commits are served first; all other requests take turns. */
#ifndef OC_RPCD_ROUTES_H
#define OC_RPCD_ROUTES_H

#include "rpcd/core/rpcd.h"

/* The request handlers of the two HTTP servers. ctx: struct rpcd. */
void routes_on_rpc(void *ctx, struct http_request *req);
/* Whether a request gets the capacity that is reserved for commits. */
bool routes_is_commit(void *ctx, struct http_request *req);
void routes_on_metrics(void *ctx, struct http_request *req);
/* Counts and logs a commit whose body the HTTP server has rejected. */
void routes_on_rejected_body(void *ctx, struct http_request *req, int status, const char *text);

#endif
