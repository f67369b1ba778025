/* Checks the leader, the quorum and the Raft log, as one node sees them. */
#include "rpcd/findings/check_links.h"
#include "rpcd/findings/describe_round.h"
#include "rpcd/findings/describe_stall.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/findings.h"
#include "rpcd/findings/stale_view.h"
#include "rpcd/status_reader/phrase.h"
#include "shared/base/manual.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <stdio.h>

#define CHECK_QUORUM "check that a quorum of the voters is running, and that they can reach each other"

static unsigned count_lagging_voters(const struct conductor_status *s)
{
    unsigned count = 0;
    FOR_EACH_MEMBER (m, s)
        if (m->is_voter && member_log_lags(m))
            count++;
    return count;
}

static void check_quorum(struct doctor_report *r, const struct conductor_status *s)
{
    const unsigned voters = s->voters, working = s->working_voters;
    const char *condition = conductor_status_qualify_working(s);
    const unsigned lagging = count_lagging_voters(s);
    if (working < s->quorum)
        doctor_add(
            r, DOCTOR_ERROR, FINDING_QUORUM_LOST,
            working + lagging >= s->quorum
                ? "start the missing voters, or wait: the chain continues by itself once the lagging voters have "
                  "caught up. The finding log_lags shows their progress"
                : "start the missing voters, or repair the network between them. Unless it is halted, the chain then "
                  "continues by itself. If they are running, run conductorctl members on one of them: this node may "
                  "be partitioned, or may have been removed while it was down. If the chain cannot wait, or their "
                  "disks are lost, see " MANUAL_DIR "emergencies.md",
            "no quorum: this node reaches %u of %u voters%s and needs %u, so no block can be committed here", working,
            voters, condition, s->quorum);
    else if (working == s->quorum && working < voters)
        doctor_add(r, DOCTOR_WARNING, FINDING_QUORUM_AT_RISK,
                   lagging > 0 ? "repair or replace each voter that lags or is missing"
                               : "start, repair or replace the missing voter",
                   "only %u of %u voters are reachable%s: one more failure loses the quorum", working, voters,
                   condition);
    else if (voters < 3)
        doctor_add(r, DOCTOR_WARNING, FINDING_VOTER_COUNT,
                   "add voters with conductorctl add-voter: a cluster of three survives the loss of one",
                   "the cluster has %u voter%s: the chain stalls if one fails", voters, voters == 1 ? "" : "s");
    else
        doctor_pass(r, FINDING_QUORUM_LOST, "%u of %u voters are reachable, and the quorum survives the loss of %u",
                    working, voters, working - s->quorum);
    if (voters > 2 && voters % 2 == 0)
        doctor_add(r, DOCTOR_WARNING, FINDING_VOTER_COUNT,
                   "add or demote one voter: an even number tolerates no more failures than one voter fewer",
                   "the number of voters is even: %u", voters);
}

static void check_failover_targets(struct doctor_report *r, const struct conductor_status *s)
{
    static const char fix[] = "run conductorctl doctor NAME for the members that are not ready";
    const struct sequencer_counts count = expected_count_sequencers(s);
    const struct member_status *last_ready = NULL;
    unsigned ready = 0, hung = 0;
    /* Without a quorum or a leader, no member can take over, whatever it reports. Another finding says why. */
    if (s->voters <= 1 || conductor_status_lacks_quorum(s) || !s->has_leader)
        return;
    FOR_EACH_MEMBER (m, s) {
        if (!member_is_working_voter(m) || !m->is_current || m->is_replica || m->is_drained)
            continue;
        if (member_op_node_hangs(m)) {
            hung++;
        } else if (expected_ready(s, m)) {
            ready++;
            last_ready = m;
        }
    }
    /* A hang has its own finding, and so has a drain that leaves no failover target. */
    if (ready + hung >= 2 || (count.drained > 0 && count.undrained <= 1))
        return;
    if (last_ready == NULL && (!s->leader->is_sequencing || s->stall_ms > 0))
        doctor_add(r, DOCTOR_ERROR, FINDING_NO_FAILOVER_TARGET, fix, "no voter is ready to sequence");
    else if (last_ready == NULL || last_ready->is_leader)
        doctor_add(r, DOCTOR_WARNING, FINDING_NO_FAILOVER_TARGET, fix,
                   "there is no failover target: no other voter is ready to take over");
    else
        doctor_add(r, DOCTOR_WARNING, FINDING_NO_FAILOVER_TARGET, fix,
                   "only %s is ready to take over, and no further voter could replace it", last_ready->id);
}

/* Reports that there is no leader, that no quorum confirms the leader, or that the leader is ready but does not
 * sequence. Other checks report a halt, a leader that is not ready, and this node's own wait reason. */
