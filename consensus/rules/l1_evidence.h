/* The judge's rules for a reorg of L1 (validate_head_move.h). A reorg takes whole epochs, so the chain goes back to the
 * last block before the first lost origin. Pure.
 *
 * By hash: the members have asked L1, and name another block in place of that origin. Each confirms the origin before
 * it, and none is stuck behind the others. op-node's own L1 heads count too, if they happen to cover both origins.
 * So does a block that the leader's op-node builds on that other hash after it has gone back.
 *
 * By the sequencer, for members that cannot ask: an L1 head stands for all blocks below it. The leader's op-node has
 * gone back, and has built a block that does not use the origin. The witnesses share its L1 head, and have not seen the
 * origin on the way to it: their heads broke or skipped. The depth comes from the block, if it names another hash for
 * the origin and that op-node saw L1 break, or went back on two L1 heads. Else all witnesses must have gone back to its
 * parent. A block on the earlier origin may only show a slow endpoint, so then each witness must have seen a break, not
 * just a skip.
 *
 * Below the record, which begins anew with each adopted head, no origin is known to compare with. The witnesses must
 * all have gone back to one block, and have seen a break above its origin, or an endpoint without any known origin.
 *
 * The last two rules take op-node's word for what lies below a shared head. They prove nothing if it gets its head from
 * one branch and older blocks from another, or if crashes that nobody notices come together with a harmless reorg. */
#ifndef OC_CONSENSUS_RULES_L1_EVIDENCE_H
#define OC_CONSENSUS_RULES_L1_EVIDENCE_H

#include "consensus/rules/validate_head_move.h"

void l1_evidence_by_hash(const struct head_input *c, const struct member_report *claimant, struct head_verdict *v);
void l1_evidence_by_sequencer(const struct head_input *c, const struct member_report *claimant, struct head_verdict *v);
void l1_evidence_below_index(const struct head_input *c, const struct member_report *claimant, struct head_verdict *v);

/* Whether the record cannot say which origin the block above this one has. */
bool l1_evidence_is_below_index(const struct block_index *r, const struct block_id *block);
/* Whether this member has seen the origin of the consensus head on L1. */
bool l1_evidence_confirms_head(const struct head_input *c, const struct member_report *member);
/* Whether the block above this member's head begins an epoch whose origin the member has not seen on L1. */
bool l1_evidence_lacks_next_origin(const struct head_input *c, const struct member_report *member);
/* Whether a reorg of L1 can be why this member's op-node stands where it went back to, as far as the member knows. */
bool l1_evidence_may_explain_rewind(const struct head_input *c, const struct member_report *member);
/* Whether this member's view of L1 is current, and has lost the origin of that block or an earlier origin. */
bool l1_evidence_shows_orphaned(const struct head_input *c, const struct member_report *member, uint64_t number);

#endif
