/* Decides whether another cluster has superseded this one, which must then halt. The functions change only their
 * struct other_clusters.
 *
 * Suppose that two of three machines are given up for lost, and that force-new-cluster continues the chain on the
 * third. If the two return with their storage, they have a quorum, and their next block would replace one that users
 * have seen. Their op-nodes may never learn of that block, because gossip does not cross a gap. But their conductors
 * still dial the survivor, whose hello names its cluster, its chain and its consensus head.
 *
 * The rule: a cluster is superseded if another cluster of the same chain has answered at a member's address with a
 * higher head. That evidence does not expire, because silence does not show that the other cluster's blocks are gone.
 *
 * One stray node must not halt a working chain, not even in a later stall. A member therefore dismisses the other
 * cluster for good if its own consensus head is fresh when it first hears of it. The same holds if the head becomes
 * fresh later. Otherwise a follower that restarts beside the stray node would judge by the head in its snapshot, and
 * halt the chain when it is next elected. A superseded cluster never gets a fresh head, because its leader halts first.
 *
 * A dismissal is stored once both clusters have blocks of their own. A restart of all members would otherwise halt the
 * working chain after all. One from before the other cluster's first block is not stored: the old majority may return
 * for a while in the middle of a recovery, and must still halt when it boots after the recovery.
 *
 * The halt takes the place of the evidence, so that an operator who chooses this cluster can resume it. */
#ifndef OC_CONSENSUS_RULES_SUPERSEDED_H
#define OC_CONSENSUS_RULES_SUPERSEDED_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/split_brain_report.h"

#include <stdbool.h>

#define FRESH_HEAD_BLOCK_TIMES 3

struct heard_cluster {
    struct other_cluster_report report;
    uint64_t heard_ms;      /* When this node last heard of it, if only from another member. */
    uint64_t first_hand_ms; /* When it last answered this node itself, or 0 if it never has. */
    bool is_dismissed;
    bool is_stored; /* The dismissal outlasts a restart. */
};

/* It starts as all zeros. If it is full, the cluster that has been silent longest is forgotten. */
struct other_clusters {
    struct heard_cluster of[CLUSTER_SERVERS_MAX];
    unsigned count;
};

/* Returns whether a head with this timestamp is fresh. A timestamp of 0 is unknown, and not fresh. */
bool superseded_is_head_fresh(uint64_t timestamp_s, uint64_t wall_ms, uint64_t block_ms);
void superseded_note(struct other_clusters *c, const struct other_cluster_report *report, bool is_first_hand,
                     uint64_t now_ms);
/* Dismisses all clusters noted so far. Call it whenever the consensus head is fresh, or this rule's halt is in force.
 */
void superseded_dismiss_all(struct other_clusters *c);
/* Call this whenever the consensus head is fresh. Returns whether a further dismissal must be stored. */
bool superseded_mark_stored(struct other_clusters *c);
/* These list the IDs of the stored dismissals, with 0 in the unused places, and add them again after a restart. */
void superseded_list_stored(const struct other_clusters *c, uint64_t ret_ids[CLUSTER_SERVERS_MAX]);
void superseded_restore(struct other_clusters *c, const uint64_t ids[CLUSTER_SERVERS_MAX]);

/* In the next three functions, `height` is the number of this cluster's consensus head plus 1. They return NULL if
 * there is no such cluster. */

/* Returns a cluster that has superseded this one. */
const struct other_cluster_report *superseded_find(const struct other_clusters *c, uint64_t height);
/* Returns the cluster to show to operators: one that has superseded this one, or else one that still answers. */
const struct other_cluster_report *superseded_find_to_show(const struct other_clusters *c, uint64_t height,
                                                           uint64_t now_ms);
/* Returns the same for the status report, but only from first-hand evidence. The members would otherwise keep telling
 * each other of a cluster that is long gone. */
const struct other_cluster_report *superseded_find_to_report(const struct other_clusters *c, uint64_t height,
                                                             uint64_t now_ms);

#endif
