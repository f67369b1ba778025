/* Refuses the operators' orders that can fork the chain or stop it, unless they are forced. These checks are the
 * leader's, so they bind every caller: conductorctl, a script or a bare RPC call. */
#ifndef OC_CONSENSUS_HALT_REFUSE_UNSAFE_ORDERS_H
#define OC_CONSENSUS_HALT_REFUSE_UNSAFE_ORDERS_H

#include "consensus/halt/halt_and_drain_orders.h"

/* Returns whether the order `m` risks a loss if it is applied to `orders`. If so, ret_text names that loss. */
bool orders_find_loss(const struct core *core, const struct halt_state *halts, const struct msg_order *m,
                      const struct orders *orders, char ret_text[TEXT_SIZE]);
/* The same for a change of the members. It also logs what a removal or demotion costs. */
bool orders_find_removal_loss(const struct core *core, const struct halt_state *halts, const struct msg_member_op *op,
                              char ret_text[TEXT_SIZE]);
/* Returns whether another sequencer has continued the chain of this halted cluster. Its op-batcher must not be drawn
 * to this cluster, so the halt then withholds its blocks, whatever was ordered. */
bool orders_have_successor(const struct core *core, const struct halt_state *halts, const struct orders *orders);
/* Writes that into the orders once it is certain, and returns whether they have changed. Members that restart would
 * otherwise not know it until their op-nodes have caught up, or ever, if the successor is silent by then. */
bool orders_record_successor(const struct core *core, const struct halt_state *halts, struct orders *orders);

#endif
