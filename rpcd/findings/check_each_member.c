/* Checks each member by its connection and its last status report. */
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/status_words.h"
#include "shared/base/manual.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *find_connection_fix(const struct member_status *m)
{
    const enum reason_code refusal = m->refusal_reason;
    if (refusal == REASON_INCOMPATIBLE_RELEASE)
        return RELEASE_TOO_OLD_FIX;
    if (refusal == REASON_OTHER_CLUSTER)
        return "compare conductorctl status on both nodes. Stop the one whose cluster lacks the chain's newest blocks, "
               "and move its storage directory away";
    if (m->suffrage == SUFFRAGE_NONVOTER && refusal == REASON_NONE)
        return "this member is a standby, so the quorum does not need it. Start it, or run conductorctl remove if it "
               "will not return. If its "
               "address has changed, run conductorctl add-nonvoter";
    return "check that op-conductor is running there, and that the consensus ports are open in both directions. If its "
           "address has changed, or it does not rejoin after losing its storage, run conductorctl add-voter. If mTLS "
           "fails, " NEW_CERTIFICATE_TEXT;
}

void doctor_check_connections(struct doctor_report *r, const struct conductor_status *s)
{
    FOR_EACH_MEMBER (m, s) {
        char absence[MEMBER_ABSENCE_SIZE];
        if (m->is_reachable || member_is_other_replica(m))
            continue;
        member_describe_absence(m, absence);
        doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_MEMBER_UNREACHABLE, find_connection_fix(m),
                         "%s at %s is %s%s%s", m->id, m->addr, absence, m->refusal[0] != '\0' ? ": " : "", m->refusal);
    }
}

/* From here, a member that cannot connect to this node looks like one whose supervisor hangs. The member itself can
 * tell which it is. */
static void report_missing_reports(struct doctor_report *r, const struct conductor_status *s,
                                   const struct member_status *m)
{
    const char *fix = "wait if it has just started. Otherwise run conductorctl doctor on that machine: either its "
                      "supervisor process hangs, or it cannot connect to this node's consensus port";
    if (m->is_self && member_is_needed_for_quorum(s, m))
        fix =
            "wait if it has just started. Otherwise its supervisor process hangs. The quorum needs its vote, so bring "
            "the other voters back first";
    else if (m->is_self)
        fix = "wait if it has just started. Otherwise its supervisor process hangs: restart op-conductor here";
    doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_MEMBER_NOT_REPORTING, fix,
                     "%s at %s is reachable, but not reporting its status", m->id, m->addr);
}

/* Returns whether this node's clock disagrees with most of the others, and is therefore the one to correct. */
static bool has_odd_clock(const struct conductor_status *s)
{
    unsigned others = 0, skewed = 0;
    FOR_EACH_MEMBER (m, s) {
        if (m->is_self || !m->is_current)
            continue;
        others++;
        if (imaxabs(member_clock_ahead_ms(s, m)) >= MEMBER_CLOCK_SKEW_MS)
            skewed++;
    }
    return 2 * skewed > others;
}

static void check_clock(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    const int64_t ahead_ms = member_clock_ahead_ms(s, m);
    const uint64_t skew_ms = (uint64_t)imaxabs(ahead_ms);
    if (skew_ms >= MEMBER_CLOCK_SKEW_MS)
        doctor_add_about(
            r, has_odd_clock(s) ? s->node : m->id, skew_ms >= LIMIT_CLOCK_SKEW_MS ? DOCTOR_ERROR : DOCTOR_WARNING,
            FINDING_CLOCK_SKEW,
            "synchronize both clocks with NTP. Health checks compare them with block timestamps, and blocks "
            "from the future are rejected only while the clocks of a quorum agree",
            "the clock of %s is %.1f s %s this node's", m->id, (double)skew_ms / 1e3,
            ahead_ms > 0 ? "ahead of" : "behind");
}

