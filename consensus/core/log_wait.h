/* Requests that are answered when their log entry is applied. */
#ifndef OC_CONSENSUS_CORE_LOG_WAIT_H
#define OC_CONSENSUS_CORE_LOG_WAIT_H

#include "consensus/raft/driver.h"
#include "consensus/state/proposal.h"

struct core;

struct log_wait {
    struct log_wait *next;
    bool is_waiting;
    uint64_t request_id, index, term, deadline_ns;
    /* Called once, at the end of the wait. rc: 0 if the entry was applied in its term, else OC_ELOST, OC_ESHUTDOWN or
     * OC_EDEADLINE. */
    void (*done)(struct core *core, struct log_wait *w, int rc);
    void *ctx; /* The state of the feature that waits, for `done`. */
    /* Set if the entry was applied: */
    enum proposal_result result;
    uint64_t quorum_ns; /* when it was known to be on the disks of a majority */
};

void log_wait_start(struct core *core, struct log_wait *w);
/* Ends the wait without calling `done`. */
void log_wait_cancel(struct core *core, struct log_wait *w);

void log_wait_on_applied(struct core *core, uint64_t index, uint64_t term, enum proposal_result result,
                         uint64_t quorum_ns);
/* Ends all waits whose term is over. */
void log_wait_on_view(struct core *core, const struct driver_view *view);
void log_wait_tick(struct core *core, uint64_t now_ns);
uint64_t log_wait_deadline_ns(const struct core *core); /* UINT64_MAX: none */

#endif
