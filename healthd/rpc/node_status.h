/* Parses the parts of op-node's optimism_syncStatus, optimism_rollupConfig and opp2p_self results that healthd
 * needs. */
#ifndef OC_HEALTHD_RPC_NODE_STATUS_H
#define OC_HEALTHD_RPC_NODE_STATUS_H

#include "shared/proto/chain_facts.h"

#include <cJSON.h>
#include <stdbool.h>

struct node_status {
    struct block_id unsafe_head;
    struct block_id unsafe_origin; /* The L1 origin of the unsafe head. */
    uint64_t unsafe_timestamp;     /* The unsafe head's timestamp, in Unix seconds. */
    uint64_t epoch_start;          /* The number of the first L2 block with this L1 origin, or 0 if unknown. */
    struct block_id safe_head;
    struct block_id local_safe_head; /* All zero if the client does not report local_safe_l2. */
    /* The last block that derivation has compared. Within a span batch, only pending_safe_l2 shows it. */
    uint64_t derived_number;
    uint64_t safe_timestamp;
    struct block_id derived_origin; /* The L1 origin of the higher one of the two safe heads. */
    struct block_id finalized_head;
    struct block_id l1_head;
    uint8_t l1_parent_hash[HASH_SIZE]; /* The parent hash of l1_head. */
    uint64_t l1_timestamp;
    struct block_id derived_l1; /* The L1 block that derivation has reached (current_l1), or all zero during a reset. */
};

/* Parses the result of optimism_syncStatus. Returns 0 or OC_ESYNTAX. */
int node_status_parse(const cJSON *result, struct node_status *ret);

/* Returns the chain IDs and genesis hash from optimism_rollupConfig, or all zeros if any of them is missing. */
struct chain_id node_status_read_chain(const cJSON *rollup_config);
/* Returns the block time from optimism_rollupConfig, or 0 if it is missing or implausible. */
uint64_t node_status_read_block_time_ms(const cJSON *config);
/* Returns a checksum of the peer ID in the result of opp2p_self, or 0 if there is none. */
uint64_t node_status_read_id(const cJSON *self);

/* Returns true if the status has no unsafe head. op-node reports zeros until its engine is initialized, and during a
 * reset. */
bool node_status_is_blank(const struct node_status *s);
/* Returns true if the status has an unsafe head but no safe head. */
bool node_status_lacks_safe_head(const struct node_status *s);

#endif
