/* The chain as it will be when the whole log is applied: the record, and over it the entries that are still pending.
 * The leader judges new payloads by it. It lives for one decision. Pure. */
#ifndef OC_CONSENSUS_STATE_PENDING_CHAIN_H
#define OC_CONSENSUS_STATE_PENDING_CHAIN_H

#include "consensus/state/block_index.h"

#define PENDING_CHAIN_BLOCKS_MAX 64

struct pending_chain {
    const struct block_index *block_index;
    uint64_t index_end; /* the record's blocks from this one on are no longer in the chain */
    bool has_head;
    bool has_pending_move; /* a pending entry changes something else than the newest block */
    struct block_id head;
    unsigned count; /* of the newest blocks, which only pending entries have */
    uint8_t pending[PENDING_CHAIN_BLOCKS_MAX][HASH_SIZE];
};

/* Starts with the applied state. Then call pending_chain_apply for each COMMAND entry that is not applied yet, in
 * order. */
void pending_chain_init(struct pending_chain *c, const struct block_index *block_index);
enum proposal_result pending_chain_apply(struct pending_chain *c, struct entry *e);
/* NULL when there is none. Borrowed until the next apply. */
const struct block_id *pending_chain_head(const struct pending_chain *c);
const uint8_t *pending_chain_hash(const struct pending_chain *c, uint64_t number);
bool pending_chain_has(const struct pending_chain *c, uint64_t number, const uint8_t hash[HASH_SIZE]);

#endif
