/* GET /leader and GET /ready, for load balancers and scripts. They answer with status 200 or 503 and one line of
 * explanation. They need no token, so that line contains no names, addresses or texts from op-node. */
#ifndef OC_RPCD_HTTP_PROBES_H
#define OC_RPCD_HTTP_PROBES_H

#include "rpcd/status/status.h"

void probes_serve_leader(const struct status *s, struct http_request *req);
void probes_serve_ready(const struct status *s, struct http_request *req);

#endif
