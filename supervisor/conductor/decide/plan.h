/* The plan is the part of a decision that stays in force until the next decision: which blocks to replay to op-node,
 * whether op-node must reset, and how long a leadership transfer waits for the current block. The code in sequencer/
 * executes the plan, and decides only the pace and the retries. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_PLAN_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_PLAN_H

#include "supervisor/conductor/decide/assessment.h"

struct plan {
    struct recovery_action recovery;
    bool may_reset;            /* op-node can be reset now, if recovery.must_reset asks for that. */
    struct block_id replay_to; /* The newest block to replay to an idle op-node, or all zero for no replay. */
    uint64_t block_due_ns;     /* Until when a leadership transfer waits for the block being built, or 0. */
};

struct plan plan_make(const struct situation *s, const struct assessment *a);

#endif
