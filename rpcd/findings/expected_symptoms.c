#include "rpcd/findings/expected_symptoms.h"

#include "shared/base/min_max.h"

struct sequencer_counts expected_count_sequencers(const struct conductor_status *s)
{
    struct sequencer_counts count = {0};
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_voter || m->is_replica || m->readiness == READY_WITNESS)
            continue;
        if (m->is_drained) {
            count.drained++;
            continue;
        }
        count.undrained++;
        if (!m->is_current || m->readiness == READY_STOPPED || m->readiness == READY_NODE_DOWN)
            continue;
        count.available++;
        if (m->readiness == READY_PAUSED)
            count.paused++;
    }
    return count;
}

/* Returns whether the chain is stalled only because of drains. If undrained voters exist but none of them can sequence,
 * the result is true only while there is a leader. Without a leader, the chain would stall regardless of the drains. */
bool expected_stall_by_drain(const struct conductor_status *s)
{
    const struct sequencer_counts count = expected_count_sequencers(s);
    if (count.drained == 0 || conductor_status_find_sequencer(s) != NULL)
        return false;
    return count.undrained == 0 || (count.available == 0 && s->has_leader);
}

/* Returns whether a member's op-node builds blocks, although the cluster has committed none. Any advice to resume a
 * conductor or to stop that sequencer could then stop a chain that another cluster runs. */
bool expected_other_conductor(const struct conductor_status *s)
{
    return s->has_uncommitted_blocks && conductor_status_find_sequencer(s) != NULL;
}

bool expected_blocks_despite_halt(const struct conductor_status *s)
{
    return s->halt.kind == HALT_ORDERED && s->outside_head.block.is_known;
}

static bool has_stale_unsafe_head(const struct member_status *m)
{
    return (m->failing & HEALTH_BIT(HEALTH_UNSAFE_LAG)) != 0;
}

/* Returns whether the leader's sequencer is waiting for the genesis time of a new chain. The status has no block
 * timestamps, but once that time has passed, the leader misses its progress deadline or its head becomes stale. */
static bool awaits_genesis(const struct conductor_status *s)
{
    const struct member_status *leader = s->leader;
    const bool is_at_genesis = leader->unsafe_head.is_known && leader->unsafe_head.number == 0;
    const bool has_failed = leader->timeouts != 0 || has_stale_unsafe_head(leader) || expected_outdated_heads(leader);
    return leader->is_current && leader->is_sequencing && is_at_genesis && s->consensus_head.number == 0 && !has_failed;
}

/* Returns whether a halt, drains or a future genesis time explain the absence of blocks. During a halt by pausing,
 * blocks are still expected if an operator has started a sequencer manually. */
bool expected_no_blocks(const struct conductor_status *s)
{
    if (s->halt.kind == HALT_ORDERED)
        return true;
    if (s->halt.kind == HALT_PAUSED && conductor_status_find_sequencer(s) == NULL)
        return true;
    return expected_stall_by_drain(s) || awaits_genesis(s);
}

/* Returns whether the leader's status report shows no obstacle to building blocks. Obstacles show as follows:
 *
 * - A leader that has missed its progress deadline is no longer ELIGIBILITY_FULL.
 * - A leader whose block production is falling behind the clock reports is_behind.
 * - A leader whose op-node waits at --sequencer.max-safe-lag fails the health check HEALTH_SAFE_LAG. */
static bool can_build(const struct member_status *leader)
{
    if (!leader->is_current || leader->eligibility != ELIGIBILITY_FULL || leader->is_behind)
        return false;
    if (leader->readiness != READY_OK && leader->readiness != READY_UNHEALTHY)
        return false;
    return (leader->failing & HEALTH_BIT(HEALTH_SAFE_LAG)) == 0;
}

/* Returns whether the consensus head has been unchanged for LIMIT_RECOVERY_MS and for two block times. The progress
 * deadline is not used, because it can grow to minutes. The result is false while the leader is still starting its
 * sequencer, because when a halt ends, the head has been unchanged for the whole halt without any fault. That exception
 * does not apply if the leader replaces one that missed its progress deadline. A node that has restarted knows
 * the age of the head only from the length of the stall, which never includes a halt. */
bool expected_block_is_overdue(const struct conductor_status *s)
{
    const bool is_starting = can_build(s->leader) && !s->leader->is_sequencing && s->leader->timeouts == 0;
    return max_u64(s->stall_ms, is_starting ? 0 : s->head_unchanged_ms) >
           max_u64(LIMIT_RECOVERY_MS, 2 * s->block_time_ms);
}

/* Returns whether the member's unsafe head is stale only because the chain is catching up with the clock. A follower
 * whose op-node also lags the consensus head (is_behind) is excused only while the leader's head is stale too. The
 * leader then builds at full speed, and a follower may be unable to keep pace. */
bool expected_catch_up(const struct conductor_status *s, const struct member_status *m)
{
    const struct member_status *leader = s->leader;
    const bool makes_progress = can_build(leader) && !expected_block_is_overdue(s);
    return makes_progress && has_stale_unsafe_head(m) && (!m->is_behind || has_stale_unsafe_head(leader));
}

bool expected_derived_heads(const struct conductor_status *s)
{
    return s->window.has_expired;
}

bool expected_ready(const struct conductor_status *s, const struct member_status *m)
{
    if (m->readiness == READY_UNHEALTHY) {
        const bool fails_only_by_age = m->failing != 0 && (m->failing & ~HEALTH_BITS_OF_AGE) == 0;
        return fails_only_by_age && (expected_no_blocks(s) || expected_catch_up(s, m) || expected_derived_heads(s));
    }
    if (m->readiness == READY_LAGGING || m->readiness == READY_OTHER_BRANCH || m->readiness == READY_AWAITS_EVIDENCE)
        return expected_derived_heads(s);
    if (m->readiness == READY_PAUSED)
        return s->halt.kind == HALT_PAUSED;
    return m->readiness == READY_OK || m->readiness == READY_DRAINED || m->readiness == READY_REPLICA;
}

bool expected_outdated_heads(const struct member_status *m)
{
    return m->readiness == READY_NODE_DOWN || member_op_node_hangs(m);
}
