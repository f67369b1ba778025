/* The check that every request to the RPC port passes before anything reads it. */
#ifndef OC_RPCD_ADMIT_REQUEST_H
#define OC_RPCD_ADMIT_REQUEST_H

#include "rpcd/core/rpcd.h"

/* Returns the caller. If it may do nothing, it has answered the request: with a refusal, or
 * to a browser's preflight. Everybody may do everything over the admin socket, which checks its users itself, and while
 * there is no --rpc.jwt-secret. */
struct caller admit_request(struct rpcd *app, struct http_request *req);
/* What the sender of a request may call. Neither answers nor counts it. */
unsigned admit_find_access(struct rpcd *app, const struct http_request *req);

#endif
