/* Finds an op-node that may have followed an L1 reorg which no quorum can confirm. The result never moves the consensus
 * head. It is a suspicion, which an operator must check against L1. */
#ifndef OC_CONSENSUS_RECOVERY_UNPROVEN_REORG_H
#define OC_CONSENSUS_RECOVERY_UNPROVEN_REORG_H

#include "consensus/rules/validate_head_move.h"

/* Returns the unsafe head of an op-node that may have followed an unconfirmed L1 reorg, or all zeros if there is none.
 * `stall_l1` is the L1 head at the start of the stall. If it is 0, only direct signs of a reorg count, and an op-node
 * that is merely behind is not suspected. */
struct block_id unproven_reorg_find(const struct head_input *in, const struct head_verdict *verdict, uint64_t stall_l1);

#endif
