/* The lifecycle of a supervised process, as a table without side effects: (kind, state, event) -> (next state, action).
 * child.c feeds in the events, executes the actions, and raises TIMEOUT when a state exceeds its time limit.
 *
 *   DOWN         There is no process: the child has not been started yet, or was stopped on request.
 *   SPAWNING     The process is forked, but exec has neither succeeded nor failed yet.
 *   HANDSHAKE    A worker runs, but has not sent HELLO. op-node skips this state.
 *   STARTING     A worker has been sent START, or op-node runs but its RPC does not answer yet.
 *   RUNNING      A worker has sent READY, or op-node's RPC has answered.
 *   DRAINING     A worker was asked to finish its work and exit. op-node skips this state.
 *   TERMINATING  SIGTERM was sent, or a worker has closed its channel and should exit by itself.
 *   KILLING      SIGKILL was sent. An op-node that hangs or stops too slowly first gets SIGQUIT, for a goroutine dump.
 *   REAPED       The process has exited. RETRY, STAY_DOWN or GIVE_UP follows in the same turn of the event loop.
 *   BACKOFF      The child waits for its next start (backoff.h).
 *   FAILED       A restart cannot help, so the supervisor shuts down.
 *
 * A start goes from SPAWNING to RUNNING. A requested stop escalates from DRAINING through TERMINATING to KILLING, at
 * each timeout or repeated stop signal, whereas a fault goes straight to KILLING. Three rules make supervision safe:
 *
 * 1. Only a state without a process can spawn one, and a live process reaches such a state only through REAPED.
 *    A child is therefore never restarted before its previous process, which may hold the storage, has been reaped.
 * 2. Every state of a starting or stopping process has a time limit, so a child that hangs there is eventually
 *    killed. The exception is op-node's STARTING, because op-node may wait for L1 indefinitely. A hang in
 *    RUNNING is detected elsewhere, for workers by pings (worker_channel.h), and arrives as FAULT or HUNG.
 * 3. Events that the table does not list are ignored. The READY of a worker that is already being stopped, for example,
 *    cannot make the worker RUNNING again.
 *
 * For op-node, "the process" is the managed command with all its descendants (op_node_guardian.h). */
#ifndef OC_SUPERVISOR_PROCESS_LIFECYCLE_H
#define OC_SUPERVISOR_PROCESS_LIFECYCLE_H

#include "shared/shm/page_contents.h"

#include <stdbool.h>

enum life_kind { LIFE_KIND_WORKER, LIFE_KIND_NODE, LIFE_KIND_COUNT };

enum life_event {
    LIFE_EV_START,        /* A start was requested. */
    LIFE_EV_SPAWN_FAILED, /* The process could not be created. */
    LIFE_EV_EXEC_OK,      /* The child's exec succeeded. */
    LIFE_EV_HELLO,        /* A worker sent a valid HELLO. */
    LIFE_EV_READY,        /* A worker sent READY, or op-node's RPC answered. */
    LIFE_EV_FAULT,        /* The process misbehaves and must be killed (child_request_kill). */
    LIFE_EV_HUNG,         /* op-node hangs: it gets SIGQUIT for a goroutine dump, then SIGKILL (child_request_dump). */
    LIFE_EV_CHAN_END,     /* A worker closed its channel, which means that it is exiting. */
    LIFE_EV_STOP,         /* A graceful stop was requested. */
    LIFE_EV_SKIP_WAIT,    /* The operator repeated the stop signal, so the stop escalates without waiting. */
    LIFE_EV_TIMEOUT,      /* The state's time limit has passed. */
    LIFE_EV_EXITED,       /* The process has exited and was reaped. */
    LIFE_EV_RETRY,        /* After an exit, the child is to be restarted after its backoff delay. */
    LIFE_EV_STAY_DOWN,    /* After an exit, the child stays down, because a stop was requested. */
    LIFE_EV_GIVE_UP,      /* The failure is permanent, so a restart cannot help. */
    LIFE_EVENT_COUNT
};

enum life_action {
    LIFE_ACT_NONE,
    LIFE_ACT_SPAWN,      /* Create the process. */
    LIFE_ACT_SEND_START, /* Send MSG_START to the worker. */
    LIFE_ACT_DRAIN,      /* Send MSG_DRAIN to the worker. */
    LIFE_ACT_TERM,       /* Send SIGTERM, which workers ignore, and SIGCONT in case the process is suspended. */
    LIFE_ACT_QUIT,       /* Send SIGQUIT, for a goroutine dump. */
    LIFE_ACT_KILL,       /* Send SIGKILL. */
    LIFE_ACT_DELAY,      /* Set the deadline of BACKOFF to the restart delay. */
};

struct life_step {
    enum lifecycle_state next;
    enum life_action action;
    bool ignored; /* The table has no transition for this event in this state. */
};

struct life_step lifecycle_next(enum life_kind kind, enum lifecycle_state state, enum life_event event);

/* Returns whether a child in this state has a process. */
bool lifecycle_is_alive(enum lifecycle_state state);

#endif
