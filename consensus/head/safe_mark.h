/* How far the chain is safe and final on L1, by the word of a majority. Pure. */
#ifndef OC_CONSENSUS_HEAD_SAFE_MARK_H
#define OC_CONSENSUS_HEAD_SAFE_MARK_H

#include "consensus/head/member_heads.h"

/* A reorg can take a batch out of L1 again. So a block counts as safe only when it has been so for one epoch of L1, or
 * is final. */
#define SAFE_MARGIN_L1_BLOCKS 32

struct safe_mark {
    uint64_t safe, final;
    uint64_t next, next_l1; /* a higher safe block, and L1's height when it became that */
};

void safe_mark_update(struct safe_mark *mark, const struct chain_record *record, const struct member_heads *members);

#endif
