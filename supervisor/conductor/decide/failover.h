/* Whether a leader transfers leadership, when, and to whom. docs/failover.md states the policy. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_FAILOVER_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_FAILOVER_H

#include "supervisor/conductor/decide/assessment.h"

enum transfer_kind {
    TRANSFER_PLANNED,      /* at the end of the current block */
    TRANSFER_URGENT,       /* at once */
    TRANSFER_OR_STEP_DOWN, /* at once, and the term ends even if the target does not take over */
    TRANSFER_INDIRECT,     /* at once, to a voter that cannot sequence but reaches one that can */
};

struct failover {
    unsigned outranked; /* the criteria by which the target is better; 0: this leader stays */
    const struct page_server *target;
    enum transfer_kind kind;
    const char *why;  /* for the log */
    struct wait wait; /* what the transfer must wait for */
};

struct failover failover_decide(const struct situation *s, const struct assessment *a);
/* The best other voter for an operator's request, even if it is no better. NULL: none may be able to build. */
const struct page_server *failover_find_any_target(const struct situation *s, const struct assessment *a);

static inline bool failover_is_due(const struct failover *decision)
{
    return decision->outranked != 0 && decision->wait.reason == WAIT_NONE;
}

#endif
