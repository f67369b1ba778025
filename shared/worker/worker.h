/* The startup code and control protocol that all workers share. The supervisor starts a worker with the control channel
 * as fd 3 and the configuration as fd 4. The worker calls worker_open, and then chan_step(w.sup, …) from its own event
 * loop. On MSG_START, the worker prepares its work and calls worker_ready. */
#ifndef OC_SHARED_WORKER_WORKER_H
#define OC_SHARED_WORKER_WORKER_H

#include "shared/ipc/chan.h"
#include "shared/shm/page.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WORKER_FD_CONTROL 3
#define WORKER_FD_CONFIG 4
#define WORKER_FD_CERTIFICATES 5 /* Only consensus receives this fd, and only with mTLS. */

/* The workers' exit codes. The supervisor does not restart a worker after codes 77 to 79, because a restart cannot fix
 * those failures. After 77 or 78, systemd does not restart the conductor either, so these two are only for conditions
 * that cannot pass without an operator. */
enum worker_exit {
    WORKER_EXIT_OK = 0,
    WORKER_EXIT_INTERNAL = 70,
    WORKER_EXIT_TRY_LATER = 75,
    WORKER_EXIT_PERMISSION = 77,
    WORKER_EXIT_CONFIG = 78,
    WORKER_EXIT_BUILD_MISMATCH = 79,
};

struct worker {
    enum proc_role role;
    uint32_t incarnation;
    struct chan *sup;
    struct page_writer *page;
    bool draining;
    uint64_t drain_deadline_ns;
    uint64_t descriptor_limit; /* The soft limit of open files, after worker_open has raised it to the hard limit. */
    size_t config_bytes;
    /* An optional callback that applies reloaded settings. The worker sets it and `ctx` after worker_open. `config` is
     * the configuration struct of this worker's role, and is valid only during the call. The callback returns 0, or
     * changes nothing and returns a negative code with a message of at most TEXT_SIZE bytes in `ret_error`. */
    int (*apply_settings)(void *ctx, const void *config, char *ret_error);
    void *ctx;
};

/* Returns the build ID, which is the same in all executables of one build. */
const char *build_id(void);

/* Reads the configuration into *ret_config, sets up logging, the shared page and the control channel, and sends HELLO.
 * `config_bytes` is the size of this role's configuration struct. Returns 0, or prints the reason and returns an exit
 * code (enum worker_exit). */
int worker_open(struct worker *w, enum proc_role role, void *ret_config, size_t config_bytes, size_t page_body_bytes);
void worker_close(struct worker *w);

/* op-conductor --check starts a worker with this argument and without a control channel. The worker reads its
 * configuration with worker_open_for_check, which returns 0 or an exit code. It then validates the configuration, logs
 * any problem, and exits. */
#define WORKER_CHECK_ARGUMENT "--check"
int worker_open_for_check(enum proc_role role, void *ret_config, size_t config_bytes);

/* Handles the control messages that are the same for all workers. The worker must pass every message from the
 * supervisor to this function first. Returns 1 if the message has been handled (PING, DRAIN, SETTINGS), 0 if the worker
 * must handle it (START, among others), or a negative code to end the channel. */
int worker_handle(struct worker *w, const struct chan_msg *msg);

/* Tells the supervisor that the worker has finished starting. Returns 0 or a negative code. */
int worker_ready(struct worker *w);

#endif
