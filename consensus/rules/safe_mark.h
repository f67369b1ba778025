/* Computes how far the chain is safe and finalized on L1, and which retained payloads may therefore be deleted.
 * Deleting a payload too early loses its block if all op-nodes lose it too, so both steps are conservative.
 *
 * 1. The safe and finalized marks are the highest blocks that a quorum's op-nodes report as safe and as finalized. One
 *    op-node is not enough, because after execution-layer sync it declares blocks finalized without checking L1. A
 *    reported block counts only if it is on the committed chain. From feature level 5 on, the leader attaches the marks
 *    to its proposals, so they survive restarts. The marks do not fall when the op-nodes' safe heads do. A rewind caps
 *    them at the new head, and an operator's adoption of a block that may be on another branch resets them.
 * 2. The prune mark is the highest block whose payload is no longer needed. It is local to each member, and trails the
 *    safe mark, because an L1 reorg can remove a batch and make its blocks unsafe again. A safe block becomes a
 *    candidate, and the prune mark reaches it once a quorum's L1 heads have advanced by both SAFE_MARGIN_L1_BLOCKS and
 *    LIMIT_SAFE_MARGIN_S. If the quorum's safe head falls below the candidate meanwhile, the candidate falls with it.
 *    Finalized blocks need no margin.
 *
 * The window is retained even below the prune mark, and a lack of space can evict payloads above it (retention.h).
 */
#ifndef OC_CONSENSUS_RULES_SAFE_MARK_H
#define OC_CONSENSUS_RULES_SAFE_MARK_H

#include "consensus/rules/member_reports.h"
#include "consensus/state/pending_chain.h"

/* The length of one Ethereum epoch. A block must stay safe for this many L1 blocks before its payload is pruned. */
#define SAFE_MARGIN_L1_BLOCKS 32

/* Returns the safe and finalized marks of the block index, raised to what a quorum reports now. */
struct safe_marks safe_marks_find(const struct block_index *index, const struct member_reports *members);
/* Adds the current safe and finalized marks to a proposal, if the cluster's feature level allows it. */
void safe_marks_attach(const struct pending_chain *chain, const struct member_reports *members, unsigned level,
                       struct proposal *p);

struct prune_mark {
    uint64_t number; /* Payloads up to this block may be deleted. It never exceeds the stored safe mark. */
    /* `candidate` is a safe block that becomes the new `number` once it has stayed safe for SAFE_MARGIN_L1_BLOCKS and
     * LIMIT_SAFE_MARGIN_S. `candidate_since_l1` is the number of the L1 head at which that wait began. */
    uint64_t candidate, candidate_since_l1;
    uint64_t candidate_since_l1_s; /* The timestamp of the L1 head at which the wait for `candidate` began. */
    /* The highest block that any single op-node has reported as safe. That report is no proof, so it never permits
     * pruning. It only suppresses the alert when the retention cap evicts such a block. */
    uint64_t highest_reported;
};

void prune_mark_update(struct prune_mark *mark, const struct block_index *index, const struct member_reports *members);

#endif
