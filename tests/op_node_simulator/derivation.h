/* op-node's derivation: what it believes of L1, the safe head, and resets.
 *
 * A reset walks back from the execution client's head to the last block before any whose origin L1 contradicts. It is
 * caused by an L1 reorg or by lost blocks, when derivation notices them, by the sequencer, or by
 * admin_resetDerivationPipeline. What is posted or gossiped later is taken without a look at its origin.
 *
 * When the sequencing window of the block after the safe head ends without a batch, every node derives the same empty
 * block there. That raises the unsafe head, or replaces it.
 *
 * In follow mode a source tells the safe head. Nothing derives, so neither an L1 reorg nor that call causes a reset.
 */
#ifndef OC_SIM_DERIVATION_H
#define OC_SIM_DERIVATION_H

#include "tests/op_node_simulator/sim.h"

struct derivation *derivation_new(struct sim *s);

/* What op-node does when it starts: a reset that takes no time. */
void derivation_start(struct derivation *d);

/* A reset is due or under way: payloads wait until it is over. */
bool derivation_is_resetting(const struct derivation *d);
/* False during the very first reset of a client with restarts_first_reset. */
bool derivation_knows_safe_head(const struct derivation *d);
void derivation_on_admin_call(struct derivation *d);
/* The execution client's head is not the one that op-node knows: no block can be built or adopted. */
bool derivation_is_stuck(const struct derivation *d);

/* What op-node takes for its heads, and the L1 block that it has reached. While a reset runs it knows none of them. */
bool derivation_knows_heads(const struct derivation *d);
const struct block_ref *derivation_unsafe_head(const struct derivation *d);
const struct block_ref *derivation_safe_head(const struct derivation *d);
const struct block_ref *derivation_finalized_head(const struct derivation *d);
const struct l1 *derivation_l1(const struct derivation *d, uint64_t *ret_number);

/* admin_resetDerivationPipeline: op-node's reset comes with its next event. */
void derivation_ask_reset(struct derivation *d);
/* The sequencer has found that L1 lost the origin of its head. */
void derivation_reset(struct derivation *d);
/* An event: a payload arrived. (A new L1 block is one, too.) */
void derivation_on_event(struct derivation *d);

/* The next block to become safe has a dead origin, and only a block of another branch can: returns its number, else 0.
 */
uint64_t derivation_wanted_block(const struct derivation *d);
/* Offers a block that a peer has. If it is that one, and its batch is on L1, it will take the place of the dead branch:
 * what is in its way is gone afterwards. */
void derivation_derive(struct derivation *d, const struct block_ref *ref);

/* L1's endpoint changes to another branch. value: how many of the newest blocks it replaces; if negative, the number
 * of the first one. Returns 0 or a negative code. */
int derivation_reorg_l1(struct derivation *d, int64_t value);
/* L1's endpoint returns to the branch that it had before its newest reorg. Returns 0 or a negative code. */
int derivation_return_l1(struct derivation *d);
/* The execution client loses its newest blocks. */
void derivation_lose_blocks(struct derivation *d, uint64_t n);
/* The execution client has received blocks through the Engine API, which may be the ones that it lost. */
void derivation_on_import(struct derivation *d);

#endif
