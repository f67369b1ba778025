/* Measures the time between L1 blocks. The sequencing window is a number of L1 blocks, and the L1 of an L3 or of a
 * devnet is much faster than Ethereum. This module does no I/O. */
#ifndef OC_HEALTHD_L1_L1_BLOCK_TIME_H
#define OC_HEALTHD_L1_L1_BLOCK_TIME_H

#include <stdint.h>

/* Initialize it with zeros. */
struct l1_block_time {
    uint64_t first_number, first_ms; /* The L1 block from which the mean is taken, and its timestamp. */
    uint64_t block_ms;               /* The mean, or 0 until two L1 heads have differed in their timestamps. */
};

/* Notes op-node's L1 head. A timestamp of 0 means that there is none. */
void l1_block_time_note(struct l1_block_time *p, uint64_t number, uint64_t timestamp_s);

#endif
