/* The state table of a supervised process: (kind, state, event) -> (next state, action). Pure.
 *
 * DOWN         no process: not started yet, or stopped on request
 * SPAWNING     forked; exec has neither succeeded nor failed yet
 * HANDSHAKE    a worker runs, but has not sent HELLO (op-node has no handshake)
 * STARTING     a worker has received START; op-node runs, but its RPC does not answer yet
 * RUNNING      a worker has sent READY; op-node's RPC answers
 * DRAINING     a worker was asked to finish its work and exit
 * TERMINATING  SIGTERM was sent, or a worker closed its channel and should exit by itself
 * KILLING      SIGKILL was sent (op-node gets SIGQUIT first, which writes a goroutine dump to the log)
 * REAPED       the process has exited; lasts only until RETRY, REST or GIVE_UP in the same turn
 * BACKOFF      waits before the next start
 * FAILED       will not be restarted
 *
 * For op-node, "the process" is the managed command with all its descendants (guardian.h).
 */
#ifndef OC_SUPERVISOR_PROCESS_LIFECYCLE_H
#define OC_SUPERVISOR_PROCESS_LIFECYCLE_H

#include "shared/shm/page_contents.h"

#include <stdbool.h>

enum life_kind { LIFE_KIND_WORKER, LIFE_KIND_NODE, LIFE_KIND_COUNT };

enum life_event {
    LIFE_EV_START,        /* start now */
    LIFE_EV_SPAWN_FAILED, /* the process could not be created */
    LIFE_EV_EXEC_OK,      /* exec succeeded */
    LIFE_EV_HELLO,        /* a worker sent a valid HELLO */
    LIFE_EV_READY,        /* a worker sent READY, or op-node's RPC answered */
    LIFE_EV_FAULT,        /* child_request_kill was called */
    LIFE_EV_HUNG,         /* child_request_dump was called */
    LIFE_EV_CHAN_END,     /* a worker closed its channel, so it is exiting */
    LIFE_EV_STOP,         /* stop gracefully */
    LIFE_EV_SKIP_WAIT,    /* the operator asked to stop again: skip the wait */
    LIFE_EV_TIMEOUT,      /* the state has lasted too long */
    LIFE_EV_EXITED,       /* the process was reaped */
    LIFE_EV_RETRY,        /* after the exit: restart after the delay */
    LIFE_EV_STAY_DOWN,    /* after the exit: do not restart, as requested */
    LIFE_EV_GIVE_UP,      /* a restart cannot help */
    LIFE_EVENT_COUNT
};

enum life_action {
    LIFE_ACT_NONE,
    LIFE_ACT_SPAWN,      /* create the process */
    LIFE_ACT_SEND_START, /* send START */
    LIFE_ACT_DRAIN,      /* send DRAIN */
    LIFE_ACT_TERM,       /* SIGTERM, SIGCONT */
    LIFE_ACT_QUIT,       /* SIGQUIT */
    LIFE_ACT_KILL,       /* SIGKILL */
    LIFE_ACT_DELAY,      /* set the deadline of BACKOFF */
};

struct life_step {
    enum lifecycle_state next;
    enum life_action action;
    bool ignored; /* the event has no effect in this state */
};

struct life_step lifecycle_next(enum life_kind kind, enum lifecycle_state state, enum life_event event);

/* Whether a process exists in this state. */
bool lifecycle_is_alive(enum lifecycle_state state);

#endif
