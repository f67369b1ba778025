/* One supervised process, a worker or op-node. It is started, watched, stopped and restarted here, by the state table
 * in lifecycle.h. Hooks do what differs between workers and op-node. */
#ifndef OC_SUPERVISOR_PROCESS_CHILD_H
#define OC_SUPERVISOR_PROCESS_CHILD_H

#include "shared/proto/proto.h"
#include "supervisor/output/child_output.h"
#include "supervisor/process/backoff.h"
#include "supervisor/process/guardian.h"
#include "supervisor/process/lifecycle.h"
#include "supervisor/process/loop.h"
#include "supervisor/process/spawn.h"

#include <stdbool.h>
#include <stdint.h>

/* The time from fork to exec. */
#define CHILD_SPAWN_MS 5000
#define CHILD_REASON_SIZE (LAST_LINE_BYTES + 512)

struct child;

struct child_hooks {
    void *ctx;
    /* Fills `spec`, except for fds 0-2, which are set. Returns 0, or a negative code with a message in `error`. -ENOENT
     * and -EACCES count as a failed exec. */
    int (*prepare)(void *ctx, struct child *c, struct spawn_spec *spec, char *error, size_t error_size);
    /* Called after every attempt to spawn: close what only the child needs. */
    void (*spawned)(void *ctx, struct child *c, bool ok);
    void (*send_start)(void *ctx, struct child *c);
    void (*send_drain)(void *ctx, struct child *c, uint64_t deadline_ns);
    /* Called after the state has changed. Must not change it again. */
    void (*changed)(void *ctx, struct child *c, enum lifecycle_state old, uint64_t now_ns);
};

struct child {
    /* ---- set once ---- */
    enum life_kind kind;
    const char *name;
    struct child_line_style log_style;
    uint64_t limits_ms[LIFE_STATE_COUNT]; /* how long each state may last; 0: no limit */
    uint64_t backoff_cap_ms;
    uint64_t node_key; /* see guardian_options */
    bool is_optional;  /* the conductor works without it: no failure is final, and nobody waits for its start */
    const struct child_hooks *hooks;
    struct loop *loop;
    struct output *out;

    /* ---- its state ---- */
    enum lifecycle_state state;
    uint64_t deadline_ns; /* of the state; UINT64_MAX: none */
    uint64_t spawned_ns;  /* of this incarnation */
    uint64_t ready_ns;    /* when it became ready; 0: not yet */
    uint32_t incarnation;
    uint32_t failures; /* see struct page_child */
    bool should_run;
    struct backoff backoff;
    uint64_t delay_ms; /* before the next start */

    /* ---- requests, carried out by child_tick ---- */
    bool start_requested;
    bool stop_requested;
    bool restart_requested;  /* until it exits; that exit is not a crash */
    const char *kill_reason; /* why it must be killed; a literal; NULL: it is fine */
    bool wants_dump;         /* before it is killed */

    /* ---- the process ---- */
    pid_t pid;      /* of the supervisor's child, which for op-node is the guardian; 0: none */
    pid_t last_pid; /* of the newest worker or managed command, even after its exit; 0: it was not started */
    struct guardian_report report;
    bool has_lost_guardian; /* at the newest exit, so the processes of op-node are now children of the supervisor */
    int pidfd;
    int status_fd;
    struct spawn_failure failure;
    int final_code; /* enum worker_exit; replaces the exit code if not 0 */
    struct child_output log;
    struct loop_source pid_source, status_source, log_source;

    int exit_code; /* of the newest exit */
    int exit_signal;
    char reason[CHILD_REASON_SIZE]; /* why it is not restarted, or could not be started */
};

/* Sets the state DOWN. The strings, hooks, loop and out are borrowed. */
void child_init(struct child *c, enum life_kind kind, const char *name, const struct child_line_style *log_style,
                const struct child_hooks *hooks, struct loop *loop, struct output *out);

/* child_tick carries these requests out, so they may be called from any callback. */
void child_request_start(struct child *c);
void child_request_stop(struct child *c);
void child_request_restart(struct child *c);
/* Kills the process because it misbehaves. `why` must be a literal; only the first call counts. */
void child_request_kill(struct child *c, const char *why);

/* The same, but a running op-node first gets time to write a goroutine dump. */
void child_request_dump(struct child *c, const char *why);
/* Sets how long op-node may take to stop, also for the one that runs. */
void child_set_stop_timeout(struct child *c, uint64_t timeout_ms);

/* Feeds an event to the state table. For events that child.c cannot see, such as HELLO. */
void child_event(struct child *c, uint64_t now_ns, enum life_event event);

/* Carries out requests and checks the deadline. Call it once per turn of the loop. */
void child_tick(struct child *c, uint64_t now_ns);
/* When child_tick must be called next; UINT64_MAX: never. */
uint64_t child_next_deadline(const struct child *c);

/* Whether the process ended because it was told to. */
bool child_exit_was_requested(const struct child *c);
/* How the process ended: "exit code 1", "ended by signal 9 (Killed): it does not answer", … */
void child_describe_exit(const struct child *c, char *ret, size_t size);

/* Reaps the process if it has ended. */
void child_check_exit(struct child *c, uint64_t now_ns);

/* Whether the process has ended and will not be restarted. */
bool child_is_down_for_good(const struct child *c);

void child_fill_page(const struct child *c, struct page_child *ret);

#endif
