/* The chain as it will be once the whole log is applied: the block index, overlaid with the entries that are not
 * applied yet. The leader validates new payloads against this chain, so that it can propose a block before the parent
 * is committed. A pending chain is built for one decision and then dropped. */
#ifndef OC_CONSENSUS_STATE_PENDING_CHAIN_H
#define OC_CONSENSUS_STATE_PENDING_CHAIN_H

#include "consensus/state/block_index.h"

#define PENDING_CHAIN_BLOCKS_MAX 64

struct pending_chain {
    const struct block_index *block_index;
    /* The lowest block number at which unapplied log entries override the block index, or UINT64_MAX if they override
     * nothing. */
    uint64_t index_end;
    bool has_head;
    bool has_pending_move; /* An unapplied entry adopts or rewinds a head, or sets the chain ID. */
    struct block_id head;
    unsigned count; /* The number of hashes in `pending`, which ends at the head. */
    uint8_t pending[PENDING_CHAIN_BLOCKS_MAX][HASH_SIZE];
};

/* Initializes the chain to the block index, which reflects the applied log entries. Next, call pending_chain_apply()
 * for each unapplied COMMAND entry, in log order. */
void pending_chain_init(struct pending_chain *c, const struct block_index *block_index);
enum proposal_result pending_chain_apply(struct pending_chain *c, struct entry *e);
/* The next two functions return NULL if the chain has no such block. Their results are valid until the next
 * pending_chain_apply(). */
const struct block_id *pending_chain_head(const struct pending_chain *c);
const uint8_t *pending_chain_hash(const struct pending_chain *c, uint64_t number);
bool pending_chain_has(const struct pending_chain *c, uint64_t number, const uint8_t hash[HASH_SIZE]);

#endif
