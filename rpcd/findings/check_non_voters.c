/* Suggests a non-voter whose promotion would improve the cluster's fault tolerance. Messages and the finding's code
 * call a non-voter "standby". */
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/findings.h"

#include <stdio.h>

static bool can_take_over(const struct conductor_status *s, const struct member_status *m)
{
    return m->is_current && !m->is_drained && !m->is_replica && expected_ready(s, m);
}

static const struct member_status *find_non_voter(const struct conductor_status *s, bool may_be_witness)
{
    const struct member_status *best = NULL, *witness = NULL;
    FOR_EACH_MEMBER (m, s) {
        if (m->is_voter || m->is_drained || !m->is_current || m->is_catching_up)
            continue;
        if (can_take_over(s, m) && (best == NULL || m->priority > best->priority))
            best = m;
        if (may_be_witness && m->readiness == READY_WITNESS)
            witness = m;
    }
    return best != NULL ? best : witness;
}

/* Returns whether the unready voter `m` should be demoted in preference to `best`, which may be NULL. The leader is the
 * last choice, and a witness the second to last. */
static bool is_better_to_demote(const struct member_status *m, const struct member_status *best)
{
    if (best == NULL || best->is_leader)
        return true;
    return best->readiness == READY_WITNESS && !m->is_leader;
}

/* Returns the opening words, such as "unless that voter returns soon, ", of the suggestion to replace a failed
 * voter. `ready` is the number of ready voters. Only the leader knows whether the non-voter has caught up, and the
 * demotion should not happen otherwise. */
static const char *replacement_caveat(const struct conductor_status *s, unsigned ready)
{
    if (!s->is_leader)
        return "if doctor on the leader advises it too, ";
    return ready > 0 ? "unless that voter returns soon, " : "";
}

static const char *describe_failure(const struct member_status *m)
{
    if (member_log_lags(m))
        return "lagging";
    return m->is_reachable ? "failed" : "unreachable";
}

/* Explains why the failed voter is not replaced, if that is because a non-voter has not caught up. */
static void report_slow_non_voters(struct doctor_report *r, const struct conductor_status *s,
                                   const struct member_status *failed)
{
    FOR_EACH_MEMBER (m, s)
        if (m->is_catching_up && m->is_current && !m->is_drained && !m->is_replica)
            doctor_add_about(
                r, m->id, DOCTOR_WARNING, FINDING_MEMBER_NOT_READY,
                "wait if it has just joined or restarted. Otherwise its disk or its link to the leader is too slow",
                "standby %s cannot replace the %s voter %s: it has not caught up with the Raft log", m->id,
                describe_failure(failed), failed->id);
}

/* Reports a non-voter that should be promoted, either to make the number of voters odd or to replace a voter. The order
 * of the suggested commands matters. A failed voter is demoted first, because promoting first would enlarge the
 * quorum while that voter is missing. A voter that is reachable but not ready is demoted last, because its vote is
 * still useful. */
void doctor_check_non_voters(struct doctor_report *r, const struct conductor_status *s)
{
    const struct member_status *failed = NULL, *unready = NULL;
    unsigned ready = 0;
    char fix[DOCTOR_FIX_SIZE];
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_voter)
            continue;
        /* A paused voter counts as ready, because resuming it is simpler than replacing it. */
        if (can_take_over(s, m) || (m->is_current && m->readiness == READY_PAUSED))
            ready++;
        else if (!member_is_working_voter(m))
            failed = m;
        else if (is_better_to_demote(m, unready))
            unready = m;
    }
    const struct member_status *non_voter = find_non_voter(s, ready >= 2);
    if (non_voter == NULL && failed != NULL)
        report_slow_non_voters(r, s, failed);
    /* Without a leader and a quorum, no membership change could be committed, so suggest none. */
    if (non_voter == NULL || !s->has_leader || s->working_voters < s->quorum)
        return;
    if (s->voters % 2 == 0) {
        snprintf(fix, sizeof fix, "run conductorctl add-voter %.128s", non_voter->id);
        doctor_add(r, DOCTOR_WARNING, FINDING_STANDBY_AVAILABLE, fix, "standby %s could become voter number %u",
                   non_voter->id, s->voters + 1);
    } else if (failed != NULL) {
        snprintf(fix, sizeof fix,
                 "%srun conductorctl demote %.128s && conductorctl add-voter %.128s. From feature level 5 on, "
                 "--raft.replace-voter-after does this automatically",
                 replacement_caveat(s, ready), failed->id, non_voter->id);
        doctor_add(r, DOCTOR_WARNING, FINDING_STANDBY_AVAILABLE, fix, "standby %s could replace the %s voter %s",
                   non_voter->id, describe_failure(failed), failed->id);
    } else if (ready < 2 && unready != NULL) {
        snprintf(fix, sizeof fix, "run conductorctl add-voter %.128s && conductorctl demote %.128s", non_voter->id,
                 unready->id);
        doctor_add(r, DOCTOR_WARNING, FINDING_STANDBY_AVAILABLE, fix,
                   "standby %s is ready to sequence, and could replace voter %s, which is not", non_voter->id,
                   unready->id);
    }
}
