/* The chain as it will be when the whole log is applied: the record, and over it the entries that are still pending.
 * The leader judges new payloads by it. It lives for one decision. Pure. */
#ifndef OC_CONSENSUS_HEAD_CHAIN_H
#define OC_CONSENSUS_HEAD_CHAIN_H

#include "consensus/head/chain_record.h"

#define CHAIN_PENDING_MAX 64

struct chain {
    const struct chain_record *record;
    uint64_t record_end; /* the record's blocks from this one on are no longer in the chain */
    bool has_head;
    bool is_moving; /* a pending entry changes something else than the newest block */
    struct block_id head;
    unsigned count; /* of the newest blocks, which only pending entries have */
    uint8_t pending[CHAIN_PENDING_MAX][HASH_SIZE];
};

/* Starts with the applied state. Then call chain_apply for each COMMAND entry that is not applied yet, in order. */
void chain_init(struct chain *c, const struct chain_record *record);
enum proposal_result chain_apply(struct chain *c, struct entry *e);
/* NULL when there is none. Borrowed until the next apply. */
const struct block_id *chain_head(const struct chain *c);
const uint8_t *chain_hash(const struct chain *c, uint64_t number);
bool chain_has(const struct chain *c, uint64_t number, const uint8_t hash[HASH_SIZE]);

#endif
