#include "supervisor/conductor/observe/safe_lag.h"

#include "shared/base/min_max.h"

/* op-node's head may rise this many times beyond the maximum safe lag before the flag counts as disproved. Each start
 * of the sequencer builds one block beyond the limit, and the blocks replayed before the start may show late. */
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
    /* The flag applies again once op-node is unreachable, because op-node may be restarting with the limit
     * configured. */
    else if (h->node_reachable == 0)
        l->is_disproved = false;
}

uint64_t safe_lag_min_safe_head(const struct safe_lag *l, uint64_t limit, uint64_t head_number)
{
    return limit != 0 && !l->is_disproved ? saturating_sub(head_number + 1, limit) : 0;
}
