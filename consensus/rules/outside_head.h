/* Finds blocks that were built outside the cluster, and that a start of its sequencer would replace.
 *
 * The rule: after an interruption, the cluster starts no sequencer below the head of any member's op-node, until that
 * head is adopted or discarded. An interruption is a halt, a pause of the leader or of that member, or the start of
 * this process. It lasts until this node sees the cluster commit again. No timer ends the wait, because a sequencer
 * that has fallen silent may come back, and users have seen its blocks anyway. Two sequences need the rule:
 *
 * - An operator sequences by hand while the quorum is lost. The other machines return, and are unpaused before their
 *   op-nodes have caught up. One of them would build on the old consensus head.
 * - The chain has gone back to a single sequencer, and a script ends the halt of the cluster.
 *
 * An ordinary failover is no interruption. Otherwise one broken op-node could stall the chain, as could a lost leader
 * whose client has gossiped blocks that it failed to commit.
 *
 * A head does not count in these cases:
 * - It is on another chain.
 * - A rewind has discarded it, or L1 has replaced its origin.
 * - It stayed ahead while the cluster committed. The chain has then forked already, and waiting saves nothing.
 * - An operator has accepted its loss.
 *
 * A head that op-node has derived from L1 counts too, because L1 would replace whatever the cluster builds below it.
 * But it counts only once in an interruption. After the sequencing window has expired, derivation never ends, and a
 * member whose L1 endpoint is a little faster would always be ahead.
 *
 * Every member keeps the history, so that it can apply the rule as soon as it is elected. One that restarts
 * while the owner of the head is down learns that head from the others. */
#ifndef OC_CONSENSUS_RULES_OUTSIDE_HEAD_H
#define OC_CONSENSUS_RULES_OUTSIDE_HEAD_H

#include "consensus/rules/validate_head_move.h"
#include "shared/proto/split_brain_report.h"

struct outside_input {
    const struct head_input *heads;
    uint64_t consensus_number; /* The consensus head once the whole log is applied. */
    /* The newest acknowledged block according to a leader that sequences, or 0 if there is no such leader. */
    uint64_t acknowledged_number;
    bool is_interrupted;    /* The cluster is halted, or its leader is paused. */
    bool commits_first;     /* This node's client is known to gossip no block whose commit has failed. */
    bool is_any_sequencing; /* A member's op-node sequences, as far as its reports show. */
    member_set paused;      /* The members that are paused, or have been since the last commit that they saw. */
    /* The next two are in the order of the members' reports. */
    struct accepted_loss accepted[CLUSTER_SERVERS_MAX];
    struct block_id remembered[CLUSTER_SERVERS_MAX]; /* The member's head, if another member waits for it. */
};

struct watched_head {
    uint64_t member_id;
    /* The last known head of the member's op-node, and its L1 origin. A restart of op-node does not take those blocks
     * away from the users who have seen them. */
    struct block_id block, origin;
    /* `block` was never seen far above the safe head, so nothing shows that a sequencer has built it. */
    bool may_be_derived;
    bool has_counted_derived;
    bool was_paused;
    unsigned commits_ahead; /* How many times in a row the cluster was seen to commit below `block`. */
};

/* All zero at the start of the process. */
struct outside_history {
    bool has_seen_commit, was_interrupted;
    uint64_t acknowledged_number;
    /* The last result if a sequencer has certainly built that block, or else 0, and how often in a row it has risen
     * while no member was sequencing. */
    uint64_t built_number, foreign_rises;
    struct watched_head of[CLUSTER_SERVERS_MAX]; /* In the order of the members' reports. */
};

/* Updates `history`, and returns the highest head that counts. Its `member` is left empty: *ret_member receives that
 * member's position instead. */
struct outside_head outside_head_find(const struct outside_input *in, struct outside_history *history,
                                      unsigned *ret_member);
/* Returns whether the blocks come from a sequencer that is no member's, unlike those of an override. */
bool outside_history_shows_stranger(const struct outside_history *history);
/* Returns whether the operator's decision still applies at the consensus head `consensus_number`. */
bool accepted_loss_is_current(const struct accepted_loss *loss, uint64_t consensus_number);

#endif
