/* Checks the replicas. The other checks skip them (member_is_other_replica), because no fault of a replica is more than
 * a warning for the cluster. doctor on the replica itself has the details. */
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/status_words.h"
#include "shared/proto/orders.h"

#include <stdio.h>

static void check_following(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    char absence[MEMBER_ABSENCE_SIZE], fix[DOCTOR_FIX_SIZE];
    /* The finding "log_lags" reports a lagging log, and names the link. */
    if (m->is_current && !m->is_forked && (expected_ready(s, m) || m->readiness == READY_LOG_LAGS))
        return;
    const char *state = m->is_forked ? ready_reason_texts(READY_OTHER_BRANCH)->state : words_describe_member(m);
    if (m->is_current) {
        snprintf(fix, sizeof fix, "conductorctl doctor %.128s says why. The sequencers are not affected", m->id);
    } else {
        member_describe_absence(m, absence);
        state = absence;
        snprintf(fix, sizeof fix,
                 "start its conductor, or run conductorctl remove %.128s if it will not return. The sequencers are not "
                 "affected",
                 m->id);
    }
    doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_REPLICA_NOT_FOLLOWING, fix,
                     "replica %s may not follow the chain: %s%s%s", m->id, state, m->refusal[0] != '\0' ? ": " : "",
                     m->refusal);
}

void doctor_check_replicas(struct doctor_report *r, const struct conductor_status *s)
{
    FOR_EACH_MEMBER (m, s) {
        char fix[DOCTOR_FIX_SIZE];
        if (member_is_other_replica(m))
            check_following(r, s, m);
        /* A member can be restarted as a replica at any level. */
        if (m->is_replica && s->level != 0 && s->level < REPLICA_LEVEL)
            doctor_add(r, DOCTOR_WARNING, FINDING_REPLICA_LEVEL, "start every member, and remove any --raft.max-level",
                       "the cluster's feature level is below %d, so a leader may take replica %s for a standby",
                       REPLICA_LEVEL, m->id);
        if (!m->is_replica || !m->is_voter)
            continue;
        snprintf(fix, sizeof fix, "run conductorctl demote %.128s, and add a voter in its place if you need one",
                 m->id);
        doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_REPLICA_VOTES, fix,
                         "replica %s is a voter. It never sequences, but the quorum depends on it", m->id);
    }
}