static void check_leader(struct doctor_report *r, const struct conductor_status *s)
{
    char fix[DOCTOR_FIX_SIZE];
    snprintf(fix, sizeof fix, "if this persists, conductorctl doctor %.128s says what it waits for", s->leader_id);
    if (!s->has_leader)
        doctor_add(r, DOCTOR_ERROR, FINDING_NO_LEADER, CHECK_QUORUM,
                   "this node knows no leader, so it cannot commit blocks");
    /* A leader that is cut off loses its lease long before the other voters count as unreachable, so the missing lease
     * needs a finding of its own. */
    else if (s->is_leader && !s->has_lease && !s->is_transferring)
        doctor_add(r, DOCTOR_ERROR, FINDING_LEADER_UNCONFIRMED, "if this persists, " CHECK_QUORUM,
                   "no quorum confirms that this node is the leader, so it cannot commit blocks");
    else if (!s->is_leader && s->shadow.mode == SHADOW_OFF && !expected_no_blocks(s) &&
             s->leader->readiness == READY_OK && !s->leader->is_sequencing)
        doctor_add(r, DOCTOR_WARNING, FINDING_LEADER_IDLE, fix, "%s leads, but does not sequence", s->leader_id);
    else
        doctor_pass(r, FINDING_NO_LEADER, "%s leads", s->leader_id);
}

/* Reports a member whose op-node builds blocks without committing them, as op-node does from admin_overrideLeader until
 * its restart. The sign is an unsafe head far ahead of the consensus head. An op-node on another branch is excluded,
 * because it can be that far ahead without building anything. So is a head that came from L1: after the sequencing
 * window has expired, every op-node derives blocks that nobody has committed. */
static void check_commits(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    /* Each log entry that the member has applied and this node has not may hold a committed block. */
    const uint64_t committed = s->consensus_head.number + saturating_sub(m->applied_index, s->applied_index);
    if (m->is_sequencing && (m->is_leader || m->is_current) && m->readiness != READY_OTHER_BRANCH &&
        s->consensus_head.is_known && m->unsafe_head.number > max_u64(committed, m->derived_number) + DOCTOR_LAG_BLOCKS)
        doctor_add(r, DOCTOR_ERROR, FINDING_UNCOMMITTED_BLOCKS,
                   s->halt.kind != HALT_NONE ? "restart op-node there with --sequencer.stopped: it ignores the halt"
                                             : "restart op-node there with --sequencer.stopped. Wait until the other "
                                               "op-nodes have its head, then run conductorctl unpause --all",
                   "%s sequences without the cluster. Its op-node is at block %" PRIu64
                   ", but the consensus head is %" PRIu64,
                   m->id, m->unsafe_head.number, s->consensus_head.number);
}

/* A cluster without blocks leaves a sequencer alone that it has found running, until a commit shows that it belongs
 * here. Its leader then waits for an operator although it is not paused. */
static bool waits_in_vain_for_a_commit(const struct conductor_status *s)
{
    return s->is_leader && s->wait == WAIT_OPERATOR && s->readiness == READY_UNHEALTHY && s->self->is_sequencing &&
           !s->consensus_head.is_known && s->shadow.mode == SHADOW_OFF &&
           (s->self->failing & HEALTH_BIT(HEALTH_UNSAFE_LAG)) != 0;
}

static void check_first_commit(struct doctor_report *r, const struct conductor_status *s)
{
    if (expected_other_conductor(s))
        doctor_add(
            r, DOCTOR_ERROR, FINDING_COMMITS_ELSEWHERE,
            "if another conductor runs this chain, restart every conductor of this cluster with --shadow.go-rpc or "
            "--paused. If that is the chain's single sequencer, run conductorctl migrate on its host. Otherwise give "
            "that op-node --conductor.enabled and this cluster's address, or stop its sequencer with "
            "admin_stopSequencer, and then run conductorctl unpause --all. See " MANUAL_DIR "migrate.md",
            "%s builds blocks, but this cluster has committed none. Its op-node commits to another conductor or "
            "to none, or this cluster rejects its blocks",
            conductor_status_find_sequencer(s));
    else if (waits_in_vain_for_a_commit(s))
        doctor_add(r, DOCTOR_ERROR, FINDING_COMMITS_ELSEWHERE,
                   "op-node's log shows why its commits fail. Give it this conductor's address, and its token if "
                   "--rpc.jwt-secret is set: see " MANUAL_DIR "access.md",
                   "%s leads, but its sequencer builds no blocks, and has committed none to this cluster", s->node);
}

/* Reports a stall that no finding already in `r` explains. The leader's wait reason would show the stall, but only the
 * leader knows that reason. Without this check, a follower would describe a stalled chain as running. */
static void check_progress(struct doctor_report *r, const struct conductor_status *s)
{
    const struct member_status *leader = s->leader;
    char fix[DOCTOR_FIX_SIZE] = "conductorctl timeline shows failed starts and commits, and op-node's log shows why";
    char text[DOCTOR_TEXT_SIZE] = "";
    if (!expected_block_is_overdue(s) || expected_no_blocks(s) || doctor_find_outage(r) != NULL)
        return;
    if (member_op_node_hangs(leader))
        snprintf(fix, sizeof fix, "restart the op-node of %.128s", leader->id);
    else if (links_delay_commits(s))
        snprintf(fix, sizeof fix, LINKS_FIX);
    else if (!s->is_leader)
        snprintf(fix, sizeof fix, "conductorctl doctor %.128s says what the leader waits for%s", leader->id,
                 (leader->failing & HEALTH_BIT(HEALTH_SAFE_LAG)) != 0 ? ". Its safe head lags, so check op-batcher"
                                                                      : "");
    describe_stall(s, text);
    describe_round(s, text);
    doctor_add(r, DOCTOR_ERROR, FINDING_CHAIN_STALLED, fix, "%s", text);
}

