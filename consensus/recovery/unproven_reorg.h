/* Finds the op-node that may have followed an L1 reorg which no quorum can confirm. This is a suspicion that an
 * operator has to check against L1, and never moves the head. Pure. */
#ifndef OC_CONSENSUS_RECOVERY_UNPROVEN_REORG_H
#define OC_CONSENSUS_RECOVERY_UNPROVEN_REORG_H

#include "consensus/rules/validate_head_move.h"

/* Returns that op-node's head; all zero: there is none. stall_l1: L1's height when the stall began; 0: only
 * direct evidence counts. */
struct block_id unproven_reorg_find(const struct head_input *c, const struct head_verdict *verdict, uint64_t stall_l1);

#endif
