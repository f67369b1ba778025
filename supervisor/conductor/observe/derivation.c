#include "supervisor/conductor/observe/derivation.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/shm/page_members.h"

static uint64_t find_furthest_other(const struct known_cluster *k)
{
    uint64_t furthest = 0;
    for (const struct page_server *s = NULL; (s = cluster_next_reporting(k, s)) != NULL;)
        if (s->suffrage == SUFFRAGE_VOTER && s->report.rank_inputs.eligibility == ELIGIBILITY_FULL)
            furthest = max_u64(furthest, heads_derived_number(&s->report));
    return furthest;
}

bool derivation_on_health(struct derivation *d, const struct msg_health *h, const struct known_cluster *k,
                          uint64_t block_ms, uint64_t now_ns)
{
    if (h->status_ns <= d->status_ns)
        return false;

    const uint64_t derived = max_u64(h->pending_safe_number, h->safe_head.number);
    const uint64_t highest = min_u64(max_u64(d->highest, derived), k->last.head.number);
    const bool is_fast = saturating_sub(highest, d->highest) > 2 * (h->status_ns - d->status_ns) / MS_NS / block_ms;
    const bool is_busy = is_fast && d->was_fast;
    const uint64_t furthest = find_furthest_other(k);

    d->status_ns = h->status_ns;
    d->highest = highest;
    d->was_fast = is_fast;
    if (derived >= min_u64(d->goal, furthest)) {
        d->goal = furthest;
        d->goal_seen_ns = now_ns;
    }
    return is_busy && now_ns <= d->goal_seen_ns + LIMIT_RECOVERY_MS * MS_NS;
}
