/* Computes how many blocks a destructive operation would lose (discard_cost.h), from this node's current state. */
#ifndef OC_CONSENSUS_REWIND_COST_REQUEST_H
#define OC_CONSENSUS_REWIND_COST_REQUEST_H

#include "consensus/recovery/discard_cost.h"
#include "shared/ipc/chan.h"

struct core;
struct rewind;

void cost_find(const struct core *core, const struct rewind *rewind, const struct msg_cost *req,
               struct msg_cost_result *ret_result);
/* Handles MSG_COST from rpcd, and replies at once. */
void cost_request(struct core *core, struct rewind *rewind, const struct chan_msg *msg);

#endif
