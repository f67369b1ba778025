#include "supervisor/conductor/fence/foreign_blocks.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

void foreign_blocks_observe(struct foreign_blocks *b, uint64_t now_ns, uint64_t number, uint64_t derived, bool is_ours)
{
    if (b->since_ns == 0) {
        b->since_ns = now_ns;
        b->number = number;
    }
    if (is_ours)
        b->ours_until_ns = now_ns + LIMIT_LAST_GOSSIP_MS * MS_NS;
    /* Blocks that seemed to come from another sequencer are forgotten once they turn out to be derived from L1. op-node
     * raises its safe head only a moment after its unsafe head, so a derived block is not recognized at first. */
    if (derived >= b->last_number)
        b->first_ns = b->last_ns = 0;
    if (number <= b->number)
        return;
    b->number = number;
    if (number <= derived)
        return;
    if (b->moved_ns == 0 || now_ns > b->moved_ns + LIMIT_SPLIT_BRAIN_MS * MS_NS)
        b->moving_ns = now_ns;
    b->moved_ns = now_ns;
    if (now_ns < b->ours_until_ns)
        return;
    if (b->last_ns == 0 || now_ns > b->last_ns + (LIMIT_QUIET_MS + LIMIT_RESPONSE_MS) * MS_NS)
        b->first_ns = now_ns;
    b->last_ns = now_ns;
    b->last_number = number;
}

bool foreign_blocks_show_split_brain(const struct foreign_blocks *b, uint64_t now_ns)
{
    /* The blocks from outside the cluster must have kept arriving for some time. Blocks that arrive all at once show
     * only that op-node has caught up, not that a sequencer is running. */
    return b->last_ns >= b->first_ns + LIMIT_RESPONSE_MS * MS_NS && now_ns < b->last_ns + LIMIT_SPLIT_BRAIN_MS * MS_NS;
}

bool foreign_blocks_are_arriving(const struct foreign_blocks *b, uint64_t now_ns)
{
    return b->moved_ns >= b->moving_ns + LIMIT_RESPONSE_MS * MS_NS &&
           now_ns < b->moved_ns + LIMIT_SPLIT_BRAIN_MS * MS_NS;
}

uint64_t foreign_blocks_quiet_ns(const struct foreign_blocks *b, uint64_t from_ns)
{
    const uint64_t observed_since_ns = b->since_ns != 0 ? b->since_ns : from_ns;
    return max_u64(b->last_ns, observed_since_ns) + LIMIT_QUIET_MS * MS_NS;
}
