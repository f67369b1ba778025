/* Detects a sequencer that builds empty blocks while its transaction pool grows. It samples the block that each health
 * check reads anyway. Outsiders control the pool, so the result is only a warning and never affects health. Pure. */
#ifndef OC_HEALTHD_CHECKS_EMPTY_BLOCKS_H
#define OC_HEALTHD_CHECKS_EMPTY_BLOCKS_H

#include <stdbool.h>
#include <stdint.h>

/* The least time between calls of txpool_status, and the same after the client has rejected one. */
#define EMPTY_BLOCKS_POLL_MS 10000
#define EMPTY_BLOCKS_RETRY_MS 300000
/* The pool must reach a new maximum in this many polls. An idle chain with an underpriced transaction does not. */
#define EMPTY_BLOCKS_RISES 3

struct block_sample {
    uint64_t number;
    uint64_t transactions; /* including the L1 attributes deposit; 0: unknown */
    bool starts_epoch;     /* it is known to be the first block on its L1 origin */
};

struct empty_blocks {
    uint64_t next_poll_ns;
    struct empty_run {
        uint64_t first, last; /* block numbers; 0: the last sample was not empty */
        bool is_last_assumed; /* the transactions of `last` were assumed to be deposits */
        bool has_pool;
        uint64_t pool_min, pool_max, rises;
    } run;
};

/* Takes the head of a sequencing node. Returns whether to call txpool_status now. */
bool empty_blocks_note_block(struct empty_blocks *e, const struct block_sample *block, uint64_t now_ns);
void empty_blocks_note_pool(struct empty_blocks *e, uint64_t pending);
/* Call this if the client has no usable txpool_status. */
void empty_blocks_note_rejection(struct empty_blocks *e, uint64_t now_ns);
/* Call this while the node does not sequence. */
void empty_blocks_reset(struct empty_blocks *e);
/* Returns the number of consecutive empty blocks, or 0 if there is no cause to warn. */
uint64_t empty_blocks_count(const struct empty_blocks *e);

#endif
