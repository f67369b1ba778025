/* The access control that requests to the RPC port pass before they are served. Only the probes for load balancers
 * bypass it. */
#ifndef OC_RPCD_HTTP_ADMIT_REQUEST_H
#define OC_RPCD_HTTP_ADMIT_REQUEST_H

#include "rpcd/core/rpcd.h"

/* Authenticates the request and returns its caller. A result with access 0 means that the request has already been
 * answered, either with a refusal or as a CORS preflight. Every caller has all permissions if there is no
 * --rpc.jwt-secret. So do callers on the admin socket, who were checked when they connected. */
struct caller admit_request(struct rpcd *app, struct http_request *req);
/* Returns the permissions of the request's sender as bits of enum access, without answering the request or counting a
 * refusal. */
unsigned admit_find_access(struct rpcd *app, const struct http_request *req);
/* Returns whether the Go op-conductor answers this request with 200 and no body, as it does for load balancers. */
bool admit_is_empty_request(struct http_request *req);

#endif
