/* The leader writes orders into the log (head/orders.h): those of operators, and those that follow from what the
 * members report. */
#ifndef OC_CONSENSUS_HALT_PROPOSE_ORDERS_H
#define OC_CONSENSUS_HALT_PROPOSE_ORDERS_H

#include "consensus/core/log_wait.h"
#include "consensus/rules/halt_by_pausing.h"
#include "consensus/state/orders.h"
#include "shared/ipc/chan.h"

#define ORDERS_IN_FLIGHT_MAX 8

struct node;

/* Handles ORDER from rpcd. It is answered when the order is on the disks of a majority. */
void orders_request(struct node *n, const struct chan_msg *msg);
/* rpcd is gone. */
void orders_drop_callers(struct node *n);
/* Call it when the members may have reported something new. */
void orders_review_reports(struct node *n);
/* Tells the log and the supervisor of the order that was just applied. before: the halt until then. */
void orders_report_applied(struct node *n, enum halt_kind before);
/* The halt that people are told of. */
struct halt orders_find_published_halt(const struct node *n);

#endif
