/* op-node's --sequencer.max-safe-lag. No RPC shows it, so it comes from a flag. But a limit that op-node does not have
 * would excuse any stall. So its blocks can disprove the flag. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_SAFE_LAG_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_SAFE_LAG_H

#include "shared/proto/message_bodies.h"

struct safe_lag {
    bool is_disproved;
    uint64_t number; /* of op-node's head, at the last look */
    unsigned beyond; /* how often a running sequencer's head has risen beyond the limit, in a row */
};

/* limit: the flag; 0 for none. */
void safe_lag_on_health(struct safe_lag *l, uint64_t limit, const struct msg_health *h);
/* The lowest safe head with which op-node builds on that head. */
uint64_t safe_lag_min_safe_head(const struct safe_lag *l, uint64_t limit, uint64_t head_number);

#endif
