/* L1 as one node's endpoint shows it. Block n appears n block times after 1970 and has the same hash on all nodes that
 * were told of the same reorgs, so that simulators agree without talking to each other.
 */
#ifndef OC_SIM_L1_H
#define OC_SIM_L1_H

#include "tests/op_node_simulator/block.h"

#include <stdbool.h>

#define L1_CHAIN_ID 900
#define L1_REORGS_MAX 256
#define L1_REORG_BLOCKS_MAX 64

struct l1 {
    uint32_t block_time_ms;
    uint32_t n_changes;             /* reorgs and returns so far */
    uint32_t n_reorgs;              /* without those from which L1 has returned */
    uint64_t reorgs[L1_REORGS_MAX]; /* the first block that each of them replaced */
    int fd;                         /* the file that keeps them, -1: none */
};

/* Reads the reorgs kept in this file, and keeps later ones there. Returns 0 or -errno. */
int l1_open(struct l1 *l, const char *path, uint32_t block_time_ms);

/* The newest block's number. */
uint64_t l1_head(const struct l1 *l, uint64_t now_ms);
uint64_t l1_timestamp(const struct l1 *l, uint64_t number);
void l1_hash(const struct l1 *l, uint64_t number, uint8_t ret[32]);

/* Replaces all blocks from `first` on. Returns 0, OC_ERANGE when that is none or more than L1_REORG_BLOCKS_MAX, or
 * -errno. */
int l1_reorg(struct l1 *l, uint64_t first, uint64_t now_ms);

/* Takes the newest reorg back. Returns 0, OC_ERANGE when there is none, or -errno. */
int l1_return(struct l1 *l);

/* L1 has another block in this one's place. An origin above the head contradicts nothing. */
bool l1_contradicts(const struct l1 *l, const struct l1_attributes *origin, uint64_t now_ms);

/* The L1 block after the parent's origin has `confs` confirmations, and does not build on that origin. */
bool l1_orphans(const struct l1 *l, const struct block_ref *parent, uint32_t confs, uint64_t now_ms);

/* The origin of the block that follows `parent` (NULL: of block 0): the next L1 block as soon as it has `confs`
 * confirmations and is not younger than the slot, if it builds on the parent's origin. */
struct l1_attributes l1_next_origin(const struct l1 *l, const struct block_ref *parent, uint64_t slot_ms,
                                    uint32_t confs, uint64_t now_ms);

#endif
