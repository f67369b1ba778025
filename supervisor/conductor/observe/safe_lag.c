#include "supervisor/conductor/observe/safe_lag.h"

#include "shared/base/min_max.h"

/* The conductor's --sequencer.max-safe-lag should match op-node's. If a sequencing op-node's head rises more than
 * BEYOND_MAX times while it is beyond that limit, op-node evidently has no such limit. A few rises prove nothing: each
 * start of the sequencer builds one block beyond the limit, and blocks that were replayed before the start may be
 * reported late. */
#define BEYOND_MAX 3

static uint64_t count_lag(uint64_t head_number, const struct block_id *safe_head)
{
    return hash_is_known(safe_head->hash) ? saturating_sub(head_number, safe_head->number) : 0;
}

void safe_lag_on_health(struct safe_lag *l, uint64_t limit, const struct msg_health *h)
{
    bool has_risen = h->unsafe_head.number > l->number;
    l->number = h->unsafe_head.number;
    if (limit == 0 || h->sequencer_active != NODE_YES || count_lag(l->number, &h->safe_head) <= limit)
        l->beyond = 0;
    else if (has_risen)
        l->beyond++;
    if (l->beyond > BEYOND_MAX)
        l->is_disproved = true;
    /* The conductor ignores its --sequencer.max-safe-lag after op-node has built beyond it, but only until op-node
     * becomes unreachable, because op-node may then be restarting with that limit configured. */
    else if (h->node_reachable == 0)
        l->is_disproved = false;
}

uint64_t safe_lag_min_safe_head(const struct safe_lag *l, uint64_t limit, uint64_t head_number)
{
    return limit != 0 && !l->is_disproved ? saturating_sub(head_number + 1, limit) : 0;
}
