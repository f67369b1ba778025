/* Shared by block_index.c and chain_record_part.c. */
#ifndef OC_CONSENSUS_STATE_BLOCK_INDEX_INTERNAL_H
#define OC_CONSENSUS_STATE_BLOCK_INDEX_INTERNAL_H

#include "consensus/state/block_index.h"

/* An array that grows at its end, and loses its oldest items at `max`. */
struct series {
    uint8_t *items;
    size_t item_bytes, count, capacity, max;
};

struct discarded {
    struct block_id block;
    uint64_t reason; /* enum rewind_reason */
};

struct block_index {
    struct chain_id id;
    unsigned level;
    struct block_id head;
    struct series hashes;    /* of the blocks up to the head */
    struct series epochs;    /* struct epoch. The first may begin below the oldest hash */
    struct series discarded; /* struct discarded */
    /* struct block_range, ascending. `hashes` has zeros for all but the last block of each. */
    struct series adopted_ranges;
    struct safe_marks marks;
    struct quarantine quarantines[QUARANTINES_MAX];
};

/* Makes room for `count` items. Returns 0, OC_ERANGE or -ENOMEM. */
int series_reserve(struct series *s, size_t count);

static inline void *series_at(const struct series *s, size_t i)
{
    return s->items + i * s->item_bytes;
}

#endif
