/* Reports a second cluster of this chain, and the vetoes that keep a cluster from its first block. */
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/findings.h"
#include "shared/base/manual.h"

#include <inttypes.h>
#include <stdio.h>

#define JOIN_OTHER_CLUSTER "stop this cluster's conductors, move their storage aside, and add them to the other cluster"
#define LOST_MACHINES "'When lost machines return' in " MANUAL_DIR "emergencies.md"

static void report_contest(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    if (s->consensus_head.is_known)
        doctor_add(r, DOCTOR_ERROR, FINDING_OTHER_CLUSTER,
                   "run conductorctl status on the former members. If they sequence, " JOIN_OTHER_CLUSTER
                   ". Otherwise stop them, and move their storage aside. See " LOST_MACHINES,
                   "%s was made a new cluster, but members of its old cluster are running, so no sequencer starts",
                   m->id);
    else
        doctor_add(r, DOCTOR_ERROR, FINDING_OTHER_CLUSTER,
                   "do not unpause. Stop all conductors of this cluster and move their storage aside. Then start them "
                   "one at a time, and run conductorctl add-voter for each in the other cluster",
                   "another cluster has this chain's blocks and lists %s as a former member, so no sequencer starts",
                   m->id);
}

/* While that op-node builds blocks, the finding "commits_elsewhere" comes from check_leader_and_quorum.c instead. */
static void report_single_sequencer(struct doctor_report *r, const struct member_status *m)
{
    char fix[DOCTOR_FIX_SIZE];
    snprintf(fix, sizeof fix,
             "start the op-node and the conductor of %s. If that machine is gone for good, run conductorctl remove %s",
             m->id, m->id);
    doctor_add(r, DOCTOR_ERROR, FINDING_FIRST_BLOCK_WAITING, fix,
               "the first block waits until the op-node of %s is seen stopped, because it may sequence without a "
               "conductor",
               m->id);
}

static void report_stopped_sequencer(struct doctor_report *r, const struct member_status *m)
{
    char fix[DOCTOR_FIX_SIZE];
    snprintf(
        fix, sizeof fix,
        "on %s, run conductorctl migrate to let the cluster continue the chain, or conductorctl migrate --abort to "
        "start that sequencer again",
        m->id);
    doctor_add(r, DOCTOR_ERROR, FINDING_FIRST_BLOCK_WAITING, fix,
               "the op-node of %s has no conductor, and is stopped. The cluster does not take over without an order, "
               "because that op-node may sequence again",
               m->id);
}

static void check_vetoes(struct doctor_report *r, const struct conductor_status *s)
{
    FOR_EACH_MEMBER (m, s) {
        if (m->veto == VETO_OTHER_CLUSTER && m->is_current) {
            report_contest(r, s, m);
            return;
        }
        const bool is_unseen = !m->is_current || (m->failing & HEALTH_BIT(HEALTH_NODE_UNREACHABLE)) != 0;
        if (m->veto != VETO_SINGLE_SEQUENCER || s->consensus_head.is_known)
            continue;
        if (is_unseen)
            report_single_sequencer(r, m);
        else if (conductor_status_find_sequencer(s) == NULL)
            report_stopped_sequencer(r, m);
    }
}

void doctor_check_other_cluster(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->halt.is_superseded)
        doctor_add(r, DOCTOR_ERROR, FINDING_SUPERSEDED,
                   "compare the heads with an RPC node. If users have the other "
                   "cluster's blocks, " JOIN_OTHER_CLUSTER ": see " LOST_MACHINES,
                   "this cluster is superseded, and has halted. %s", s->halt.reason);
    else if (s->other_cluster.id[0] != '\0')
        doctor_add(r, DOCTOR_ERROR, FINDING_OTHER_CLUSTER,
                   "find out which cluster's blocks your users have. Stop the conductors of the other one, move their "
                   "storage aside, and add them to the remaining cluster",
                   "%s is in another cluster of this chain, which has committed block %" PRIu64, s->other_cluster.id,
                   s->other_cluster.head_number);
    check_vetoes(r, s);
}
