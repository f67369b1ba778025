/* The state table of the work on op-node's sequencer: which step of a start, a stop or a handover is under way. Pure;
 * sequencer_steps.c carries out the actions.
 *
 * A start:    EXPORT (get the head from consensus) -> START (bring op-node to that head, and start its sequencer)
 * A stop:     STOP
 * A handover: LAST_BLOCK (only a planned one) -> STOP_FIRST -> TRANSFER -> SUCCESSOR (only when this conductor stops)
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_STATES_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_STATES_H

#include <stdbool.h>

enum sequencer_step {
    STEP_NONE,
    STEP_EXPORT,     /* waits for the consensus head */
    STEP_START,      /* waits for the sequencer to run on that head */
    STEP_STOP,       /* waits for the sequencer to stop */
    STEP_LAST_BLOCK, /* waits for the next commit, with which the relay closes */
    STEP_STOP_FIRST, /* waits for the sequencer to stop, before a transfer */
    STEP_TRANSFER,   /* waits for consensus to transfer leadership */
    STEP_SUCCESSOR,  /* waits for another node to sequence */
    STEP_COUNT
};

enum sequencer_event {
    EVENT_WANT_START,
    EVENT_WANT_RESTART, /* a start on op-node's own head, which needs no export */
    EVENT_WANT_STOP,
    EVENT_WANT_PLANNED,  /* a handover at the end of the block */
    EVENT_WANT_HANDOVER, /* one at once */
    EVENT_DONE,          /* the request succeeded, or this step is not needed */
    EVENT_FAILED,        /* the request failed, or could not be sent */
    EVENT_TIMEOUT,
    EVENT_NOT_NEEDED, /* the rest of the handover is not needed */
    EVENT_FORBIDDEN,  /* paused, or leadership was lost: do not start the sequencer */
    EVENT_NEW_TERM,   /* leadership was won: a start from an earlier term would use an old head */
    EVENT_CANCEL,     /* other work replaces this */
    EVENT_HEALTHD_DOWN,
    EVENT_CONSENSUS_DOWN,
    EVENT_NODE_DOWN,
    EVENT_COUNT
};

enum sequencer_action {
    DO_NOT_STATED, /* the value of a cell that is missing in the table: a bug */
    DO_NEVER,      /* the event cannot happen here; nothing changes */
    DO_STAY,       /* nothing changes */
    /* Begin the work of that name. */
    DO_EXPORT,
    DO_START,
    DO_STOP,
    DO_LAST_BLOCK,
    DO_STOP_FIRST,
    DO_TRANSFER,
    DO_SUCCESSOR,
    /* End the work. */
    DO_FINISH, /* it succeeded */
    DO_FAIL,   /* it failed, and is tried again later */
    DO_DROP,   /* it has no result */
    DO_COUNT
};

struct sequencer_transition {
    enum sequencer_action action;
    enum sequencer_step next;
    bool is_result_unknown; /* op-node may still start the sequencer, although its answer is no longer awaited */
};

struct sequencer_transition sequencer_find_transition(enum sequencer_step step, enum sequencer_event event);

/* Whether a start or an adoption is under way. */
static inline bool sequencer_is_starting(enum sequencer_step step)
{
    return step == STEP_EXPORT || step == STEP_START;
}

#endif
