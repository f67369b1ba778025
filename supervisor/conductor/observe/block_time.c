#include "supervisor/conductor/observe/block_time.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

/* One measurement of the block time averages about this many blocks. More blocks would reduce the error from
 * whole-second timestamps, but would be slower to show a change of the chain's block time. */
#define MEAN_OF_BLOCKS 64
/* A measurement of the block time starts over if its blocks' timestamps span this many seconds. */
#define SECONDS_MAX 3600

static uint64_t mean_block_time_ms(uint64_t blocks, uint64_t seconds)
{
    if (seconds >= blocks)
        return (seconds * 1000 + blocks - 1) / blocks;

    /* If a chain's block time is below one second, the chain has a whole number of blocks per second. Rounding to that
     * number keeps the result above half of the true block time, even for a short measurement. */
    const uint64_t blocks_per_second = (blocks + seconds / 2) / seconds;
    return 1000 / min_u64(blocks_per_second, 1000);
}

void block_time_on_head(struct block_time *t, uint64_t number, uint64_t timestamp)
{
    if (number == 0 || timestamp == 0) /* op-node has no head, or is on the genesis block, which may be of any age. */
        return;

    const uint64_t blocks = number - t->from_number, seconds = timestamp - t->from_timestamp;
    const bool is_measuring = t->from_number != 0 && number >= t->from_number && seconds < SECONDS_MAX;
    const bool is_as_precise_as_before = blocks >= min_u64(t->blocks, MEAN_OF_BLOCKS);
    if (is_measuring && blocks > 0 && seconds > 0 && is_as_precise_as_before) {
        t->ms = mean_block_time_ms(blocks, seconds);
        t->blocks = blocks;
    }
    if (!is_measuring || blocks >= MEAN_OF_BLOCKS) {
        t->from_number = number;
        t->from_timestamp = timestamp;
    }
}

bool block_time_is_measured(const struct block_time *t)
{
    return t->ms * t->blocks >= LIMIT_BLOCK_TIME_SPAN_MS;
}
