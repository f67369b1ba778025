/* Decides what to tell an operator when the op-nodes cannot follow the consensus head: wait, or rewind. Advice to
 * rewind lets adopt-head discard acknowledged blocks without --force, so wrong advice loses blocks.
 *
 * A stall alone proves nothing, because op-node's unsafe head stays put while it reads L1 between two batches. The
 * advice therefore watches the highest of the voters' unsafe heads that lie on the committed chain. If that head is
 * below the consensus head, and the consensus head has not changed for LIMIT_EVIDENCE_MS, the state advances like this:
 *
 * 1. CATCHING_UP. Whenever the highest unsafe head changes, the current L1 head becomes the target of derivation.
 * 2. STUCK. An op-node on that unsafe head has derived past the target, and is near the L1 head, without finding the
 *    next block. L1 is ruled out as a block source, unless the safe mark or an op-node's safe head covers that block.
 * 3. LOST, which advises the rewind. The next block has no source left: not L1, no member's op-node, and no retained
 *    payload. Every member that has ever started must have reported its blocks, because an op-node that is unreachable
 *    or syncing may have the block. This node must also know the safe mark, have recent reports from a quorum, and not
 *    be behind in the log.
 *
 * Three states have other causes. REFUSED means that a quorum rejects a block. It needs no stall, and advises the
 * rewind if this node knows the safe mark, and the block is not known to be safe. UNPROVEN means that an L1 reorg is
 * suspected (unproven_reorg.h), and takes precedence over CATCHING_UP and STUCK. DIVERGED means that the voters'
 * op-nodes are all on discarded blocks or other branches, and that no evidence permits the cluster to follow them.
 * These last two never advise the rewind: the operator must check L1 and use --force.
 *
 * While a quorum proves an L1 reorg or has derived another branch from L1, there is no advice, because the leader moves
 * the consensus head by itself.
 */
#ifndef OC_CONSENSUS_RECOVERY_RECOVERY_ADVICE_H
#define OC_CONSENSUS_RECOVERY_RECOVERY_ADVICE_H

#include "consensus/recovery/discard_cost.h"
#include "consensus/rules/validate_head_move.h"

/* A block number and the time at which it was observed, for estimating progress. */
struct progress_sample {
    uint64_t number, at_ms;
};

/* The observations of the current stall. Before a stall, only `highest` is set, because it selects the retained payload
 * that this node reports. A member that applies the last block late also sees the stall late, and the leader would
 * meanwhile advise discarding blocks whose payloads that member has. */
struct stall_watch {
    struct block_id highest;        /* The highest of the voters' unsafe heads that lie on the committed chain. */
    uint64_t highest_ms, target_l1; /* When `highest` was reached, and the L1 head at that time. */
    uint64_t stall_l1;              /* The highest L1 head of any op-node when the stall began. */
    uint64_t stall_l1_s;            /* The timestamp of L1 block `stall_l1`. */
    /* `first_block` and `first_l1` are the first samples of `highest` and of the L1 block being derived, from which the
     * speed of recovery is estimated. `peak` is the greatest number that `highest` has had in this stall. */
    struct progress_sample first_block, first_l1, peak;
    bool is_l1_exhausted; /* Derivation has passed `target_l1` without finding the next block. */
};

struct recovery_input {
    const struct head_input *head_input;
    const struct head_verdict *verdict;
    uint64_t now_ms, head_changed_ms, applied_index;
    bool are_marks_known; /* False if a restart may have lost the safe mark, which happens below feature level 5. */
};

void recovery_advise(const struct recovery_input *in, struct stall_watch *watch, struct recovery_advice *ret_advice);

#endif
