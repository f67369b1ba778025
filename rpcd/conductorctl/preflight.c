#include "rpcd/conductorctl/preflight.h"

#include "rpcd/status_reader/status_words.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

bool preflight_target(const struct conductor_status *status, const char *name, bool needs_ready,
                      char ret_why[PREFLIGHT_WHY_SIZE])
{
    const struct member_status *m = member_find(status, name);
    char absence[MEMBER_ABSENCE_SIZE];
    if (needs_ready ? member_is_ready(m) : m->fault == MEMBER_WORKS)
        return true;
    member_describe_absence(m, absence);
    if (!m->exists)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "%.128s is not a member", name);
    else if (!m->is_current)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "%.128s is %s", name, absence);
    else if (member_log_lags(m))
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "the Raft log of %.128s lags by %" PRIu64 " s", name,
                 m->log_lag_ms / 1000);
    else if (member_disk_hangs(m))
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "%.128s %s", name, member_describe_fault(m->fault));
    else if (!m->is_voter)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "%.128s has no vote", name);
    else if (m->is_drained)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "%.128s is drained", name);
    else
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "%.128s is not ready: %.64s", name, words_describe_member(m));
    return false;
}

static const char *find_obstacle(const struct conductor_status *status)
{
    if (status->halt.kind != HALT_NONE)
        return "the chain is halted";
    if (!status->is_leader || status->is_transferring)
        return "leadership is moving";
    if (status->is_paused)
        return "the leader is paused";
    /* The failover policy is trying the voters in turn, and a transfer would cut the leader's attempt short. */
    const uint64_t late_ms = 2 * max_u64(status->block_time_ms, LIMIT_RESPONSE_MS);
    if (status->sequencer_active != NODE_YES || status->head_unchanged_ms > late_ms)
        return "the leader is not committing blocks on time";
    if (status->leader->gossip == GOSSIP_MISSING)
        return "the leader's blocks are not being published";
    return NULL;
}

/* Returns a fault of the ready voter `m` for which the failover policy would move leadership away from it again, or
 * NULL. These are the criteria of supervisor/conductor/decide/rank_candidates.h that readiness does not cover. */
static const char *find_disadvantage(const struct conductor_status *status, const struct member_status *m)
{
    const struct member_status *leader = status->leader;
    const uint64_t slow_disk_ms =
        limit_slow_disk_ms(&(struct base_intervals){.election_ms = status->election_timeout_ms});
    const bool is_ahead = status->consensus_head.is_known && m->unsafe_head.number > status->consensus_head.number;
    if (m->eligibility != ELIGIBILITY_FULL || m->is_behind || m->is_forked || is_ahead)
        return "could not build a block immediately";
    if (m->is_suspected)
        return "did not publish its blocks when it last led";
    if ((m->failing & ~leader->failing) != 0)
        return "fails a health check that the leader passes";
    if (m->has_no_peers && !leader->has_no_peers)
        return "has no P2P peer";
    if (m->l1_timestamp + LIMIT_L1_NOTICE_MS / 1000 < leader->l1_timestamp)
        return "is behind on L1";
    if (m->disk_ms > slow_disk_ms && leader->disk_ms <= slow_disk_ms)
        return "has a slow disk";
    if (imaxabs(member_clock_ahead_ms(status, m)) > (intmax_t)LIMIT_CLOCK_SKEW_MS)
        return "disagrees with the leader about the time";
    /* On a slow chain, the round decides who leads, and each transfer by a timer would cause another. */
    FOR_EACH_MEMBER (other, status)
        if (member_has_failed_attempt(other))
            return "must wait until the current round of failover has ended";
    return NULL;
}

bool preflight_unattended(const struct conductor_status *status, const char *name, char ret_why[PREFLIGHT_WHY_SIZE])
{
    const char *obstacle = find_obstacle(status);
    if (obstacle != NULL) {
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "%s", obstacle);
        return false;
    }
    if (!preflight_target(status, name, true, ret_why))
        return false;
    const char *disadvantage = find_disadvantage(status, member_find(status, name));
    if (disadvantage != NULL)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "%.128s %s", name, disadvantage);
    return disadvantage == NULL;
}

