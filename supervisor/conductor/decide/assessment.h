/* The state of this node as a sequencer, computed once for each decision. Decisions, status reports and the status page
 * all read it, so they cannot disagree. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_ASSESSMENT_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_ASSESSMENT_H

#include "supervisor/conductor/decide/conditions.h"
#include "supervisor/conductor/decide/ranking.h"
#include "supervisor/conductor/decide/recovery_action.h"
#include "supervisor/conductor/decide/situation.h"

/* What a leader spends its time on. This selects its deadlines. */
enum activity {
    ACTIVITY_BUILDING,     /* nothing is known to be wrong */
    ACTIVITY_UNRESPONSIVE, /* a client hangs, which slow blocks do not explain */
    ACTIVITY_RECOVERING,   /* op-node must first reset, catch up or be started by an operator */
    ACTIVITY_EXEMPT,       /* any other leader would have to wait as well */
    ACTIVITY_AT_SAFE_LAG,  /* the same, because every voter is at --sequencer.max-safe-lag */
};

struct assessment {
    uint64_t conditions;
    struct recovery_action recovery;
    struct consequences health, rank, peers; /* see enum condition_scope */
    enum ready_reason readiness;             /* for operators */
    enum gossip_state gossip;
    struct rank_baseline baseline;
    /* Only for a leader: */
    enum activity activity;
    struct wait fence_wait;    /* see fence_start_wait() */
    uint64_t deadline_from_ns; /* the deadlines count from this time */
    uint64_t soft_deadline_ns; /* from then on, it yields to a voter that can build at once */
    uint64_t hard_deadline_ns; /* from then on, it yields to any voter that might build */
    uint64_t block_due_ns;     /* until then, its sequencer is working on a block; 0: it is not */
};

struct assessment assess(const struct situation *s);

static inline bool assessment_has(const struct assessment *a, uint64_t any_of)
{
    return (a->conditions & any_of) != 0;
}

/* Whether consensus could adopt op-node's higher head. */
static inline bool assessment_may_be_adopted(const struct assessment *a)
{
    return (a->conditions & (COND(AHEAD) | COND(OFF_CHAIN) | COND(NODE_UNRESPONSIVE))) == COND(AHEAD);
}

/* assess_leader.c: sets the leader's fields, and adds the conditions that follow from them. */
void assess_leader(const struct situation *s, struct assessment *a);

#endif
