#include "rpcd/findings/expected.h"

struct sequencer_counts expected_count_sequencers(const struct conductor_status *s)
{
    struct sequencer_counts count = {0};
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_voter || m->readiness == READY_WITNESS)
            continue;
        count.drained += m->is_drained;
        count.undrained += !m->is_drained;
        if (m->is_drained || !m->is_current || m->readiness == READY_STOPPED || m->readiness == READY_NODE_DOWN)
            continue;
        count.available++;
        count.paused += m->readiness == READY_PAUSED;
    }
    return count;
}

/* Without a leader, the chain would stall with or without the drains. */
bool expected_stall_by_drain(const struct conductor_status *s)
{
    const struct sequencer_counts count = expected_count_sequencers(s);
    return count.drained > 0 && (count.undrained == 0 || (count.available == 0 && s->has_leader)) &&
           conductor_status_find_sequencer(s) == NULL;
}

/* During a halt by pausing, a sequencer that was started by hand still commits. */
bool expected_no_blocks(const struct conductor_status *s)
{
    return s->halt.kind == HALT_ORDERED ||
           (s->halt.kind == HALT_PAUSED && conductor_status_find_sequencer(s) == NULL) || expected_stall_by_drain(s);
}

/* A leader that commits nothing loses ABILITY_FULL, one that gains no ground reports is_behind, and one that waits at
 * --sequencer.max-safe-lag fails HEALTH_SAFE_LAG. A follower may trail a leader that builds at full speed, but not one
 * that has caught up. */
bool expected_catch_up(const struct conductor_status *s, const struct member_status *m)
{
    const struct member_status *leader = s->leader;
    const bool makes_progress = leader->is_current && leader->ability == ABILITY_FULL && !leader->is_behind &&
                                (leader->readiness == READY_OK || leader->readiness == READY_UNHEALTHY) &&
                                (leader->failing & HEALTH_BIT(HEALTH_SAFE_LAG)) == 0;
    return makes_progress && (m->failing & HEALTH_BIT(HEALTH_UNSAFE_LAG)) != 0 &&
           (!m->is_behind || (leader->failing & HEALTH_BIT(HEALTH_UNSAFE_LAG)) != 0);
}

bool expected_ready(const struct conductor_status *s, const struct member_status *m)
{
    if (m->readiness == READY_UNHEALTHY)
        return (expected_no_blocks(s) || expected_catch_up(s, m)) && m->failing != 0 &&
               (m->failing & ~HEALTH_BITS_OF_AGE) == 0;
    return m->readiness == READY_OK || m->readiness == READY_DRAINED ||
           (m->readiness == READY_PAUSED && s->halt.kind == HALT_PAUSED);
}
