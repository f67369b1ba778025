/* The parts of optimism_syncStatus that healthd needs. */
#ifndef OC_HEALTHD_RPC_NODE_STATUS_H
#define OC_HEALTHD_RPC_NODE_STATUS_H

#include "shared/proto/message_bodies.h"

#include <cJSON.h>
#include <stdbool.h>

struct node_status {
    struct block_id unsafe_head;
    struct block_id unsafe_origin; /* the L1 block that it builds on */
    uint64_t unsafe_timestamp;     /* seconds */
    uint64_t epoch_start;          /* the first block on unsafe_origin; 0: unknown */
    struct block_id safe_head;
    struct block_id local_safe_head; /* all zero: the client does not report it */
    uint64_t safe_timestamp;
    struct block_id finalized_head;
    struct block_id l1_head;
    uint8_t l1_parent_hash[HASH_SIZE]; /* of l1_head */
    uint64_t l1_timestamp;
    struct block_id derived_l1; /* up to where op-node has read L1; all zero while it resets */
};

/* Returns 0 or OC_ESYNTAX. */
int node_status_parse(const cJSON *result, struct node_status *ret);

/* Read optimism_rollupConfig and opp2p_self. All zero: the answer does not say. */
struct chain_id node_status_read_chain(const cJSON *rollup_config);
/* From the same answer. 0: it names none that makes sense. */
uint64_t node_status_read_block_time_ms(const cJSON *config);
uint64_t node_status_read_id(const cJSON *self);

/* Whether op-node has no unsafe head yet. It reports zeros until its engine is initialised. */
bool node_status_is_blank(const struct node_status *s);
/* Whether it has only an unsafe head. */
bool node_status_lacks_safe_head(const struct node_status *s);

#endif
