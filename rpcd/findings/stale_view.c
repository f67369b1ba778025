#include "rpcd/findings/stale_view.h"

#include "rpcd/findings/check_links.h"
#include "shared/base/min_max.h"

#include <stdio.h>

/* A status report can overtake the message which tells this node that the newest entries are committed. */
#define LAG_MAX_ENTRIES 2

static bool misses_log_entries(const struct conductor_status *s)
{
    /* A node that has restarted applies nothing until it has a leader, however complete its log is. */
    const uint64_t known_index = s->has_leader ? s->applied_index : s->last_index;
    FOR_EACH_MEMBER (m, s)
        if (m->is_current && m->applied_index > known_index + LAG_MAX_ENTRIES)
            return s->head_unchanged_ms > LIMIT_UNREACHABLE_MS;
    return false;
}

/* Members answer on the connections that this node has opened, but send status reports and log entries on their own. */
static bool cannot_be_dialled(const struct conductor_status *s)
{
    unsigned reporting = 0;
    const uint64_t uptime_ms = s->processes[CHILD_CONSENSUS].uptime_ms;
    if (uptime_ms != 0 && uptime_ms < LIMIT_UNREACHABLE_MS) /* The members have not had the time to dial it. */
        return false;
    FOR_EACH_MEMBER (m, s)
        if (m->is_voter && (m->is_self || m->is_current))
            reporting++;
    return !s->has_leader && s->reachable_voters >= s->quorum && reporting < s->quorum;
}

/* A leader without a quorum steps down, so one that keeps sending reaches more voters than this node does. */
static bool cannot_dial(const struct conductor_status *s)
{
    return s->leader->contact_age_ms <= s->election_timeout_ms && !s->leader->is_reachable &&
           s->reachable_voters < s->quorum;
}

/* Returns whether op-node receives new blocks that are not in this node's log. After a restart without a quorum, the
 * log has blocks above the consensus head, because no leader says that they are committed. */
static bool is_left_behind(const struct conductor_status *s)
{
    const uint64_t newest = s->consensus_head.number + saturating_sub(s->last_index, s->applied_index);
    const bool follows_gossip = s->health == HEALTH_OK && s->sequencer_active == NODE_NO && !s->is_overridden;
    return !s->has_leader && s->consensus_head.is_known && follows_gossip &&
           s->node_head.number > newest + DOCTOR_LAG_BLOCKS;
}

const char *stale_view_find_cause(const struct conductor_status *s)
{
    if (s->is_leader || s->is_consensus_down || !s->self->exists || s->non_member_reason != REASON_NONE)
        return NULL;
    if (s->readiness == READY_DISK_HANGS)
        return "its disk hangs";
    if (member_log_lags(s->self))
        return "its Raft log lags";
    if (cannot_be_dialled(s))
        return "the other voters answer it, but do not connect to it";
    if (cannot_dial(s))
        return "it hears the leader, but cannot connect to a quorum";
    if (misses_log_entries(s))
        return s->disk_ms > LIMIT_RESPONSE_MS ? "its disk does not keep up with the Raft log"
                                              : "it does not receive the Raft log";
    return is_left_behind(s) ? "it reaches no leader, although its op-node receives new blocks" : NULL;
}

bool stale_view_check(struct doctor_report *r, const struct conductor_status *s)
{
    const char *cause = stale_view_find_cause(s);
    char fix[DOCTOR_FIX_SIZE] =
        "run conductorctl doctor on another member before you act on any of them. Check the disk "
        "of this node's --raft.storage.dir";
    if (cause == NULL)
        return false;
    if (s->disk_ms <= LIMIT_RESPONSE_MS && (member_log_lags(s->self) || links_delay_commits(s)))
        snprintf(
            fix, sizeof fix,
            "run conductorctl doctor on another member before you act on any of them. The finding %s says what to do",
            member_log_lags(s->self) ? "log_lags" : "slow_link");
    else if (s->disk_ms <= LIMIT_RESPONSE_MS)
        snprintf(fix, sizeof fix,
                 "run conductorctl doctor on another member before you act on any of them. Check this node's network "
                 "and firewall: the members must reach its consensus port at %.200s, and it theirs. If its address has "
                 "changed, run conductorctl add-voter NAME ADDRESS on another member, or add-nonvoter for a standby or "
                 "replica",
                 s->self->addr);
    doctor_add_about(r, s->node, DOCTOR_ERROR, FINDING_STALE_VIEW, fix,
                     "this node's view of the cluster is stale: %s. The chain may be running without it", cause);
    return true;
}
