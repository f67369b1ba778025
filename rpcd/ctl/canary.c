#include "rpcd/ctl/canary.h"

/* A follower can report a replayed block as its head just before it counts the miss, so one block is not enough. */
#define BLOCKS_NEEDED 2

bool canary_has_published(const struct conductor_status *status, uint64_t first_number)
{
    /* The leader's conclusion ignores the followers that cannot judge, but outlasts a few unpublished blocks. */
    if (!status->is_leader || status->self->gossip != GOSSIP_RECEIVED)
        return false;
    FOR_EACH_MEMBER (m, status) {
        const bool receives = !m->is_self && m->is_current && m->gossip == GOSSIP_RECEIVED && m->gossip_misses == 0;
        if (receives && m->unsafe_head.number >= first_number + BLOCKS_NEEDED)
            return true;
    }
    return false;
}
