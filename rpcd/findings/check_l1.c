/* Checks whether batches reach L1, whether the op-nodes' L1 heads are current, and whether the op-nodes are on the same
 * branch. */
#include "rpcd/findings/check_batches.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/findings.h"
#include "shared/base/manual.h"

#include <inttypes.h>
#include <stdio.h>

static void check_safe_head(struct doctor_report *r, const struct conductor_status *s)
{
    char fix[DOCTOR_FIX_SIZE];
    if (!s->safe_head.is_known || expected_outdated_heads(s->self))
        return;
    snprintf(fix, sizeof fix,
             "%s. Then check op-node's L1 endpoint. If both work, an L1 reorg may have orphaned the unsafe blocks: see "
             "the runbook. If batches are normally rarer than the limit, raise it",
             batches_advise_on_batcher(s));
    if (s->below_safe_mark_s != 0)
        doctor_add_about(
            r, s->node, DOCTOR_WARNING, FINDING_BELOW_SAFE_MARK,
            "with --l2.follow.source, check that the source is up. If it is, it may have replaced a block that "
            "the cluster still builds on: peer the execution client with the source's. Without that flag, check "
            "op-node's L1 "
            "and beacon endpoints, then op-batcher",
            "op-node's safe head has not risen for %" PRIu64 " s and is block %" PRIu64
            ", although a quorum has reported block %" PRIu64 " as safe",
            s->below_safe_mark_s, s->safe_head.number, s->safe_mark);
    else if (s->safe_lag_s > s->safe_interval_s)
        doctor_add_about(r, s->node, DOCTOR_WARNING, FINDING_SAFE_HEAD_LAG, fix,
                         "no batches arrive: the safe head is %" PRIu64
                         " s behind the unsafe head, more than --healthcheck.safe-interval (%" PRIu64 " s)",
                         s->safe_lag_s, s->safe_interval_s);
    else
        doctor_pass(r, FINDING_SAFE_HEAD_LAG, "the safe head is %" PRIu64 " s behind the unsafe head", s->safe_lag_s);
}

/* Returns the timestamp of the L1 head of a member's op-node, or 0 if that head is unknown, outdated or from another
 * chain. */
static uint64_t l1_time_s(const struct member_status *m)
{
    return m->is_current && m->readiness != READY_OTHER_CHAIN && !expected_outdated_heads(m) ? m->l1_timestamp : 0;
}

static void check_l1_heads(struct doctor_report *r, const struct conductor_status *s)
{
    const struct member_status *best = &s->no_member;
    if (s->l1_lag_s > L1_LAG_MAX_S && !expected_outdated_heads(s->self))
        doctor_add_about(r, s->node, DOCTOR_WARNING, FINDING_L1_STALE,
                         "check or replace the L1 endpoint of op-node (--l1)",
                         "the newest L1 block that op-node knows is %" PRIu64 " s old", s->l1_lag_s);
    FOR_EACH_MEMBER (m, s)
        if (m->is_voter && l1_time_s(m) > l1_time_s(best))
            best = m;
    FOR_EACH_MEMBER (m, s)
        if (l1_time_s(m) != 0 && l1_time_s(best) > l1_time_s(m) + LIMIT_L1_NOTICE_MS / 1000)
            doctor_add_about(
                r, m->id, DOCTOR_WARNING, FINDING_L1_BEHIND,
                "check or replace the L1 endpoint of that op-node (--l1). Until then, voters with a current L1 "
                "head are preferred as leaders",
                "the L1 head of op-node on %s is %" PRIu64 " s behind that on %s", m->id,
                l1_time_s(best) - l1_time_s(m), best->id);
}

static const struct status_range *find_discarded(const struct conductor_status *s, uint64_t number)
{
    for (const struct status_range *d = s->discarded; d < s->discarded + s->discarded_count; d++)
        if (d->first <= number && number <= d->last)
            return d;
    return NULL;
}

/* Reports a member whose op-node is on another branch. The suggested fix does not presume an L1 fault, because there is
 * a second cause: an op-node stays on its own invalid blocks after the cluster has discarded them. */
static void report_fork(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    static const char fix[] = "if this persists, look for discarded blocks in conductorctl timeline, and for invalid "
                              "blocks or an L1 reorg in that op-node's log. Fix the cause, then restart that op-node";
    const struct status_range *discarded = find_discarded(s, m->unsafe_head.number);
    if (client_needs_manual_rewind(s->client.kind))
        doctor_add_about(
            r, m->id, DOCTOR_ERROR, m->is_leader ? FINDING_LEADER_FORKED : FINDING_MEMBER_FORKED,
            "if this persists after an L1 reorg, conductorctl timeline shows the block to which the cluster has "
            "rewound. Rewind that node's execution client to it, because a restart alone does not help. See "
            "'Client on orphaned blocks' in " MANUAL_DIR "emergencies.md",
            "%s on %s is on another branch than the committed chain", client_of(s->client.kind)->name, m->id);
    else if (m->is_leader)
        doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_LEADER_FORKED, fix,
                         "%s leads, but its op-node is on another branch than the consensus head", m->id);
    else if (m->readiness == READY_OTHER_BRANCH && discarded != NULL)
        doctor_add_about(
            r, m->id, DOCTOR_ERROR, FINDING_ON_DISCARDED_BLOCKS,
            "conductorctl timeline shows why they were discarded. If the other nodes rejected them, fix this member's "
            "execution client. Its op-node leaves them at the latest when it derives their replacements",
            "%s is on another branch: its op-node still has blocks %" PRIu64 " to %" PRIu64
            ", which the cluster has discarded",
            m->id, discarded->first, m->unsafe_head.number);
    else
        doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_MEMBER_FORKED, fix,
                         "%s is on another branch of the chain than the leader, %s", m->id, s->leader_id);
}

void doctor_check_l1(struct doctor_report *r, const struct conductor_status *s)
{
    check_safe_head(r, s);
    check_l1_heads(r, s);
    if (expected_derived_heads(s))
        return;
    FOR_EACH_MEMBER (m, s)
        /* An op-node on another chain is skipped, because check_evidence.c reports it. */
        if (m->is_forked && m->readiness != READY_OTHER_CHAIN && !member_is_other_replica(m))
            report_fork(r, s, m);
}
