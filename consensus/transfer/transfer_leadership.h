/* Transfers Raft leadership at the supervisor's request. The supervisor decides when and to whom, and has already tried
 * to stop the sequencer. The driver does the transfer itself, as in section 3.10 of the Raft dissertation: it brings
 * the target's log up to date and sends TimeoutNow. This module adds the waiting and the retries:
 *
 * 1. It waits until the target follows this leader, because a voter that has just restarted would ignore TimeoutNow.
 *    A target that the supervisor chose gets one election timeout for this, since the supervisor can choose another.
 * 2. It starts the transfer, and replies with success once another node is known to lead.
 * 3. If the driver aborts the transfer, the request fails. Only a transfer to an operator's target is retried, until
 *    the deadline.
 *
 * In the dissertation, a leader whose transfer fails carries on. That would stall the chain if the leader cannot
 * sequence and its entries do not reach the followers. A request with steps_down therefore ends the term even if the
 * transfer fails, and succeeds as soon as this node no longer leads.
 */
#ifndef OC_CONSENSUS_TRANSFER_TRANSFER_LEADERSHIP_H
#define OC_CONSENSUS_TRANSFER_TRANSFER_LEADERSHIP_H

#include "consensus/raft/driver.h"
#include "shared/ipc/chan.h"

struct core;

struct transfer {
    bool is_active;
    bool has_started;        /* The driver has started the transfer, or this node has stepped down. */
    bool is_operator_target; /* An operator named the target. */
    bool steps_down;         /* Step down if the transfer fails. */
    bool has_stepped_down;
    uint64_t target_id; /* The target's Raft ID, or 0 for the most up-to-date voter. */
    uint64_t request_id, deadline_ns;
    uint64_t start_deadline_ns; /* The request fails if the transfer has not started by this time. */
    uint64_t next_check_ns;
};

/* Handles MSG_TRANSFER from the supervisor, and replies now or later. */
void transfer_request(struct core *core, struct transfer *transfer, const struct chan_msg *msg);
void transfer_on_view(struct core *core, struct transfer *transfer, const struct driver_view *view);
void transfer_tick(struct core *core, struct transfer *transfer, uint64_t now_ns);
/* Returns when transfer_tick is next due, or UINT64_MAX if no transfer is active. */
uint64_t transfer_deadline_ns(const struct transfer *transfer);

#endif
