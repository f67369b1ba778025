/* The L1 heads that op-node or --l1.rpc has reported without a break or a skip. Each names its parent, so they are one
 * branch of L1. Pure. */
#ifndef OC_HEALTHD_L1_L1_HEADS_H
#define OC_HEALTHD_L1_L1_HEADS_H

#include "shared/proto/chain_facts.h"

/* Half an hour of 2 s blocks. On a faster L1, heads are skipped anyway. */
#define L1_HEADS_MAX 1024

struct l1_heads {
    uint64_t first, end;                     /* their numbers; equal: there are none */
    uint8_t hashes[L1_HEADS_MAX][HASH_SIZE]; /* by number, circular */
};

/* Returns whether this head contradicts an earlier one. One that is merely late changes nothing. */
bool l1_heads_note(struct l1_heads *h, const struct block_id *head, const uint8_t parent_hash[HASH_SIZE]);
bool l1_heads_has(const struct l1_heads *h, const struct block_id *block);
/* What they say about the chain's origins. */
struct l1_view l1_heads_view(const struct l1_heads *h, const struct msg_question *q);

/* NULL: the question does not name that origin. */
const uint8_t *query_origin_hash(const struct msg_question *q, uint64_t number);
/* The origins that the question names, as one ascending list. */
size_t query_count_up_to(const struct msg_question *q, uint64_t number);
struct block_id query_origin_at(const struct msg_question *q, size_t position);

#endif
