/* Publishes flashblocks, as a builder does through rollup-boost: the first within 50 ms after op-node has begun a
 * block, then one every 250 ms until the block is sealed.
 *
 * For the tests, `diff.block_hash` is the hash that the whole block will have. So a flashblock is void if the chain
 * lacks that hash. `metadata` also says who sent it, when, and whether that node was sequencing. */
#ifndef OC_SIM_FLASHBLOCKS_H
#define OC_SIM_FLASHBLOCKS_H

#include "tests/op_node_simulator/sim.h"

/* Sets s->flashblocks if there is a --flashblocks.port. Returns 0 or -errno. */
int flashblocks_open(struct sim *s);

/* These accept NULL for f. */
void flashblocks_begin_block(struct flashblocks *f, const struct block_ref *block);
/* The block is sealed or dropped. */
void flashblocks_end_block(struct flashblocks *f);
/* With the switch stray_flashblocks, a node that does not sequence publishes parts of a block on its head, so that
 * tests see whether a conductor holds those back. Call it when the head, the sequencer or the switch has changed. */
void flashblocks_stray(struct flashblocks *f);

#endif
