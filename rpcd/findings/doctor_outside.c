/* The check of a node that is not a member: for each reason, the step that ends the wait. */
#include "rpcd/fields/member.h"
#include "rpcd/findings/findings.h"
#include "shared/proto/outside_text.h"

#include <string.h>

#define LOST_FOR_GOOD "see 'A majority is lost for good' in emergencies.md"
#define ADD_IT "run conductorctl add-voter NAME ADDRESS on any member"

static const struct {
    const char *part, *fix;
} steps[] = {
    {OUTSIDE_WAS_MEMBER,
     "if its cluster still runs, wait until the leader adds it, or " ADD_IT ". If a member still has its log but no "
     "majority, " LOST_FOR_GOOD ". Only if no member has a log any more, delete that file on every node, and restart "
     "the conductors: two clusters must never sequence one chain"},
    {OUTSIDE_KEEPS_LOG,
     "look at conductorctl status on the other nodes. If their cluster continues this chain, stop this conductor, move "
     "its storage directory away, and start it. If not, this log may have the only copy of some "
     "blocks: " LOST_FOR_GOOD},
    {OUTSIDE_WANTED, "if this lasts, " ADD_IT ": a leader adds nobody by itself while it is paused, or with "
                     "--raft.auto-rejoin=false. If that cluster has no leader, " LOST_FOR_GOOD},
    {OUTSIDE_NOT_LISTED, "make --raft.server.id and --consensus.advertised agree with this node's entry in "
                         "--raft.initial-members, and restart it. If the cluster runs already, " ADD_IT},
    {OUTSIDE_LOOKS, "wait a few seconds. If it stays so, check that the names in --raft.initial-members resolve"},
    {OUTSIDE_TOO_FEW, "start the other initial members, all with the same --raft.initial-members, and open the "
                      "consensus ports in both directions. If this is about TLS, run conductorctl invite"},
    {OUTSIDE_NO_AGREEMENT,
     "wait a few seconds. If it stays so, run conductorctl doctor on the other initial members: one that was in a "
     "cluster before agrees only after its file NAME.joined, beside its storage directory, was deleted"},
    {OUTSIDE_NOT_ADDED,
     "if this lasts, look at conductorctl status on that node. If its leader is paused and shows no halt, resume it. "
     "If it has a wrong address for this node, or none, " ADD_IT ". If it has no leader, " LOST_FOR_GOOD
     ". If that node is gone for "
     "good, restart this conductor: it remembers what it has seen"},
    {OUTSIDE_CATCHES_UP, "wait: it gets its vote when it has the log. If it stays so, " ADD_IT},
    {OUTSIDE_REMOVED, "to take it back, " ADD_IT ". Otherwise stop this conductor"},
    /* The others refuse its connections, and say why. */
    {"cannot share a cluster", "run the same release on all nodes: see upgrading.md"},
    {"different clusters", "compare conductorctl status here and on the other nodes. If their cluster has the chain's "
                           "newest blocks, stop this conductor, move its storage directory away, and start it"},
    {"", "if this lasts, look at conductorctl status on the other nodes. If they have a wrong address for this node, "
         "or none, " ADD_IT ". If this is about TLS, run conductorctl invite. If they have no leader, " LOST_FOR_GOOD},
};

static bool has_voter(const cJSON *status)
{
    const cJSON *server;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        if (member_is_voter(server))
            return true;
    }
    return false;
}

bool doctor_judge_outside(struct doctor_report *r, const cJSON *status)
{
    const char *why = field_text(status, "outside");
    size_t i = 0;
    while (strstr(why, steps[i].part) == NULL)
        i++;
    if (why[0] != '\0')
        doctor_add(r, DOCTOR_ERROR, "member", steps[i].fix, "this node is not a member: %s", why);
    else if (!has_voter(status))
        doctor_add(r, DOCTOR_ERROR, "cluster",
                   "to add it to a cluster, " ADD_IT ". For a new cluster, start one node with --raft.bootstrap, and "
                   "run conductorctl bootstrap there. A node that was in a cluster forms a new one only after its file "
                   "NAME.joined, beside its storage directory, was deleted",
                   "this node is not in a cluster");
    return why[0] != '\0' || !has_voter(status);
}
