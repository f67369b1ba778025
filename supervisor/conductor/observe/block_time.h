/* Measures the block time from the numbers and timestamps of op-node's unsafe heads. The rollup configuration has only
 * whole seconds, so it cannot give a block time below one second. The functions change only struct block_time. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_BLOCK_TIME_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_BLOCK_TIME_H

#include <stdbool.h>
#include <stdint.h>

struct block_time {
    uint64_t ms;                          /* The measured block time, or 0 if it is not known yet. */
    uint64_t blocks;                      /* The number of blocks over which `ms` was averaged. */
    uint64_t from_number, from_timestamp; /* The block at which the current measurement began. */
};

void block_time_on_head(struct block_time *t, uint64_t number, uint64_t timestamp);
/* Returns whether the measurement spans enough seconds for `ms` to be close to the true block time. */
bool block_time_is_measured(const struct block_time *t);

#endif
