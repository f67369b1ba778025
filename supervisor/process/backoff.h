/* Decides when a process that died is restarted. Pure.
 *
 * The first restart is immediate if the process was ready. Each further death doubles the delay, up to a cap, until the
 * process has run for `stable_ms`. backoff_is_final tells when to give up instead. */
#ifndef OC_SUPERVISOR_PROCESS_BACKOFF_H
#define OC_SUPERVISOR_PROCESS_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

#define BACKOFF_FIRST_MS 100
#define BACKOFF_STABLE_MS 10000
/* A worker that has never been ready is given up after this many failed starts. */
#define BACKOFF_START_TRIES 5

struct backoff {
    uint64_t stable_ms;  /* 0: BACKOFF_STABLE_MS */
    uint32_t exits;      /* since the last stable run */
    bool was_ever_ready; /* since the supervisor started */
    uint32_t failed_starts;
};

/* Records a death and returns the delay in ms before the next start. `ran_ms` is how long the process was ready.
 * `jitter` is a random number that adds up to a quarter, so that the nodes of a cluster do not restart in step. */
uint64_t backoff_on_exit(struct backoff *b, bool was_ready, uint64_t ran_ms, uint64_t cap_ms, uint32_t jitter);

/* Whether a restart cannot help. `exec_err` is the errno of a failed exec, else 0. `sig` is the signal that ended the
 * process; if it is 0, `code` is the exit code. Only the exit codes of workers (shared/worker/worker.h) count, not
 * op-node's. Call backoff_on_exit first. */
bool backoff_is_final(const struct backoff *b, bool is_worker, int exec_err, int code, int sig);

#endif
