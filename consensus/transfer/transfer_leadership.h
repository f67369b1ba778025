/* Transfers leadership at the supervisor's request, and waits until another node leads. With steps_down, this
 * node ends its term even if the transfer fails, and waits only for that. */
#ifndef OC_CONSENSUS_TRANSFER_TRANSFER_LEADERSHIP_H
#define OC_CONSENSUS_TRANSFER_TRANSFER_LEADERSHIP_H

#include "consensus/raft/driver.h"
#include "shared/ipc/chan.h"

struct core;

struct transfer {
    bool is_active, has_started; /* begun: driver_transfer has succeeded */
    bool is_operator_target;     /* an operator chose the target */
    bool steps_down;             /* see struct msg_transfer */
    bool has_stepped_down;
    uint64_t target_id; /* 0: the most up-to-date voter */
    uint64_t request_id, deadline_ns;
    uint64_t start_deadline_ns, next_check_ns; /* when to give up unless has_started, and when to look next */
};

/* Handles TRANSFER from the supervisor; answers now or later. */
void transfer_request(struct core *core, struct transfer *transfer, const struct chan_msg *msg);
void transfer_on_view(struct core *core, struct transfer *transfer, const struct driver_view *view);
void transfer_tick(struct core *core, struct transfer *transfer, uint64_t now_ns);
uint64_t transfer_deadline_ns(const struct transfer *t); /* UINT64_MAX: none */

#endif
