/* GET /leader and GET /ready, for load balancers and scripts: status 200 or 503, and one line that says why. They need
 * no token, so the line has no names, addresses or texts of op-node. */
#ifndef OC_RPCD_PROBES_H
#define OC_RPCD_PROBES_H

#include "rpcd/status/status.h"

void probes_serve_leader(const struct status *s, struct http_request *req);
void probes_serve_ready(const struct status *s, struct http_request *req);

#endif
