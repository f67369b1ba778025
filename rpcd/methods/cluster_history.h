/* Answers conductor_clusterHistory and /history.json, from this member's history and its copies of the others'. */
#ifndef OC_RPCD_METHODS_CLUSTER_HISTORY_H
#define OC_RPCD_METHODS_CLUSTER_HISTORY_H

#include "rpcd/core/rpcd.h"

/* The status page may only send GET requests (admit_request.c), so it cannot call the method. */
void cluster_history_serve_page(struct rpcd *app, struct http_request *req);

#endif
