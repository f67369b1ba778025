/* Remembers the latest consecutive L1 heads from one source, which is op-node or --l1.rpc. Each head names its parent,
 * so the heads form one branch of L1. A head that does not build on a remembered one restarts the list. This module
 * does no I/O. */
#ifndef OC_HEALTHD_L1_L1_HEADS_H
#define OC_HEALTHD_L1_L1_HEADS_H

#include "shared/proto/chain_facts.h"

/* The number of L1 heads that are remembered, which covers half an hour of 2 s blocks. A larger list would not help
 * with faster blocks: polling would miss some of those heads, and the list starts afresh after each gap. */
#define L1_HEADS_MAX 1024

struct l1_heads {
    uint64_t first, end;                     /* The heads have the numbers [first, end). The range may be empty. */
    uint8_t hashes[L1_HEADS_MAX][HASH_SIZE]; /* A ring buffer, indexed by block number modulo L1_HEADS_MAX. */
};

/* Adds a head. Returns true if it contradicts a remembered head, which indicates an L1 reorg. A head that is already in
 * the list changes nothing. */
bool l1_heads_note(struct l1_heads *h, const struct block_id *head, const uint8_t parent_hash[HASH_SIZE]);
bool l1_heads_has(const struct l1_heads *h, const struct block_id *block);
/* Compares the remembered L1 heads with the L1 origins of the committed chain, which consensus lists in `q`. In the
 * result, `confirmed` is the newest origin that is among the heads. `replaced` is the origin after it, if the heads
 * have another block at that height. */
struct l1_view l1_heads_view(const struct l1_heads *h, const struct msg_evidence_query *q);

/* Returns the hash of the L1 origin at height `number`, or NULL if the query does not include that origin. */
const uint8_t *query_origin_hash(const struct msg_evidence_query *q, uint64_t number);
/* Returns how many of the query's L1 origins are at or below height `number`. */
size_t query_count_up_to(const struct msg_evidence_query *q, uint64_t number);
/* Returns one of the query's L1 origins. `position` indexes them in ascending order: first q->older, then
 * q->origins. */
struct block_id query_origin_at(const struct msg_evidence_query *q, size_t position);

#endif