static void check_readiness(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    char fix[DOCTOR_FIX_SIZE];
    if (!m->is_self && member_op_node_hangs(m)) {
        snprintf(fix, sizeof fix, "restart that op-node. conductorctl doctor %.128s says how", m->id);
        doctor_add_about(r, m->id, m->is_leader ? DOCTOR_ERROR : DOCTOR_WARNING,
                         m->is_leader ? FINDING_OP_NODE_UNREACHABLE : FINDING_MEMBER_NOT_READY, fix,
                         m->is_leader ? "%s leads, but its op-node hangs"
                                      : "%s is not ready to take over: its op-node hangs",
                         m->id);
        return;
    }
    if (m->is_self || expected_ready(s, m) || (m->readiness == READY_PAUSED && expected_other_conductor(s)))
        return;
    if (m->readiness != READY_PAUSED)
        snprintf(fix, sizeof fix, "conductorctl doctor %.128s says why", m->id);
    else
        snprintf(fix, sizeof fix, "to end its pause, run conductorctl unpause --node %.128s", m->id);
    doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_MEMBER_NOT_READY, fix,
                     m->is_leader ? "%s leads, but is not ready: %s" : "%s is not ready to take over: %s", m->id,
                     words_describe_member(m));
}

/* Reports a member whose unsafe head lags the highest one. Members on another branch or chain are left out of the
 * comparison, because the others should not follow their heads. */
static void check_lag(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    uint64_t highest = 0;
    /* The leader has built the highest block, even if its sync status stands still. */
    if (m->is_leader && m->is_sequencing && m->readiness == READY_OK)
        return;
    FOR_EACH_MEMBER (other, s)
        if (other->is_current && !other->is_replica && other->readiness != READY_OTHER_BRANCH &&
            other->readiness != READY_OTHER_CHAIN)
            highest = max_u64(highest, other->unsafe_head.number);
    if (m->unsafe_head.number + DOCTOR_LAG_BLOCKS >= highest)
        return;
    if (!m->unsafe_head.is_known)
        doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_MEMBER_LAGGING, "wait while its op-node starts or resets",
                         "%s has no unsafe head yet", m->id);
    else
        doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_MEMBER_LAGGING,
                         (m->failing & HEALTH_BIT(HEALTH_EL_GONE)) != 0
                             ? "start or restart its execution client"
                             : "wait until it has caught up. If it does not, check that its op-node has peers",
                         "%s is %" PRIu64 " blocks behind", m->id, highest - m->unsafe_head.number);
}

static void check_member(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    if (s->sequencer_active == NODE_YES && !s->consensus_head.is_known && !m->has_report &&
        s->shadow.mode == SHADOW_OFF)
        doctor_add(r, DOCTOR_ERROR, FINDING_FIRST_BLOCK_WAITING,
                   "start that node. If it cannot have newer blocks, pass op-node's head to conductorctl adopt-head",
                   "the first block waits until %s has reported its head", m->id);
    if (!m->is_current) {
        if (m->is_reachable && (m->has_report || !m->is_self))
            report_missing_reports(r, s, m);
        return;
    }
    if (m->refusal_reason != REASON_NONE)
        doctor_add(r, DOCTOR_WARNING, FINDING_PEER_WITHOUT_TLS,
                   "give both nodes certificates from the same CA: " NEW_CERTIFICATE_TEXT,
                   "%s is connected without TLS: %s", m->id, m->refusal);
    check_clock(r, s, m);
    if (m->version[0] != '\0' && s->version[0] != '\0' && strcmp(m->version, s->version) != 0)
        doctor_add(r, DOCTOR_WARNING, FINDING_VERSION_SKEW, "upgrade all nodes to the same version, the leader last",
                   "%s runs %s, this node %s", m->id, m->version, s->version);
    if (m->is_unpolled)
        doctor_add_about(
            r, m->id, DOCTOR_WARNING, FINDING_MEMBER_UNPOLLED,
            "add it to the proxy's configuration, and check that the proxy reaches its RPC port",
            "no proxy polls GET /leader on %s, although other sequencers are polled. Users' transactions may "
            "not reach it when it leads",
            m->id);
    if (m->readiness == READY_WITNESS || m->readiness == READY_LOG_LAGS || member_disk_hangs(m))
        return;
    check_readiness(r, s, m);
    if (!expected_outdated_heads(m) && !expected_derived_heads(s))
        check_lag(r, s, m);
}

void doctor_check_members(struct doctor_report *r, const struct conductor_status *s)
{
    FOR_EACH_MEMBER (m, s)
        if (!member_is_other_replica(m))
            check_member(r, s, m);
}