/* Reports this node's lost log tail. If there is a leader, the finding is a warning, because the leader replicates the
 * missing entries again. Otherwise it is an error: this node votes only for a candidate that has those entries, which
 * may be what prevents an election. */
static void check_log_tail(struct doctor_report *r, const struct conductor_status *s)
{
    const char *start_them = "start these nodes. If they and their disks are permanently lost, conductorctl "
                             "accept-loss --dry-run shows the cost of continuing without them";
    char names[200] = "";
    if (s->lost_index == 0)
        return;
    FOR_EACH_MEMBER (m, s)
        if (m->is_awaited)
            phrase_list(names, sizeof names, ", ", m->id);
    if (s->is_unchecked_copy) {
        doctor_add_about(
            r, s->node, DOCTOR_ERROR, FINDING_LOST_LOG_TAIL, start_them,
            "this node's Raft storage is a file copy, which may lack entries and votes. It does not vote until "
            "the other voters have a leader, or until it reaches these nodes: %s",
            names);
        return;
    }
    doctor_add_about(r, s->node, s->has_leader ? DOCTOR_WARNING : DOCTOR_ERROR, FINDING_LOST_LOG_TAIL,
                     s->has_leader ? "wait: the leader replicates the missing entries again" : start_them,
                     "this node has lost the tail of its Raft log, up to entry %" PRIu64
                     ". It votes only for a candidate that has those entries until it reaches these nodes: %s",
                     s->lost_index, names);
}

static void check_feature_level(struct doctor_report *r, const struct conductor_status *s,
                                const struct member_status *m)
{
    if (m->level != 0 && m->level < s->level)
        doctor_add(r, DOCTOR_WARNING, FINDING_FEATURE_LEVEL, "upgrade that node, or remove its --raft.max-level",
                   "%s supports only feature level %" PRIu64 ", but the cluster already uses level %" PRIu64, m->id,
                   m->level, s->level);
    else if (m->level != 0 && m->level < s->highest_level)
        doctor_add(r, DOCTOR_WARNING, FINDING_FEATURE_LEVEL,
                   "when you no longer need to be able to downgrade, upgrade that node or remove its --raft.max-level",
                   "%s keeps the cluster at feature level %" PRIu64 ", and this release supports level %" PRIu64, m->id,
                   m->level, s->highest_level);
    /* A member that has announced no feature level is reported only if there is a leader. A restarted node learns the
     * cluster's feature level only once a leader has told it which log entries are committed, so s->level may be too
     * low until then. */
    else if (m->level == 0 && s->level < s->highest_level && s->has_leader)
        doctor_add(r, DOCTOR_WARNING, FINDING_FEATURE_LEVEL,
                   "start that node. " MANUAL_DIR "reference/releases.md lists what each level adds",
                   "%s has not announced its feature level, so the cluster stays at level %" PRIu64 " of %" PRIu64,
                   m->id, s->level, s->highest_level);
}

void doctor_check_cluster(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->is_consensus_down) {
        doctor_add_about(
            r, s->node, DOCTOR_ERROR, FINDING_CONSENSUS_DOWN,
            "conductorctl events shows why the process exited. If it does not finish starting, check whether "
            "the disk of --raft.storage.dir hangs",
            "this node %s", conductor_status_explain_no_leader(s));
        return;
    }
    if (s->state_mismatches > 0)
        doctor_add_about(r, s->node, DOCTOR_WARNING, FINDING_STATE_MISMATCH,
                         "save the output of conductorctl report, and report the defect",
                         "log entries that were invalid, or left the replicated state inconsistent: %" PRIu64,
                         s->state_mismatches);
    if (!doctor_check_membership(r, s))
        return;
    /* Forwarding needs no quorum. The finding about shadow mode reports that a takeover would not work. */
    if (s->shadow.mode == SHADOW_ON && s->reachable_voters < s->quorum)
        return;
    const bool is_stale = stale_view_check(r, s);
    check_leader(r, s);
    check_log_tail(r, s);
    if (is_stale) {
        if (s->working_voters < s->quorum)
            check_quorum(r, s);
        doctor_check_connections(r, s);
        return;
    }
    check_first_commit(r, s);
    FOR_EACH_MEMBER (m, s)
        check_commits(r, s, m);
    doctor_check_recovery(r, s);
    check_quorum(r, s);
    check_progress(r, s);
    doctor_check_publishing(r, s);
    check_failover_targets(r, s);
    FOR_EACH_MEMBER (m, s)
        check_feature_level(r, s, m);
    doctor_check_connections(r, s);
    doctor_check_members(r, s);
    doctor_check_non_voters(r, s);
    doctor_check_replicas(r, s);
    doctor_check_payloads(r, s);
}
