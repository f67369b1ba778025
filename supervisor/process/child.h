/* One supervised process, which is a worker or op-node. This module starts, watches, stops and restarts the process by
 * executing the state table of lifecycle.h. The caller's hooks do the parts that differ between workers and op-node. */
#ifndef OC_SUPERVISOR_PROCESS_CHILD_H
#define OC_SUPERVISOR_PROCESS_CHILD_H

#include "shared/proto/proto.h"
#include "supervisor/output/child_output.h"
#include "supervisor/process/backoff.h"
#include "supervisor/process/lifecycle.h"
#include "supervisor/process/loop.h"
#include "supervisor/process/op_node_guardian.h"
#include "supervisor/process/spawn.h"

#include <stdbool.h>
#include <stdint.h>

/* The time limit between fork and a successful exec. */
#define CHILD_SPAWN_MS 5000
#define CHILD_REASON_SIZE (LAST_LINE_BYTES + 512)

struct child;

struct child_hooks {
    void *ctx;
    /* This hook runs before each spawn, and fills in `spec`, whose fds 0 to 2 are already set. It returns 0, or a
     * negative code with a message in `error`. -ENOENT and -EACCES count as a failed exec. */
    int (*prepare)(void *ctx, struct child *c, struct spawn_spec *spec, char *error, size_t error_size);
    /* This hook runs after every spawn attempt, and closes the fds that only the child needs. */
    void (*spawned)(void *ctx, struct child *c, bool ok);
    void (*send_start)(void *ctx, struct child *c);
    void (*send_drain)(void *ctx, struct child *c, uint64_t deadline_ns);
    /* This hook runs after each state change, and must not change the state again. */
    void (*changed)(void *ctx, struct child *c, enum lifecycle_state old, uint64_t now_ns);
};

struct child {
    /* ---- configuration ---- */
    enum life_kind kind;
    const char *name;
    struct child_line_style log_style;
    uint64_t limits_ms[LIFE_STATE_COUNT]; /* The time limit of each state, or 0 for no limit. */
    uint64_t backoff_cap_ms;
    /* For op-node, a key that marks a guardian as belonging to this conductor. It stays the same across restarts of the
     * conductor, and differs from the keys of other conductors on the machine. */
    uint64_t node_key;
    /* Whether the conductor can work without this child, as it can without the relay. Startup does not wait for an
     * optional child, and no failure of it stops the supervisor: it is always restarted. */
    bool is_optional;
    const struct child_hooks *hooks;
    struct loop *loop;
    struct output *out;

    /* ---- lifecycle ---- */
    enum lifecycle_state state;
    uint64_t deadline_ns; /* When the current state times out, or UINT64_MAX for never. */
    uint64_t spawned_ns;  /* When the current process was spawned. */
    uint64_t ready_ns;    /* When the current process reached LIFE_RUNNING, or 0 if it has not. */
    uint32_t incarnation; /* The number of start attempts so far, which identifies the current process. */
    uint32_t failures;    /* The number of unrequested exits and failed starts. */
    bool should_run;
    struct backoff backoff;
    uint64_t delay_ms; /* The backoff delay before the next start. */

    /* ---- requests that child_tick executes ---- */
    bool start_requested;
    bool stop_requested;
    bool restart_requested;  /* Stays set until the process exits, so that the exit is not counted as a crash. */
    const char *kill_reason; /* Why the process must be killed (a string literal), or NULL if no kill was requested. */
    bool wants_dump;         /* Whether op-node should write a goroutine dump before it is killed. */

    /* ---- the process ---- */
    pid_t pid; /* The supervisor's direct child, which for op-node is the guardian, or 0 if there is none. */
    /* The pid of the most recently started worker or op-node process (not its guardian). It is kept after the exit, and
     * is 0 if the last attempt started no process. */
    pid_t last_pid;
    struct guardian_report report;
    /* op-node's last guardian was killed by a signal, so op-node's processes have been reparented to the supervisor. */
    bool has_lost_guardian;
    int pidfd;
    int status_fd;
    struct spawn_failure failure;
    int final_code; /* If not 0, an enum worker_exit that is used instead of the process's real exit code. */
    struct child_output log;
    struct loop_source pid_source, status_source, log_source;

    int exit_code; /* The exit code of the last process, or 0 if a signal ended it. */
    int exit_signal;
    char reason[CHILD_REASON_SIZE]; /* Why the child could not be started or will not be restarted. */
};

/* Initializes *c in state LIFE_DOWN. The strings, `hooks`, `loop` and `out` are borrowed. */
void child_init(struct child *c, enum life_kind kind, const char *name, const struct child_line_style *log_style,
                const struct child_hooks *hooks, struct loop *loop, struct output *out);

/* The child_request_ functions only record a request for the next child_tick, so any callback may call them. */
void child_request_start(struct child *c);
void child_request_stop(struct child *c);
void child_request_restart(struct child *c);
/* Requests that a misbehaving process be killed. `why` must be a string literal. Only the first reason is recorded. */
void child_request_kill(struct child *c, const char *why);

/* Requests that a hung process be killed. Unlike with child_request_kill, a running op-node is first given time to
 * write a goroutine dump. */
void child_request_dump(struct child *c, const char *why);
/* Sets how long op-node may take to stop. The new timeout also applies to an op-node that is already running. */
void child_set_stop_timeout(struct child *c, uint64_t timeout_ms);
/* Returns the longest time that one attempt to start a worker can take. */
uint64_t child_start_limit_ms(const struct child *c);
/* Returns the longest time that a stop can take from now, unless the process is stuck in the kernel. */
uint64_t child_stop_limit_ms(const struct child *c, uint64_t now_ns);

/* Moves the child to the state that the table of lifecycle.h gives for `event`, and executes the transition's action.
 * Other modules call this for events that only they observe, such as a worker's MSG_HELLO. */
void child_event(struct child *c, uint64_t now_ns, enum life_event event);

/* Executes the pending requests and checks the current state's deadline. Call this once per turn of the event loop. */
void child_tick(struct child *c, uint64_t now_ns);
/* Returns when child_tick must next be called, or UINT64_MAX if nothing is pending. */
uint64_t child_next_deadline(const struct child *c);

/* Returns whether the process exited because a stop or restart was requested. */
bool child_exit_was_requested(const struct child *c);
/* Describes the last exit, for example as "exit code 1" or "ended by signal 9 (Killed): it does not answer". */
void child_describe_exit(const struct child *c, char *ret, size_t size);

/* If the process has exited, reaps it and decides whether to restart it. */
void child_check_exit(struct child *c, uint64_t now_ns);

/* Returns whether the child has no process and no restart is pending. */
bool child_is_down_for_good(const struct child *c);

void child_fill_page(const struct child *c, struct page_child *ret);

#endif
