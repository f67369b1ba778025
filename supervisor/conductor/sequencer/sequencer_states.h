/* The state machine of the operations on op-node's sequencer. At most one operation is in progress, and its current
 * step is the state. sequencer_states.c has the table, which has no side effects, and sequencer_steps.c executes its
 * actions. In STEP_NONE the sequencer may be running or stopped: observe/op_node.h tracks that separately.
 *
 *   start     EXPORT -> START. Consensus exports its head and the payloads that op-node lacks. healthd replays them,
 *             and starts the sequencer on exactly that head. A start on op-node's own head skips EXPORT.
 *   stop      STOP.
 *   transfer  LAST_BLOCK -> STOP_FIRST -> TRANSFER -> SUCCESSOR. Only a planned transfer waits for its last block,
 *             and only a conductor that is stopping waits for its successor to sequence.
 *
 * Most steps send one request and wait for its answer, and every step has a deadline. An answer to an earlier request
 * does not advance the operation. The table never retries: a failed operation returns to STEP_NONE, and decide/ begins
 * another one after a backoff. The table follows three rules:
 *
 * 1. An export changes nothing, so it is dropped as soon as this node is paused or loses leadership. A start that
 *    healthd has received may still take effect, so it runs to its end or is followed by a stop. If a start is
 *    abandoned without an answer, the sequencer counts as possibly running, so that a follower will stop it.
 * 2. A start in progress is dropped when this node wins a new term. Its head was exported in an earlier term, and
 *    another leader may have committed further blocks since.
 * 3. A transfer continues even if the last block does not come or the stop fails, because a hung op-node must not
 *    keep leadership here. That is safe, because a former leader's op-node cannot commit.
 *
 * packaging/generate draws the diagram in docs/internals/architecture.md from the enums below and from
 * the table. */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_STATES_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_STATES_H

#include <stdbool.h>

enum sequencer_step {
    STEP_NONE,
    STEP_EXPORT,     /* Waits for consensus to export its head and the payloads that op-node lacks. */
    STEP_START,      /* Waits for healthd to replay the payloads and start the sequencer. */
    STEP_STOP,       /* Waits for the sequencer to stop. */
    STEP_LAST_BLOCK, /* Waits for the next commit, after which the relay forwards no more flashblocks. */
    STEP_STOP_FIRST, /* Waits for the sequencer to stop before a transfer. */
    STEP_TRANSFER,   /* Waits for consensus to transfer leadership. */
    STEP_SUCCESSOR,  /* Waits for another node to sequence. */
    STEP_COUNT
};

enum sequencer_event {
    EVENT_WANT_START,
    EVENT_WANT_RESTART, /* Begins a restart of the sequencer on op-node's own head, which needs no export. */
    EVENT_WANT_STOP,
    EVENT_WANT_PLANNED,  /* Begins a leadership transfer that waits for the end of the current block. */
    EVENT_WANT_TRANSFER, /* Begins an immediate leadership transfer. */
    EVENT_DONE,          /* The step's request succeeded, or the step is not needed. */
    EVENT_FAILED,        /* The step's request failed, or could not be sent. */
    EVENT_TIMEOUT,
    EVENT_NOT_NEEDED, /* The remaining steps of the transfer are not needed. */
    EVENT_FORBIDDEN,  /* This node was paused or lost leadership, so it must not start the sequencer. */
    EVENT_NEW_TERM,   /* This node won leadership, so a start in progress may use an outdated head. */
    EVENT_CANCEL,     /* The operation is obsolete, or another one replaces it. */
    EVENT_HEALTHD_DOWN,
    EVENT_CONSENSUS_DOWN,
    EVENT_NODE_DOWN,
    EVENT_COUNT
};

enum sequencer_action {
    DO_NOT_STATED, /* The transition table has no entry for this step and event, which is a bug. */
    DO_NEVER,      /* The event cannot occur in this step. It is ignored. */
    DO_STAY,       /* The event is ignored. */
    /* These actions enter the step of the same name, and must be in the order of enum sequencer_step. */
    DO_EXPORT,
    DO_START,
    DO_STOP,
    DO_LAST_BLOCK,
    DO_STOP_FIRST,
    DO_TRANSFER,
    DO_SUCCESSOR,
    /* These actions end the operation. */
    DO_FINISH, /* The operation has succeeded. */
    DO_FAIL,   /* The operation has failed. decide/ may begin it again after a backoff. */
    DO_DROP,   /* The operation is abandoned without a result. */
    DO_COUNT
};

struct sequencer_transition {
    enum sequencer_action action;
    enum sequencer_step next;
    bool is_result_unknown; /* A start was abandoned without an answer, so op-node may still start its sequencer. */
};

struct sequencer_transition sequencer_find_transition(enum sequencer_step step, enum sequencer_event event);

/* Returns whether `step` belongs to an operation that starts the sequencer, or takes control of one that is already
 * running. */
static inline bool sequencer_is_starting(enum sequencer_step step)
{
    return step == STEP_EXPORT || step == STEP_START;
}

#endif
