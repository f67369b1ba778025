/* Decides when the initial members form a cluster, and when a server discards a cluster that has no blocks. The
 * functions are pure.
 *
 * Section 4.4 of the Raft dissertation bootstraps one server by hand and adds the others. Here all servers start with
 * the same --raft.initial-members, and agree on the bootstrap node, which is the one that forms the cluster. Each
 * server probes the others by connecting to them, and announces in its hello which node it supports:
 *
 * 1. A server with empty storage supports nobody while an initial or optional member answers that it has a cluster, had
 *    blocks when it last answered, or has not been probed yet. Any other unreachable member is no obstacle.
 * 2. If it sees that a majority of the initial members are empty and have the same list, it supports the first of them
 *    that also sees such a majority. formation.h lists the exceptions.
 * 3. A server that all initial members support forms the cluster immediately. With only a majority, it first waits a
 *    few seconds, because a missing server may be about to start and may belong to an existing cluster. A sole initial
 *    member waits too, in case an existing cluster is trying to reach it.
 *
 * The agreement is not needed for safety. The first configuration has every initial member as a voter, with a
 * placeholder ID for those that were not seen, and a server stores the entries of only one cluster. If two clusters
 * form from the same list, at most one can therefore commit entries. Once the servers of the other cluster learn from
 * their probes that it can have no quorum, they restart with empty storage and are added by the leader (repair.h). A
 * log with blocks is never discarded in this way.
 *
 * That argument does not cover servers that lose their storage, or a cluster whose voters have changed. Rule 1, the
 * exceptions in formation.h and the split-brain fence (supervisor/conductor/fence/fence.h) guard against those cases,
 * but cannot exclude a second cluster.
 */
#ifndef OC_CONSENSUS_FORMATION_AUTO_BOOTSTRAP_H
#define OC_CONSENSUS_FORMATION_AUTO_BOOTSTRAP_H

#include "consensus/formation/probe_result.h"
#include "shared/config/member_list.h"
#include "shared/proto/reason_codes.h"

/* What this server has learned by connecting to (probing) each initial and optional member. This server need not be
 * such a member itself. */
struct bootstrap_view {
    const struct member_list *list;
    /* One result for each server in `list`. This server's own slot points to `self`. */
    const struct probe_result *probed[CLUSTER_SERVERS_MAX];
    const struct probe_result *self;
};

/* Returns a checksum that is equal on servers with the same initial members, and 0 only for an empty list. */
uint64_t bootstrap_list_id(const struct member_list *list);

/* For a server with empty storage, chooses the initial member that should form the cluster. Returns that member's Raft
 * ID, or 0 if no cluster may be formed yet. ret_why receives what the server is waiting for. */
uint64_t bootstrap_choose_node(const struct bootstrap_view *v, struct reason *ret_why);
/* Whether this server should form the cluster now, because enough initial members have chosen it to do so. `chosen_ms`
 * is the time since which this server has been choosing itself in bootstrap_choose_node. */
bool bootstrap_is_due(const struct bootstrap_view *v, uint64_t chosen_ms, uint64_t now_ms);
void bootstrap_make_membership(const struct bootstrap_view *v, struct membership *ret);

/* Whether the configuration `m` has lost its quorum for good. That is so if too many of its voters have answered this
 * server's probes with new storage, or as members of another cluster. */
bool bootstrap_has_lost_quorum(const struct bootstrap_view *v, const struct membership *m);

/* The next two functions decide whether this server should restart with empty storage. */

/* Whether this server's cluster has no block yet, while an initial or optional member belongs to another cluster that
 * has blocks. */
bool bootstrap_was_redundant(const struct bootstrap_view *v);
/* Whether this server has no blocks and its cluster, with the members `m`, has lost its quorum for good. Call it only
 * after a long time without a leader. */
bool bootstrap_must_discard_cluster(const struct bootstrap_view *v, const struct membership *m);

#endif
