/* Tracks op-node's --sequencer.max-safe-lag: a sequencer stops building on purpose when its unsafe head is that many
 * blocks above its safe head. No RPC reports the limit, so the conductor has a flag of the same name, and does not
 * replace a leader that has reached the limit. If op-node had no such limit, the conductor's flag would hide real
 * stalls, so the flag is ignored once op-node builds beyond the limit. The functions change only struct safe_lag. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_SAFE_LAG_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_SAFE_LAG_H

#include "shared/proto/messages_supervisor_healthd.h"

struct safe_lag {
    bool is_disproved;
    uint64_t number; /* The number of op-node's unsafe head in the last health report. */
    unsigned beyond; /* How many times in a row a running sequencer's head has risen beyond the maximum safe lag. */
};

/* Notes from a health report whether op-node keeps building beyond `limit`, and if so sets `is_disproved`, which makes
 * the conductor ignore the limit. `limit` is the conductor's --sequencer.max-safe-lag, or 0 for no limit. */
void safe_lag_on_health(struct safe_lag *l, uint64_t limit, const struct msg_health *h);
/* Returns the lowest safe head at which op-node builds the block after `head_number`, or 0 if no limit applies. */
uint64_t safe_lag_min_safe_head(const struct safe_lag *l, uint64_t limit, uint64_t head_number);

#endif
