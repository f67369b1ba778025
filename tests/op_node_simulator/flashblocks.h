/* Publishes flashblocks, as rollup-boost does. It does so on followers too, so that tests see whether a conductor holds
 * those back. For the tests, `metadata` also says who sent a flashblock, when, and whether it was sequencing. */
#ifndef OC_SIM_FLASHBLOCKS_H
#define OC_SIM_FLASHBLOCKS_H

#include "tests/op_node_simulator/sim.h"

/* Sets s->flashblocks if there is a --flashblocks.port. Returns 0 or -errno. */
int flashblocks_open(struct sim *s);

/* The builder begins a new block on the head. Accepts NULL. */
void flashblocks_begin_block(struct flashblocks *f);

#endif
