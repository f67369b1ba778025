#include "rpcd/conductorctl/canary.h"

/* A follower with an earlier release reports only its head, and can report a replayed block as its head just before it
 * counts the miss. One block is therefore not enough. */
#define BLOCKS_NEEDED 2

static bool has_received(const struct member_status *m, uint64_t first_number)
{
    if (m->is_self || m->is_replica || !m->is_current || m->gossip != GOSSIP_RECEIVED || m->gossip_misses != 0)
        return false;
    const uint64_t received = m->last_received != 0 ? m->last_received : m->unsafe_head.number;
    return received >= first_number + BLOCKS_NEEDED;
}

bool canary_has_published(const struct conductor_status *status, uint64_t first_number)
{
    /* The leader's conclusion ignores the followers that cannot judge, but outlasts a few unpublished blocks. */
    if (!status->is_leader || status->self->gossip != GOSSIP_RECEIVED)
        return false;
    FOR_EACH_MEMBER (m, status)
        if (has_received(m, first_number))
            return true;
    return false;
}
