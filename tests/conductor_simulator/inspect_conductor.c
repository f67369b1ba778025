#include "tests/conductor_simulator/inspect_conductor.h"

#include "supervisor/conductor/conductor_internal.h"

int64_t inspect_newest_block_ms(const struct conductor *c)
{
    return c->incidents.stall.changed_ms;
}

uint64_t inspect_block_time_ms(const struct conductor *c)
{
    const bool is_measured = block_time_is_measured(&c->facts.node.block_time);
    return is_measured ? c->facts.node.block_time.ms : UINT64_MAX;
}

uint64_t inspect_wall_ms(const struct conductor *c, const struct event_record *r)
{
    return r->has_cluster_time ? clock_check_cluster_time_ms(&c->facts.clock, c->facts.now_ns) : c->facts.wall_ms;
}
