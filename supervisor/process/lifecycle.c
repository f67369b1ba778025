/* The state table of supervised processes (see lifecycle.h). */
#include "supervisor/process/lifecycle.h"

#include <stddef.h>

enum { WORKER = 1 << LIFE_KIND_WORKER, NODE = 1 << LIFE_KIND_NODE, BOTH = WORKER | NODE };

struct transition {
    unsigned char kinds;
    unsigned char state;
    unsigned char event;
    unsigned char next;
    unsigned char action;
};

#define IF(kinds, state, event, next, action)                                                                          \
    {                                                                                                                  \
        kinds, LIFE_##state, LIFE_EV_##event, LIFE_##next, LIFE_ACT_##action                                           \
    }

/* Each row lists the kinds of child, a state, an event, the next state and the action. Events without a row are
 * ignored. EXITED has a row for every state in which a process exists. */
static const struct transition transitions[] = {
    IF(BOTH, DOWN, START, SPAWNING, SPAWN),

    IF(BOTH, SPAWNING, SPAWN_FAILED, BACKOFF, DELAY),
    IF(BOTH, SPAWNING, GIVE_UP, FAILED, NONE),
    IF(WORKER, SPAWNING, EXEC_OK, HANDSHAKE, NONE),
    IF(NODE, SPAWNING, EXEC_OK, STARTING, NONE),
    /* A worker's HELLO message may be read before the news that its exec succeeded (EXEC_OK), because they arrive on
     * different fds. */
    IF(WORKER, SPAWNING, HELLO, STARTING, SEND_START),
    IF(WORKER, SPAWNING, CHAN_END, TERMINATING, NONE),
    IF(BOTH, SPAWNING, FAULT, KILLING, KILL),
    IF(WORKER, SPAWNING, STOP, KILLING, KILL),
    IF(NODE, SPAWNING, STOP, TERMINATING, TERM),
    IF(BOTH, SPAWNING, SKIP_WAIT, KILLING, KILL),
    IF(BOTH, SPAWNING, TIMEOUT, KILLING, KILL),
    IF(BOTH, SPAWNING, EXITED, REAPED, NONE),

    IF(WORKER, HANDSHAKE, HELLO, STARTING, SEND_START),
    IF(WORKER, HANDSHAKE, CHAN_END, TERMINATING, NONE),
    IF(WORKER, HANDSHAKE, FAULT, KILLING, KILL),
    /* A stop during the handshake kills the worker, because the protocol does not allow DRAIN yet and the worker has no
     * work to finish. */
    IF(WORKER, HANDSHAKE, STOP, KILLING, KILL),
    IF(WORKER, HANDSHAKE, SKIP_WAIT, KILLING, KILL),
    IF(WORKER, HANDSHAKE, TIMEOUT, KILLING, KILL),
    IF(WORKER, HANDSHAKE, EXITED, REAPED, NONE),

    IF(BOTH, STARTING, READY, RUNNING, NONE),
    IF(WORKER, STARTING, CHAN_END, TERMINATING, NONE),
    IF(BOTH, STARTING, FAULT, KILLING, KILL),
    IF(WORKER, STARTING, STOP, DRAINING, DRAIN),
    IF(NODE, STARTING, STOP, TERMINATING, TERM),
    IF(WORKER, STARTING, SKIP_WAIT, KILLING, KILL),
    IF(NODE, STARTING, SKIP_WAIT, TERMINATING, TERM),
    /* Only workers time out while starting, because op-node may wait for L1 indefinitely. */
    IF(WORKER, STARTING, TIMEOUT, KILLING, KILL),
    IF(BOTH, STARTING, EXITED, REAPED, NONE),

    IF(WORKER, RUNNING, CHAN_END, TERMINATING, NONE),
    IF(BOTH, RUNNING, FAULT, KILLING, KILL),
    IF(NODE, RUNNING, HUNG, KILLING, QUIT),
    IF(WORKER, RUNNING, STOP, DRAINING, DRAIN),
    IF(NODE, RUNNING, STOP, TERMINATING, TERM),
    IF(WORKER, RUNNING, SKIP_WAIT, DRAINING, DRAIN),
    IF(NODE, RUNNING, SKIP_WAIT, TERMINATING, TERM),
    IF(BOTH, RUNNING, EXITED, REAPED, NONE),

    IF(WORKER, DRAINING, CHAN_END, TERMINATING, NONE),
    IF(WORKER, DRAINING, FAULT, KILLING, KILL),
    IF(WORKER, DRAINING, SKIP_WAIT, TERMINATING, TERM),
    IF(WORKER, DRAINING, TIMEOUT, TERMINATING, TERM),
    IF(WORKER, DRAINING, EXITED, REAPED, NONE),

    /* No row below sends SIGTERM again, because a second SIGTERM would cut op-node's graceful shutdown short. */
    IF(BOTH, TERMINATING, FAULT, KILLING, KILL),
    IF(BOTH, TERMINATING, SKIP_WAIT, KILLING, KILL),
    IF(WORKER, TERMINATING, TIMEOUT, KILLING, KILL),
    IF(NODE, TERMINATING, TIMEOUT, KILLING, QUIT),
    IF(BOTH, TERMINATING, EXITED, REAPED, NONE),

    IF(NODE, KILLING, SKIP_WAIT, KILLING, KILL),
    IF(BOTH, KILLING, TIMEOUT, KILLING, KILL),
    IF(BOTH, KILLING, EXITED, REAPED, NONE),

    IF(BOTH, REAPED, RETRY, BACKOFF, DELAY),
    IF(BOTH, REAPED, STAY_DOWN, DOWN, NONE),
    IF(BOTH, REAPED, GIVE_UP, FAILED, NONE),

    IF(BOTH, BACKOFF, START, SPAWNING, SPAWN),
    IF(BOTH, BACKOFF, TIMEOUT, SPAWNING, SPAWN),
    IF(BOTH, BACKOFF, STOP, DOWN, NONE),
    IF(BOTH, BACKOFF, SKIP_WAIT, DOWN, NONE),

    IF(BOTH, FAILED, START, SPAWNING, SPAWN),
};

struct life_step lifecycle_next(enum life_kind kind, enum lifecycle_state state, enum life_event event)
{
    for (size_t i = 0; i < sizeof transitions / sizeof transitions[0]; i++) {
        const struct transition *t = &transitions[i];

        if (t->state == state && t->event == event && (t->kinds & 1U << kind) != 0)
            return (struct life_step){.next = (enum lifecycle_state)t->next, .action = (enum life_action)t->action};
    }
    return (struct life_step){.next = state, .action = LIFE_ACT_NONE, .ignored = true};
}

bool lifecycle_is_alive(enum lifecycle_state state)
{
    return state >= LIFE_SPAWNING && state <= LIFE_KILLING;
}
