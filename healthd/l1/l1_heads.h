/* Remembers the latest consecutive L1 heads from one source, which is op-node or --l1.rpc. Each head names its parent,
 * so the heads form one branch of L1. A head that does not build on a remembered one restarts the list. This module
 * does no I/O. */
#ifndef OC_HEALTHD_L1_L1_HEADS_H
#define OC_HEALTHD_L1_L1_HEADS_H

#include "shared/proto/chain_facts.h"

/* The number of L1 heads remembered, which covers half an hour of 2 s blocks. On a faster L1, polling skips heads
 * anyway. */
#define L1_HEADS_MAX 1024

struct l1_heads {
    uint64_t first, end;                     /* The heads have the numbers [first, end). The range may be empty. */
    uint8_t hashes[L1_HEADS_MAX][HASH_SIZE]; /* A ring buffer, indexed by block number modulo L1_HEADS_MAX. */
};

/* Adds a head. Returns true if it contradicts a remembered head, which indicates an L1 reorg. A head that is already in
 * the list changes nothing. */
bool l1_heads_note(struct l1_heads *h, const struct block_id *head, const uint8_t parent_hash[HASH_SIZE]);
bool l1_heads_has(const struct l1_heads *h, const struct block_id *block);
/* Compares the heads with the L1 origins in the query. The view names the newest origin that the heads confirm, and the
 * following origin if the heads have another block at its height. */
struct l1_view l1_heads_view(const struct l1_heads *h, const struct msg_evidence_query *q);

/* Returns the hash of the L1 origin at height `number`, or NULL if the query does not include that origin. */
const uint8_t *query_origin_hash(const struct msg_evidence_query *q, uint64_t number);
/* Returns how many of the query's L1 origins are at or below height `number`. */
size_t query_count_up_to(const struct msg_evidence_query *q, uint64_t number);
/* Returns the L1 origin at `position` in the ascending list of the query's older and newest origins. */
struct block_id query_origin_at(const struct msg_evidence_query *q, size_t position);

#endif
