#include "supervisor/conductor/observe/safe_mark_gap.h"

#include "shared/base/time_limits.h"

void safe_mark_gap_on_health(struct safe_mark_gap *g, const struct msg_health *h, uint64_t safe_mark, uint64_t now_ns)
{
    /* An op-node that cannot fetch a replacement resets every few seconds, and has no heads during a reset. That
     * neither begins nor ends a gap. */
    if (h->node_reachable != 0 && !hash_is_known(h->safe_head.hash))
        return;
    if (h->node_reachable == 0 || h->safe_head.number >= safe_mark)
        *g = (struct safe_mark_gap){0};
    else if (g->since_ns == 0 || h->safe_head.number > g->highest)
        *g = (struct safe_mark_gap){.highest = h->safe_head.number, .since_ns = now_ns};
}

uint64_t safe_mark_gap_lasting_s(const struct safe_mark_gap *g, uint64_t now_ns)
{
    const uint64_t stayed_ms = g->since_ns != 0 ? (now_ns - g->since_ns) / MS_NS : 0;
    return stayed_ms >= LIMIT_LASTING_FAULT_MS ? stayed_ms / 1000 : 0;
}
