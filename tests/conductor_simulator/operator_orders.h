/* An operator who halts the chain and drains members. `member` is NULL for the verbs of a halt. A drain without
 * a member stops op-batcher. */
#ifndef OC_TESTS_SIMULATION_OPERATOR_ORDERS_H
#define OC_TESTS_SIMULATION_OPERATOR_ORDERS_H

#include "tests/conductor_simulator/world.h"

/* Sends the order once, and returns whether there was a leader to send it to. */
bool operator_send_order(struct world *w, enum order_verb verb, const struct host *member);
/* Lets time pass, and repeats the order until it is answered with success. */
void operator_give_order(struct world *w, enum order_verb verb, const struct host *member);
void operator_take_order_result(struct host *h, uint64_t request_id, const struct msg_member_result *result);
/* Pauses every running conductor except `skipped`, which may be NULL. */
void operator_pause_all(struct world *w, const struct host *skipped);

#endif
