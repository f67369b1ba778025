/* When the listed servers form a cluster, and when one of them leaves a cluster that is dead. Pure.
 *
 * The first configuration has every initial member as a voter, and a server belongs to only one cluster. So Raft's own
 * majority lets only one cluster work, even if two are formed. The choice of a founder only makes that rare. */
#ifndef OC_CONSENSUS_FORMATION_AUTO_BOOTSTRAP_H
#define OC_CONSENSUS_FORMATION_AUTO_BOOTSTRAP_H

#include "consensus/formation/probe_result.h"
#include "shared/config/member_list.h"
#include "shared/proto/reason_codes.h"

/* The listed servers as a server sees them. It need not be listed itself. */
struct bootstrap_view {
    const struct member_list *list;
    const struct probe_result *probed[CLUSTER_SERVERS_MAX]; /* in the order of the list */
    const struct probe_result *self;
};

/* Equal on servers with the same initial members. 0 only for an empty list. */
uint64_t bootstrap_list_id(const struct member_list *list);

/* For an empty server: returns the raft id of the founder that it supports, or 0 if no cluster may be formed. ret_why
 * says what it waits for. */
uint64_t bootstrap_choose_node(const struct bootstrap_view *v, struct reason *ret_why);
/* Whether this server forms the cluster now. chosen_ms: since when it has supported itself. */
bool bootstrap_is_due(const struct bootstrap_view *v, uint64_t chosen_ms, uint64_t now_ms);
void bootstrap_make_membership(const struct bootstrap_view *v, struct membership *ret);

/* Whether so many voters have shown up with another storage or cluster that the rest can never elect a leader. */
bool bootstrap_has_lost_quorum(const struct bootstrap_view *v, const struct membership *m);

/* The two reasons to start again without the log. Neither holds for a log with blocks. */

/* Whether this server's cluster has no block yet, and a listed server has turned up with a cluster that has. */
bool bootstrap_was_redundant(const struct bootstrap_view *v);
/* For a server whose cluster has these members and no leader: whether that cluster is dead. */
bool bootstrap_must_discard_cluster(const struct bootstrap_view *v, const struct membership *m);

#endif
