/* The state tables of op-node's sequencer: what is known about it, and which step of a start, a stop or a handover is
 * under way. Pure; sequencer_steps.c carries out the actions.
 *
 * A start:    EXPORT (get the head from consensus) -> START (bring op-node to that head, and start its sequencer)
 * A stop:     STOP
 * A handover: STOP_FIRST -> TRANSFER -> SUCCESSOR (only when this conductor stops)
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_STATES_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_STATES_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>

/* ---- what is known ---- */

enum sequencer_state {
    SEQUENCER_DOWN,    /* op-node is down, or this node has no op-node */
    SEQUENCER_IDLE,    /* op-node says that it does not sequence */
    SEQUENCER_UNKNOWN, /* op-node has not said yet; a new op-node is idle */
    SEQUENCER_MAY_RUN, /* it ran or was told to start, but its present state is not known */
    SEQUENCER_RUNS,    /* op-node says so */
    SEQUENCER_STATE_COUNT
};

enum sequencer_news {
    NEWS_NODE_DOWN,
    NEWS_NODE_UP,
    NEWS_IDLE,
    NEWS_RUNS,
    NEWS_SILENCE, /* op-node does not answer, or healthd is down */
    NEWS_UNCLEAR, /* it was told to start or to stop, and the result is not known */
    NEWS_COUNT
};

enum sequencer_state sequencer_learn(enum sequencer_state state, enum sequencer_news news);

/* ---- what is under way ---- */

enum sequencer_work {
    WORK_NONE,
    WORK_EXPORT,     /* waits for the consensus head */
    WORK_START,      /* waits for the sequencer to run on that head */
    WORK_STOP,       /* waits for the sequencer to stop */
    WORK_STOP_FIRST, /* the same, before a transfer */
    WORK_TRANSFER,   /* waits for consensus to transfer leadership */
    WORK_SUCCESSOR,  /* waits for another node to sequence */
    WORK_COUNT
};

enum sequencer_event {
    EVENT_WANT_START,
    EVENT_WANT_RESTART, /* a start on op-node's own head, which needs no export */
    EVENT_WANT_STOP,
    EVENT_WANT_HANDOVER, /* the sequencer may run, and must be stopped first */
    EVENT_WANT_TRANSFER, /* a handover without a stop */
    EVENT_DONE,          /* the request succeeded */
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
    DO_STOP_FIRST,
    DO_TRANSFER,
    DO_SUCCESSOR,
    /* End the work. */
    DO_FINISH, /* it succeeded */
    DO_FAIL,   /* it failed, and is tried again later */
    DO_DROP,   /* it has no result */
    DO_COUNT
};

struct sequencer {
    enum sequencer_state state;
    enum sequencer_work work;
};

/* Updates *s, and returns the action to carry out. */
enum sequencer_action sequencer_handle(struct sequencer *s, enum sequencer_event event);

/* Converts op-node's answer to admin_sequencerActive (enum node_tristate). */
enum sequencer_news sequencer_read(uint32_t active);
/* Converts the state for the status page. */
enum node_tristate sequencer_as_told(enum sequencer_state state);
/* Whether a start or an adoption is under way. */
bool sequencer_is_starting(enum sequencer_work work);

#endif
