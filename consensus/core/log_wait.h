/* The list of requests that wait until their log entry is applied. */
#ifndef OC_CONSENSUS_CORE_LOG_WAIT_H
#define OC_CONSENSUS_CORE_LOG_WAIT_H

#include "consensus/raft/driver.h"
#include "consensus/state/proposal.h"

struct core;

struct log_wait {
    struct log_wait *next;
    bool is_waiting;
    bool outlives_term; /* The wait continues when this node stops leading, because a successor may commit the entry. */
    uint64_t request_id, index, term, deadline_ns;
    /* Called once, when the wait ends. `rc` is 0 if this node has applied the entry with this index and term. Otherwise
     * it is OC_ELOST, OC_ESHUTDOWN or OC_EDEADLINE, none of which proves that the entry was not committed. */
    void (*done)(struct core *core, struct log_wait *w, int rc);
    void *ctx; /* The waiting caller's own state, for use in `done`. */
    /* The following fields are set when an entry is applied at `index`. */
    enum proposal_result result;
    uint64_t quorum_ns; /* When this node learned that a quorum has stored the entry. */
};

void log_wait_start(struct core *core, struct log_wait *w);
/* Ends the wait without calling its `done` callback. Does nothing if the wait is not in progress. */
void log_wait_cancel(struct core *core, struct log_wait *w);

void log_wait_on_applied(struct core *core, uint64_t index, uint64_t term, enum proposal_result result,
                         uint64_t quorum_ns);
/* Fails the waits that were started in a term in which this node no longer leads. A wait with `outlives_term` fails
 * here only if Raft has stopped. */
void log_wait_on_view(struct core *core, const struct driver_view *view);
void log_wait_tick(struct core *core, uint64_t now_ns);
/* Returns the earliest deadline of all waits, or UINT64_MAX if there is none. */
uint64_t log_wait_deadline_ns(const struct core *core);

#endif
