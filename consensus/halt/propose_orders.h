/* The leader writes orders into the log (head/orders.h): those of operators, and those that follow from what the
 * members report. */
#ifndef OC_CONSENSUS_HALT_PROPOSE_ORDERS_H
#define OC_CONSENSUS_HALT_PROPOSE_ORDERS_H

#include "consensus/core/log_wait.h"
#include "consensus/rules/halt_by_pausing.h"
#include "consensus/state/orders.h"
#include "shared/ipc/chan.h"

#define ORDERS_IN_FLIGHT_MAX 8

struct core;

struct halt_state {
    struct log_wait waits[ORDERS_IN_FLIGHT_MAX]; /* The operator commands that await their reply. */
    struct pause_history pauses;
};

/* Handles ORDER from rpcd. It is answered when the order is on the disks of a majority. */
void orders_request(struct core *core, struct halt_state *halts, const struct chan_msg *msg);
/* rpcd is gone. */
void orders_drop_callers(struct core *core, struct halt_state *halts);
/* Call it when the members may have reported something new. */
void orders_review_reports(struct core *core, struct halt_state *halts);
/* Tells the log and the supervisor of the order that was just applied. before: the halt until then. */
void orders_report_applied(struct core *core, enum halt_kind before);
/* The halt that people are told of. */
struct halt orders_find_published_halt(const struct core *core);

#endif