bool preflight_has_other_ready(const struct conductor_status *status, const char *name)
{
    FOR_EACH_MEMBER (m, status)
        if (strcmp(m->id, name) != 0 && member_is_ready(m))
            return true;
    return false;
}

/* Returns whether the member would immediately transfer leadership away again if it received it. */
static bool declines_leadership(const struct member_status *m, enum ready_reason readiness)
{
    return m->is_drained || m->is_replica || readiness == READY_STOPPED || readiness == READY_WITNESS;
}

bool preflight_is_disabled(const struct member_status *m, enum ready_reason readiness)
{
    return !m->is_voter || declines_leadership(m, readiness) || readiness == READY_PAUSED;
}

/* Returns whether block production depends on the leader that sent `status`. It does not if that node's op-node is not
 * sequencing, or sequences without using its conductor (as before a migration), or if the chain is halted anyway. */
static bool depends_on_leader(const struct conductor_status *status)
{
    return status->sequencer_active == NODE_YES && status->conductor_enabled != NODE_NO &&
           status->consensus_head.is_known && status->halt.kind != HALT_ORDERED;
}

/* Returns whether a member with this readiness reason certainly cannot sequence. Any other fault may be transient, or
 * may still allow the member to build blocks. */
static bool rules_out_sequencing(enum ready_reason readiness)
{
    return readiness == READY_PAUSED || readiness == READY_NODE_DOWN || readiness == READY_CONDUCTOR_DISABLED ||
           readiness == READY_OTHER_CHAIN || readiness == READY_REJECTS_BLOCK || readiness == READY_CLIENT_CAN_FORK;
}

bool preflight_transfer(const struct conductor_status *status, char ret_why[PREFLIGHT_WHY_SIZE])
{
    unsigned can_lead = 0, can_sequence = 0;
    FOR_EACH_MEMBER (m, status) {
        if (m->is_self || !member_is_working_voter(m) || declines_leadership(m, m->readiness))
            continue;
        can_lead++;
        if (!rules_out_sequencing(m->readiness))
            can_sequence++;
    }
    if (status->voters == 1 && status->self->is_voter)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "%.128s is the only voter. Add one with conductorctl add-voter",
                 status->leader_id);
    else if (can_lead == 0)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE,
                 "no other voter can lead: each is unreachable, stopped, drained or a witness, or its disk hangs or "
                 "its Raft log lags (see conductorctl status)");
    else if (can_sequence == 0 && depends_on_leader(status))
        snprintf(ret_why, PREFLIGHT_WHY_SIZE,
                 "the chain would stop: the other voters are paused or cannot sequence (see conductorctl status). %s. "
                 "To transfer anyway, add --force",
                 status->halt.kind != HALT_NONE ? "A halt is in force" : "Resume or repair one");
    else
        return true;
    return false;
}

bool confirmed_removed(const struct conductor_status *status, const char *name)
{
    if (strcmp(status->node, name) == 0)
        return status->non_member_reason == REASON_REMOVED;
    return status->is_leader && !member_find(status, name)->exists;
}

/* The leader lease is required, because a new leader that has no lease yet may show a membership change that no quorum
 * has stored. */
bool confirmed_voter(const struct conductor_status *status, const char *name)
{
    return status->is_leader && status->has_lease && member_find(status, name)->is_voter;
}

bool confirmed_nonvoter(const struct conductor_status *status, const char *name)
{
    const struct member_status *m = member_find(status, name);
    return status->is_leader && status->has_lease && m->exists && !m->is_voter;
}

const char *preflight_find_unreported_sequencer(const struct conductor_status *status)
{
    FOR_EACH_MEMBER (m, status)
        if (!m->is_current && m->is_sequencing)
            return m->id;
    return NULL;
}
