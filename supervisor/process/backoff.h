/* Decides when a child process that has exited is restarted. The functions have no side effects outside struct backoff.
 *
 * A process is "ready" here once it has finished starting. The first restart is immediate if the process had become
 * ready. Each further exit doubles the delay, up to a cap, until a process stays ready for `stable_ms`.
 * backoff_is_final decides when not to restart at all.
 */
#ifndef OC_SUPERVISOR_PROCESS_BACKOFF_H
#define OC_SUPERVISOR_PROCESS_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

#define BACKOFF_FIRST_MS 100
#define BACKOFF_STABLE_MS 10000
/* A worker is given up after this many failed starts, unless it has started successfully before. */
#define BACKOFF_START_TRIES 5

struct backoff {
    uint64_t stable_ms;  /* A run this long resets the delay. If 0, BACKOFF_STABLE_MS applies. */
    uint32_t exits;      /* The number of unexpected exits since the last run that lasted `stable_ms`. */
    bool was_ever_ready; /* Whether the child has ever finished starting in this run of the supervisor. */
    uint32_t failed_starts;
};

/* Records an unexpected exit, and returns the delay in milliseconds before the next start. `was_ready` says whether the
 * process had finished starting, and `ran_ms` is how long it ran after that. The random number `jitter` lengthens the
 * delay by up to a quarter, so that the nodes of a cluster do not restart in step. */
uint64_t backoff_on_exit(struct backoff *b, bool was_ready, uint64_t ran_ms, uint64_t cap_ms, uint32_t jitter);

/* Returns whether the failure is permanent, so that a restart cannot help. `exec_err` is the errno of a failed exec, or
 * 0. `sig` is the signal that ended the process, or 0 if `code` is its exit code. Exit codes are interpreted only for
 * workers (shared/worker/worker.h), not for op-node. Call backoff_on_exit first. */
bool backoff_is_final(const struct backoff *b, bool is_worker, int exec_err, int code, int sig);

#endif
