/* Measures the block time from the timestamps of op-node's heads. No setting says it for blocks below a second. Pure.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_BLOCK_TIME_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_BLOCK_TIME_H

#include <stdint.h>

struct block_time {
    uint64_t ms;                          /* 0: not known */
    uint64_t blocks;                      /* that it is the mean of */
    uint64_t from_number, from_timestamp; /* where the present measurement began */
};

void block_time_on_head(struct block_time *t, uint64_t number, uint64_t timestamp);

#endif
