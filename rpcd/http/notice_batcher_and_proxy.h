/* Tells the supervisor of callers that never reach a method: an op-batcher that is refused at the door, and load
 * balancers. The supervisor puts them into its status report, so that doctor knows of them on every member. */
#ifndef OC_RPCD_HTTP_NOTICE_BATCHER_AND_PROXY_H
#define OC_RPCD_HTTP_NOTICE_BATCHER_AND_PROXY_H

#include "rpcd/core/rpcd.h"

/* Notes a request that is refused for its token. */
void sightings_note_wrong_token(struct rpcd *app, struct http_request *req);
/* Notes a request that is refused for lack of TLS. `access` is what its token would have allowed. */
void sightings_note_plaintext(struct rpcd *app, const struct http_request *req, unsigned access);
/* Notes a request for /leader. */
void sightings_note_leader_probe(struct rpcd *app);

#endif
