/* The rules that prove an L1 reorg, and so permit a rewind (validate_head_move.h). If an L1 origin is reorged out, its
 * epoch and all later epochs are orphaned. The head must return to the last block before the first orphaned epoch, and
 * no further. Each rule needs a quorum of attesting voters. tests/model/l1_evidence.pml checks the first two rules.
 *
 * A quorum of rewinds alone proves nothing, because a rewind does not show its cause. Client crashes, a slow L1 node or
 * a provider on a wrong fork can rewind several op-nodes together, and valid blocks would then be discarded.
 *
 * A member has up to two views of L1 (struct l1_view): one from its --l1.rpc, called its endpoint, and one from the L1
 * heads that its op-node has reported. A view "confirms" an origin if it contains that origin or a later one. A view is
 * "stuck" if it is more than one block behind the highest known L1 head. Stuck views may predate another reorg.
 *
 * In rules 1 and 2, X is the L1 origin of the first orphaned epoch, and W is the origin of the epoch before it.
 *
 * 1. By hash, the normal rule with --l1.rpc. All attesting voters see the same other hash at X's height. Each also
 *    confirms W, which fixes the depth of the rewind, and its view is not stuck. op-node's view can replace the
 *    endpoint's if it covers both W and X. The leader also attests if its op-node rewound and then built a block whose
 *    L1 origin has that other hash.
 *
 * 2. By the sequencer, which also works without --l1.rpc, when no member can look up an L1 block by number. The
 *    leader's op-node has rewound to the last block of W's epoch, and built a new block on top whose origin is not X.
 *    Each attesting voter has the same L1 head as that op-node, and thus the same L1 ancestors, and does not confirm X.
 *    What else is needed depends on how much the new block proves:
 *    a. The new block's origin has another hash at X's height. It is then enough that the leader and each attesting
 *       voter have seen an L1 reorg, or that the leader's op-node has made the same rewind twice, with a different L1
 *       head each time (EVIDENCE_NEW_ORIGIN).
 *       Here and below, a reorg counts only until that op-node's chain has advanced by two further L1 origins.
 *    b. Otherwise each attesting voter must have rewound to the same block (EVIDENCE_REWOUND), because the leader's
 *       op-node alone may have met a wrong fork after it got its L1 head.
 *    c. If the new block's origin is still W, the leader's L1 node may only be slow. In addition to (b), each attesting
 *       voter must have seen one L1 head contradict an earlier one. A mere gap between two L1 heads is not enough.
 *
 * 3. For a rewind to a block whose successor has no L1 origin in the block index, because the successor is older than
 *    the index or lies in an adopted range. All attesting voters have rewound to that block, have the same L1 head, and
 *    confirm none of the origins in the index. In addition, each has seen an L1 reorg above that block's origin, or has
 *    an endpoint with the right L1 chain ID that contains none of the origins in the index.
 *
 * Rules 2 and 3 trust op-node about the blocks below its L1 head. They can be wrong if op-node gets its L1 head from
 * one fork and older blocks from another, or if unnoticed client crashes coincide with a harmless reorg.
 */
#ifndef OC_CONSENSUS_RULES_L1_EVIDENCE_H
#define OC_CONSENSUS_RULES_L1_EVIDENCE_H

#include "consensus/rules/validate_head_move.h"

void l1_evidence_by_hash(const struct head_input *in, const struct member_report *claimant, struct head_verdict *v);
void l1_evidence_by_sequencer(const struct head_input *in, const struct member_report *claimant,
                              struct head_verdict *v);
void l1_evidence_below_index(const struct head_input *in, const struct member_report *claimant, struct head_verdict *v);

/* Returns whether `block` is below the consensus head, and the index lacks the L1 origin of the block after it. */
bool l1_evidence_is_below_index(const struct block_index *index, const struct block_id *block);
/* Returns whether the L1 chain that the member sees still contains the L1 origin of the consensus head. */
bool l1_evidence_confirms_head(const struct head_input *in, const struct member_report *member);
/* Returns whether the committed block after the member's unsafe head begins a new epoch, and the member has not seen
 * that epoch's origin on its L1 chain. */
bool l1_evidence_lacks_next_origin(const struct head_input *in, const struct member_report *member);
/* Returns whether the member's --l1.rpc has the right chain ID, but none of the indexed L1 origins. */
bool l1_evidence_lacks_all_origins(const struct head_input *in, const struct member_report *member);
/* Returns whether the member's op-node has rewound, still has the target of that rewind as its head, and an L1 reorg
 * could explain the rewind. */
bool l1_evidence_may_explain_rewind(const struct head_input *in, const struct member_report *member);
/* Returns whether the member sees that the blocks which replaced discarded ones are orphaned, from the first of them up
 * to block `number`: its view of L1 is up to date, and has another block in place of the first one's L1 origin. */
bool l1_evidence_shows_orphaned(const struct head_input *in, const struct member_report *member, uint64_t number);
/* Returns whether the L1 origin of the member's unsafe head is an origin of the committed chain, or is in the member's
 * up-to-date view of L1. */
bool l1_evidence_has_own_origin(const struct head_input *in, const struct member_report *member);
/* Returns whether that origin is not one of the committed chain, and the view has another block in its place. */
bool l1_evidence_has_lost_own_origin(const struct head_input *in, const struct member_report *member);

#endif
