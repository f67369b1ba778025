/* The assessment is this node's state as a sequencer: its conditions, their consequences and, on a leader, its
 * deadlines. It is computed once for each decision. The decision, the status report and the supervisor's page all read
 * the same assessment, so they cannot disagree. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_ASSESSMENT_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_ASSESSMENT_H

#include "supervisor/conductor/decide/conditions.h"
#include "supervisor/conductor/decide/rank_candidates.h"
#include "supervisor/conductor/decide/recovery_action.h"
#include "supervisor/conductor/decide/situation.h"

/* What a leader is currently doing, which selects its deadlines (see assess_leader.c). */
enum activity {
    ACTIVITY_BUILDING,     /* No fault is known. */
    ACTIVITY_UNRESPONSIVE, /* op-node or its execution client hangs, and is not merely busy with a slow block. */
    ACTIVITY_RECOVERING,   /* op-node must first reset, catch up, or be started by an operator. */
    ACTIVITY_EXEMPT,       /* The leader must wait, as during a halt, and so would any other leader. */
    ACTIVITY_AT_SAFE_LAG,  /* Every voter is at --sequencer.max-safe-lag, so no other leader could build. */
};

struct assessment {
    uint64_t conditions;
    struct recovery_action recovery;
    /* The readiness and eligibility that follow from `conditions`, in three scopes: the health of this node's
     * processes, the rank that this node gives itself, and the status report that the other members receive. */
    struct consequences health, rank, peers;
    enum eligibility without_hold_down; /* What peers.eligibility will be when the round has ended. */
    enum ready_reason readiness;        /* The readiness reason that operators see (SCOPE_OPERATOR). */
    enum gossip_state gossip;
    struct rank_baseline baseline;
    /* The remaining fields are set only on a leader. */
    enum activity activity;
    bool may_be_unpublished;    /* The last block was not published, which is not enough for a result. */
    enum attempt_result result; /* How this leader is failing now, or ATTEMPT_NONE if it is not. */
    struct wait fence_wait;     /* What the split-brain fence requires a sequencer start to wait for. */
    uint64_t deadline_from_ns;  /* The time from which the two deadlines below are counted. */
    uint64_t soft_deadline_ns;  /* Without a block by then, the leader yields to a voter that can build immediately. */
    uint64_t hard_deadline_ns;  /* Without a block by then, the leader yields to any voter that might build one. */
    uint64_t block_due_ns;      /* When the block being built is due, or 0 if the sequencer is not building one. */
};

struct assessment assess(const struct situation *s);

static inline bool assessment_has(const struct assessment *a, uint64_t any_of)
{
    return (a->conditions & any_of) != 0;
}

/* Returns whether op-node is ahead of the consensus head in such a way that consensus could adopt op-node's head. */
static inline bool assessment_may_be_adopted(const struct assessment *a)
{
    return assessment_has(a, COND(AHEAD)) && !assessment_has(a, COND(OFF_CHAIN) | COND(NODE_UNRESPONSIVE));
}

/* Returns whether the leader's deadlines are suspended, because any other leader would have to wait as well. */
static inline bool assessment_is_exempt(const struct assessment *a)
{
    return a->activity == ACTIVITY_EXEMPT || a->activity == ACTIVITY_AT_SAFE_LAG;
}

/* Sets the fields of `a` that apply only to a leader, and adds the conditions that follow from them. assess() calls
 * this on a leader. */
void assess_leader(const struct situation *s, struct assessment *a);

#endif
