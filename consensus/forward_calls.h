/* rpcd can forward an RPC call to another member over the consensus connection. This module connects the transport of
 * those calls (calls/) to rpcd and to the peer layer. */
#ifndef OC_CONSENSUS_FORWARD_CALLS_H
#define OC_CONSENSUS_FORWARD_CALLS_H

#include "consensus/node.h"

void forward_calls_init(struct node *n);
/* Handles MSG_CALL, with which rpcd forwards a call to another member. Returns 0 or OC_EPROTO. */
int forward_calls_request(struct node *n, const struct chan_msg *msg);
/* The peer layer's callback for frames of forwarded calls. `ctx` is the node. */
int forward_calls_on_frame(void *ctx, uint64_t from_id, const struct frame_call *call);

#endif
