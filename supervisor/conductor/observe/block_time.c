#include "supervisor/conductor/observe/block_time.h"

#include "shared/base/min_max.h"

#include <stdbool.h>

/* A measurement covers about this many blocks. Timestamps are whole seconds, so more blocks give a better mean, but a
 * chain may change its block time. */
#define MEAN_OF_BLOCKS 64
#define SECONDS_MAX 3600

void block_time_on_head(struct block_time *t, uint64_t number, uint64_t timestamp)
{
    uint64_t blocks = number - t->from_number, seconds = timestamp - t->from_timestamp;
    if (number == 0 || timestamp == 0) /* op-node has no head, or is on the genesis block, which may be of any age. */
        return;
    bool goes_on = t->from_number != 0 && number >= t->from_number && seconds < SECONDS_MAX;
    if (goes_on && blocks > 0 && seconds > 0 && blocks >= min_u64(t->blocks, MEAN_OF_BLOCKS)) {
        /* Several blocks share a second. Then it is a whole number of them, and the result is above half the truth. */
        t->ms = seconds < blocks ? 1000 / min_u64((blocks + seconds / 2) / seconds, 1000)
                                 : (seconds * 1000 + blocks - 1) / blocks;
        t->blocks = blocks;
    }
    if (!goes_on || blocks >= MEAN_OF_BLOCKS) {
        t->from_number = number;
        t->from_timestamp = timestamp;
    }
}
