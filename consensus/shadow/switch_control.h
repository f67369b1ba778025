/* Runs the rules of rules/shadow_switch.h: gathers their input, and proposes the orders that they ask for. */
#ifndef OC_CONSENSUS_SHADOW_SWITCH_CONTROL_H
#define OC_CONSENSUS_SHADOW_SWITCH_CONTROL_H

#include "consensus/core/log_wait.h"
#include "consensus/state/orders.h"
#include "shared/proto/shadow.h"

struct core;
struct msg_order;

struct shadow {
    struct shadow_report report; /* rpcd's last report. */
    struct shadow_state state;   /* The result of the last shadow_review(). */
    /* The serial number of the last switch that this node has begun, and the term and time in which it did. */
    uint64_t began_serial, began_term, began_ms;
    bool is_forced; /* That switch is a hand-back which may lose blocks. */
};

/* Applies an operator's takeover or hand-back to `orders`, a copy of the newest ones. If the result is ORDER_APPLIED,
 * the caller must propose them. With ORDER_INVALID, *ret_problem says why. */
enum order_effect shadow_begin_switch(const struct core *core, struct shadow *shadow, const struct msg_order *request,
                                      struct orders *orders, const char **ret_problem);
/* Returns how many of the newest blocks the working op-nodes of a quorum lack, or 0 without --shadow.go-rpc. */
uint64_t shadow_count_missing_blocks(const struct core *core);
/* Updates shadow->state, and returns whether it has changed. The leader also proposes the next step of a switch. Call
 * this in every iteration of the event loop, because op-node's commits are held while a step waits. */
bool shadow_review(struct core *core, struct shadow *shadow);
/* Returns this node's state as of the newest log entry, which shadow->state may not reflect yet. `ret_go_number` may be
 * NULL, and otherwise receives the result of shadow_switch_find_go_number(). */
struct shadow_state shadow_find_state(const struct core *core, const struct shadow *shadow, uint64_t *ret_go_number);
/* Stores rpcd's report, and sends it to the peers without waiting for the supervisor's next status report. */
void shadow_on_report(struct core *core, struct shadow *shadow, const struct shadow_report *report);
/* Forgets what rpcd has reported, because its channel has closed. */
void shadow_on_rpcd_gone(struct core *core, struct shadow *shadow);

#endif
