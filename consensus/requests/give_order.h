/* The leader writes orders into the log (head/orders.h): those of operators, and those that follow from what the
 * members report. */
#ifndef OC_CONSENSUS_REQUESTS_GIVE_ORDER_H
#define OC_CONSENSUS_REQUESTS_GIVE_ORDER_H

#include "consensus/head/judge_pauses.h"
#include "consensus/head/orders.h"
#include "consensus/requests/log_wait.h"
#include "shared/ipc/chan.h"

#define ORDERS_IN_FLIGHT_MAX 8

struct node;

/* Handles ORDER from rpcd. It is answered when the order is on the disks of a majority. */
void order_request(struct node *n, const struct chan_msg *msg);
/* rpcd is gone. */
void order_drop_callers(struct node *n);
/* Call it when the members may have reported something new. */
void order_look(struct node *n);
/* Tells the log and the supervisor of the order that was just applied. before: the halt until then. */
void order_report(struct node *n, enum halt_kind before);
/* The halt that people are told of. */
struct halt order_find_shown_halt(const struct node *n);

#endif
