/* rpcd can forward an RPC call to another member over the consensus connection. This module connects the transport of
 * those calls (calls.h) to rpcd and to the peer layer. */
#ifndef OC_CONSENSUS_CALLS_FORWARD_CALLS_H
#define OC_CONSENSUS_CALLS_FORWARD_CALLS_H

#include "consensus/calls/calls.h"
#include "consensus/core/core.h"

void forward_calls_init(struct core *core, struct calls *calls);
/* Handles MSG_CALL, with which rpcd forwards a call to another member. Returns 0 or OC_EPROTO. */
int forward_calls_request(struct core *core, struct calls *calls, const struct chan_msg *msg);

#endif
