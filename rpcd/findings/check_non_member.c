/* Reports a node that is not a member of a cluster, with the fix for each cause. */
#include "rpcd/findings/findings.h"
#include "shared/base/manual.h"

#define QUORUM_LOSS "see 'Permanent quorum loss' in " MANUAL_DIR "emergencies.md"
#define ADD_IT "run conductorctl add-voter NAME ADDRESS on any member"

static const char *const fixes[REASON_COUNT] = {
    [REASON_NONE] =
        "to add it to a cluster, " ADD_IT
        ". For a new cluster, start one node with --raft.bootstrap, and run conductorctl bootstrap there. A former "
        "member forms a new cluster only after the file NAME.joined beside its storage directory is deleted",
    [REASON_STORAGE_LOST] = "if its cluster is still running, wait until the leader adds it, or " ADD_IT
                            ". If a member still has its log but no quorum, " QUORUM_LOSS
                            ". Only if no member has a log any more, delete that file on every node and restart the "
                            "conductors. Two clusters on one chain would be a split brain",
    [REASON_CLUSTER_LOST] = "look at conductorctl status on the other nodes. If their cluster continues this chain, "
                            "stop this conductor, move its storage directory away, and start it. Otherwise this log "
                            "may have the only copy of some blocks: " QUORUM_LOSS,
    [REASON_AWAITING_REJOIN] =
        "if this persists, " ADD_IT ". A leader adds no node automatically while it is paused, or with "
        "--raft.auto-rejoin=false. If that cluster has no leader, " QUORUM_LOSS,
    [REASON_NOT_LISTED] = "make --raft.server.id and --consensus.advertised match this node's entry in "
                          "--raft.initial-members, and restart it. If the cluster is already running, " ADD_IT,
    [REASON_DISCOVERING] =
        "wait a few seconds. If this persists, check that the names in --raft.initial-members resolve",
    [REASON_TOO_FEW_MEMBERS] = "start the other initial members, all with the same --raft.initial-members, and open "
                               "the consensus ports in both directions. If mTLS fails, " NEW_CERTIFICATE_TEXT,
    [REASON_AWAITING_BOOTSTRAP] =
        "wait a few seconds. If this persists, run conductorctl doctor on the other initial members. A former member "
        "agrees to a new cluster only after the file NAME.joined beside its storage directory is deleted",
    [REASON_AWAITING_JOIN] =
        "if this persists, look at conductorctl status on that node. If its leader is paused, run conductorctl "
        "unpause there. If this node's address is wrong or missing there, " ADD_IT ". If it has no leader, " QUORUM_LOSS
        ". If that node is permanently lost, restart this conductor, which still remembers it",
    [REASON_CATCHING_UP] = "wait: it gets its vote when it has replicated the log. If this persists, " ADD_IT,
    [REASON_REMOVED] = "to add it again, " ADD_IT ". Otherwise stop this conductor",
    [REASON_INCOMPATIBLE_RELEASE] = RELEASE_TOO_OLD_FIX,
    [REASON_OTHER_CLUSTER] =
        "compare conductorctl status here and on the other nodes. If their cluster has the chain's newest blocks, stop "
        "this conductor, move its storage directory away, and start it",
    [REASON_OTHER] =
        "if this persists, look at conductorctl status on the other nodes. If this node's address is wrong or missing "
        "there, " ADD_IT ". If mTLS fails, " NEW_CERTIFICATE_TEXT ". If they have no leader, " QUORUM_LOSS,
};

static const char *choose_fix(const struct conductor_status *s)
{
    const enum reason_code reason = s->non_member_reason;
    const bool needs_adding =
        reason != REASON_CLUSTER_LOST && reason != REASON_INCOMPATIBLE_RELEASE && reason != REASON_OTHER_CLUSTER;
    if (s->is_replica && needs_adding)
        return "to add this replica, run conductorctl add-nonvoter NAME ADDRESS on any member. If mTLS "
               "fails, " NEW_CERTIFICATE_TEXT;
    return fixes[reason] != NULL ? fixes[reason] : fixes[REASON_OTHER];
}

bool doctor_check_membership(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->non_member_reason != REASON_NONE)
        doctor_add_about(r, s->node, DOCTOR_ERROR, FINDING_NOT_A_MEMBER, choose_fix(s), "this node is not a member: %s",
                         s->non_member_text);
    else if (s->voters == 0)
        doctor_add_about(r, s->node, DOCTOR_ERROR, FINDING_NO_CLUSTER, choose_fix(s),
                         "this node is not in a cluster yet");
    return s->non_member_reason == REASON_NONE && s->voters > 0;
}
