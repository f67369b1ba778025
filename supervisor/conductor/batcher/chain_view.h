/* What the rules for op-batcher read from the facts. The functions are pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_BATCHER_CHAIN_VIEW_H
#define OC_SUPERVISOR_CONDUCTOR_BATCHER_CHAIN_VIEW_H

#include "shared/proto/reason_codes.h"
#include "shared/shm/page_members.h"
#include "supervisor/conductor/observe/facts.h"

/* Returns the highest block that any member knows to be on L1. */
static inline uint64_t chain_view_safe_number(const struct facts *f)
{
    const struct page_consensus *view = &f->cluster.view;
    uint64_t number = view->marks.safe;
    FOR_EACH_PAGE_SERVER (s, view)
        if (heads_are_usable(view, s))
            number = max_u64(number, heads_derived_number(&s->report));
    return number;
}

/* Returns how many blocks the chain builds in that time. */
static inline uint64_t chain_view_blocks_in(const struct facts *f, uint64_t duration_ms)
{
    return duration_ms / max_u64(facts_intervals(f).block_ms, 1) + 1;
}

static inline bool chain_view_has_leader(const struct facts *f)
{
    return f->cluster.view.leader_id[0] != '\0';
}

/* Returns whether this node is known to be no member. One that catches up for its promotion is a member. */
static inline bool chain_view_is_outsider(const struct facts *f)
{
    const struct page_consensus *view = &f->cluster.view;
    const bool is_excluded = view->non_member_reason != REASON_NONE && view->non_member_reason != REASON_CATCHING_UP;
    return is_excluded || (view->server_count > 0 && cluster_own_bit(&f->cluster) == 0);
}

/* Returns whether an op-node that has derived up to the L1 block `current_l1` is still reading old ones. The margin
 * covers --verifier.l1-confs. */
static inline bool chain_view_reads_old_l1(uint64_t current_l1, uint64_t l1_head)
{
    return current_l1 + 16 < l1_head;
}

/* Keeps in *since_ns when a condition began to hold, or 0 while it does not. */
static inline void condition_track(uint64_t *since_ns, bool holds, uint64_t now_ns)
{
    if (!holds)
        *since_ns = 0;
    else if (*since_ns == 0)
        *since_ns = now_ns;
}

static inline bool condition_has_lasted(uint64_t since_ns, uint64_t duration_ms, uint64_t now_ns)
{
    return since_ns != 0 && now_ns >= since_ns + duration_ms * MS_NS;
}

#endif
