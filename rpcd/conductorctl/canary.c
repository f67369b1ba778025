#include "rpcd/conductorctl/canary.h"

/* The first block above the head may have been on its way when the test began. */
#define BLOCKS_NEEDED 2

static bool has_received(const struct member_status *m, uint64_t first_number)
{
    if (m->is_self || m->is_replica || !m->is_current || m->gossip != GOSSIP_RECEIVED || m->gossip_misses != 0)
        return false;
    return m->last_received >= first_number + BLOCKS_NEEDED;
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
