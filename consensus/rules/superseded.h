/* Decides whether another cluster has superseded this one, which must then halt. The functions change only their
 * struct superseded.
 *
 * Suppose that two of three machines are given up for lost, and that force-new-cluster continues the chain on the
 * third. If the two return with their storage, they have a quorum, and their next block would replace one that users
 * have seen. Their op-nodes may never learn of that block, because gossip does not cross a gap. But their conductors
 * still reach the survivor, whose hello names its cluster, its chain and its consensus head.
 *
 * 1. A cluster is superseded if it is not committing, and another cluster of the same chain has answered at a member's
 *    address with a higher head. Silence does not show that the other cluster's blocks are gone, so that evidence does
 *    not expire. It is dropped only when this cluster commits a block after the other one has fallen silent.
 * 2. A cluster counts as committing for a limited time after each commit, which outlasts a failover. One stray node
 *    thus cannot halt a working chain. Nothing is stored about that node, so it counts again when the commits end.
 * 3. A node is absent before it boots, while it is frozen, and while it has no leader. After an absence that is long
 *    enough for another cluster to begin, the node forgets the commits that it has seen, and asks the other members'
 *    addresses. It does not act as leader until each has answered or timed out, so rule 1 applies before it commits.
 * 4. The wait ends early if a member answers that the cluster is committing. That member was not absent, and its answer
 *    is newer than the question. A node that restarts in a working cluster therefore waits for no silent address.
 * 5. An operator who ends the halt has chosen this cluster. That counts as a commit, with more time for the next one.
 *
 * Applying a block does not always show that the cluster is committing now. A leader may be frozen with a commit in
 * flight, a follower with that entry in its socket, and a member that boots may lack older blocks. After an absence,
 * a block therefore counts only if it lies more than one above every head that the members have answered with.
 *
 * Block timestamps and the wall clock play no part. A chain that catches up commits old timestamps, and a machine that
 * boots with a slow clock takes its last block for a new one. */
#ifndef OC_CONSENSUS_RULES_SUPERSEDED_H
#define OC_CONSENSUS_RULES_SUPERSEDED_H

#include "shared/base/time_limits.h"
#include "shared/proto/chain_facts.h"
#include "shared/proto/split_brain_report.h"

#include <stdbool.h>

enum presence {
    PRESENCE_ABSENT,     /* The node has not run yet. */
    PRESENCE_LEADERLESS, /* It asks as soon as it knows a leader. Until then, its own network may be down. */
    PRESENCE_ASKING,
    PRESENCE_CURRENT, /* It may act as leader. Its dialers notice any cluster that appears at a member's address. */
};

struct heard_cluster {
    struct other_cluster_report report;
    uint64_t heard_ms;      /* When this node last heard of it, if only from another member. */
    uint64_t first_hand_ms; /* When it last answered this node itself, or 0 if it never has. */
};

/* It starts as all zeros. All times must come from a clock that runs while the machine is suspended. A height is the
 * number of a consensus head plus 1. */
struct superseded {
    enum presence presence;
    uint64_t ran_ms;     /* The time of the last superseded_advance. */
    uint64_t led_ms;     /* When this node last knew a leader, or returned from a boot or freeze. */
    bool was_frozen;     /* Since it booted. */
    uint64_t old_height; /* Blocks up to this height may have been committed before the last absence ended. */
    uint64_t committing_until_ms;
    /* If this table is full, the cluster that has been silent longest is forgotten. */
    struct heard_cluster heard[CLUSTER_SERVERS_MAX];
    unsigned heard_count;
};

struct presence_input {
    uint64_t now_ms;
    uint64_t height;
    bool has_leader;
    bool awaits_answer; /* An address that was asked has neither answered nor timed out. */
};

/* Call this in every iteration of the event loop. If it returns true, drop all open questions, ask the other members'
 * addresses, and call it again. */
bool superseded_advance(struct superseded *s, const struct presence_input *in);
/* Returns the time from which this node must not act as leader, unless superseded_advance runs before then. */
uint64_t superseded_doubt_from_ms(const struct superseded *s);

/* Returns how long a cluster counts as committing after a commit. `late_ms` is the progress deadline. */
uint64_t superseded_commit_span_ms(uint64_t block_ms, uint64_t late_ms);
/* Returns for how much longer this cluster counts as committing, or 0 if it does not. */
uint64_t superseded_committing_ms(const struct superseded *s, uint64_t now_ms);
/* Notes the answer of a member of this cluster: its height, and its result of superseded_committing_ms. */
void superseded_note_answer(struct superseded *s, uint64_t height, uint64_t committing_ms, uint64_t now_ms);
/* Notes that this node has applied a committed block. `span_ms` is the result of superseded_commit_span_ms. */
void superseded_note_block(struct superseded *s, uint64_t height, uint64_t span_ms, uint64_t now_ms);
void superseded_note_rewind(struct superseded *s, uint64_t height);
/* Notes that the cluster has stopped committing, however recent its last block is. */
void superseded_note_stop(struct superseded *s);
/* Notes that an operator has chosen this cluster over those that have superseded it. */
void superseded_note_choice(struct superseded *s, uint64_t now_ms);
void superseded_note_cluster(struct superseded *s, const struct other_cluster_report *report, bool is_first_hand,
                             uint64_t now_ms);

/* In the next three functions, `height` is this cluster's. They return NULL if there is no such cluster. */

/* Returns a cluster that has superseded this one. */
const struct other_cluster_report *superseded_find(const struct superseded *s, uint64_t height, uint64_t now_ms);
/* Returns the cluster to show to operators: one that has superseded this one, or else one that still answers. */
const struct other_cluster_report *superseded_find_to_show(const struct superseded *s, uint64_t height,
                                                           uint64_t now_ms);
/* Returns the same for the status report, but only from first-hand evidence. The members would otherwise keep telling
 * each other of a cluster that is long gone. */
const struct other_cluster_report *superseded_find_to_report(const struct superseded *s, uint64_t height,
                                                             uint64_t now_ms);

#endif
