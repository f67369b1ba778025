/* The layout of the block index, which only block_index.c and block_index_codec.c may use. */
#ifndef OC_CONSENSUS_STATE_BLOCK_INDEX_INTERNAL_H
#define OC_CONSENSUS_STATE_BLOCK_INDEX_INTERNAL_H

#include "consensus/state/block_index.h"

/* An array that grows at its end, and drops its oldest items when it holds `max` of them. */
struct series {
    uint8_t *items;
    size_t item_bytes, count, capacity, max;
};

struct discarded_block {
    struct block_id block;
    uint64_t reason; /* An enum rewind_reason. */
};

struct block_index {
    struct chain_id id;
    unsigned level;
    struct block_id head;
    struct series hashes;    /* One hash per height, ending at the head. */
    struct series epochs;    /* Items of struct epoch. The first may begin before the oldest block. */
    struct series discarded; /* Items of struct discarded_block, in the order of discarding. */
    /* Items of struct block_range, in ascending order. Within each range, `hashes` holds all zeros for every block but
     * the last. */
    struct series adopted_ranges;
    struct safe_marks marks;
    struct quarantine quarantines[QUARANTINES_MAX];
};

/* Reserves memory for `count` items. Returns 0, OC_ERANGE or -ENOMEM. */
int series_reserve(struct series *s, size_t count);

static inline void *series_at(const struct series *s, size_t i)
{
    return s->items + i * s->item_bytes;
}

#endif
