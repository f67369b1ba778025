/* Connects calls/ to rpcd and to the peers. */
#ifndef OC_CONSENSUS_FORWARD_CALLS_H
#define OC_CONSENSUS_FORWARD_CALLS_H

#include "consensus/node.h"

void forward_calls_init(struct node *n);
/* Handles CALL. Returns 0 or OC_EPROTO. */
int forward_calls_request(struct node *n, const struct chan_msg *msg);
/* For peers_events. */
int forward_calls_on_frame(void *ctx, uint64_t from_id, const struct frame_call *call);

#endif
