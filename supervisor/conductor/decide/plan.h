/* The part of a decision that holds until the next one: which blocks op-node should get, whether it must reset, and how
 * long a transfer waits for the current block. sequencer/ only paces and retries this. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_PLAN_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_PLAN_H

#include "supervisor/conductor/decide/assessment.h"

struct plan {
    struct recovery_action recovery;
    bool may_reset;            /* a reset that the course demands can be sent now */
    struct block_id replay_to; /* the newest block that op-node may get; all zero: none */
    uint64_t block_due_ns;     /* see struct assessment */
};

struct plan plan_make(const struct situation *s, const struct assessment *a);

#endif
