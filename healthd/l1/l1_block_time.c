#include "healthd/l1/l1_block_time.h"

/* The mean covers up to this many blocks. It then forgets the older half, so that it follows a change of L1's pace. */
#define BLOCKS_MAX 1024

void l1_block_time_note(struct l1_block_time *p, uint64_t number, uint64_t timestamp_s)
{
    const uint64_t time_ms = timestamp_s * 1000;
    if (timestamp_s == 0)
        return;
    if (p->first_ms == 0 || number < p->first_number || time_ms < p->first_ms) {
        p->first_number = number;
        p->first_ms = time_ms;
    }
    const uint64_t blocks = number - p->first_number;
    if (blocks == 0 || time_ms == p->first_ms)
        return;
    p->block_ms = (time_ms - p->first_ms) / blocks;
    if (blocks >= BLOCKS_MAX) {
        p->first_number = number - BLOCKS_MAX / 2;
        p->first_ms = time_ms - BLOCKS_MAX / 2 * p->block_ms;
    }
}
