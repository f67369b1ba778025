/* Detects a sequencer that builds empty blocks while its transaction pool grows. The samples are the blocks that the
 * health checks read anyway. Anyone can fill the pool, so the result is only a warning and never affects health. This
 * module does no I/O: empty_blocks_watch.h makes the calls.
 *
 * A block is empty if none of its transactions comes from the pool. Their number cannot show that. Base has a second
 * deposit in every block, and op-rbuilder adds up to one transaction of its own per flashblock, which is more than the
 * users of a quiet chain send. The transactions of a small block are therefore inspected. */
#ifndef OC_HEALTHD_CHECKS_EMPTY_BLOCKS_H
#define OC_HEALTHD_CHECKS_EMPTY_BLOCKS_H

#include <cJSON.h>
#include <stdbool.h>
#include <stdint.h>

/* The minimum time between two polls of the pool, and between two inspections while the blocks are not empty. */
#define EMPTY_BLOCKS_POLL_MS 10000
/* A larger block is not inspected, so that the check costs a busy chain nothing. */
#define EMPTY_BLOCKS_INSPECT_MAX_TRANSACTIONS 64
#define EMPTY_BLOCKS_INSPECT_MAX_BYTES 65536
/* healthd warns about empty blocks only after the transaction pool has grown to a new maximum size in this many polls.
 * An idle chain with one underpriced transaction therefore causes no warning. */
#define EMPTY_BLOCKS_RISES 3

struct block_sample {
    uint64_t number;
    uint64_t transactions; /* The number of transactions, including the L1 attributes deposit, or 0 if unknown. */
    uint64_t bytes;        /* The size of the block, or 0 if unknown. */
    bool starts_epoch;     /* The block is known to be the first of its epoch. */
};

struct empty_blocks {
    uint64_t next_poll_ns, next_inspection_ns;
    struct empty_run {
        uint64_t first, last; /* The range of consecutive empty blocks, or zeros if the last sample was not empty. */
        /* Block `last` had several transactions. It counts as empty because it starts an epoch, so they may all be
         * deposits. */
        bool is_last_assumed;
        bool has_pool;
        uint64_t pool_min, pool_max, rises;
        char builder[sizeof "0x" + 40]; /* The address that sent the builder's transactions, or "". */
    } run;
};

/* Returns true if the caller should fetch the transactions of `block` before it calls empty_blocks_note_block. */
bool empty_blocks_plan_inspection(struct empty_blocks *e, const struct block_sample *block, uint64_t now_ns);
/* Adds the head of a sequencing node as a sample. `transactions` is the block's array of transaction objects, or NULL
 * if it was not fetched. Returns true if the caller should call txpool_status now. */
bool empty_blocks_note_block(struct empty_blocks *e, const struct block_sample *block, const cJSON *transactions,
                             uint64_t now_ns);
void empty_blocks_note_pool(struct empty_blocks *e, uint64_t pending);
/* Forgets the current run of empty blocks. Call this whenever the node is not sequencing. */
void empty_blocks_reset(struct empty_blocks *e);
/* Returns the number of consecutive empty blocks. Returns 0 unless the transaction pool has kept growing meanwhile. */
uint64_t empty_blocks_count(const struct empty_blocks *e);

#endif
