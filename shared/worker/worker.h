/* The common part of all workers. The supervisor starts a worker with the control channel as fd 3 and the configuration
 * as fd 4. The worker calls worker_open, then chan_step(w.sup, …) in its own event loop. On MSG_START it prepares its
 * work and calls worker_ready. */
#ifndef OC_SHARED_WORKER_WORKER_H
#define OC_SHARED_WORKER_WORKER_H

#include "shared/ipc/chan.h"
#include "shared/shm/page.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WORKER_FD_CONTROL 3
#define WORKER_FD_CONFIG 4
#define WORKER_FD_CERTIFICATES 5 /* only consensus, with TLS */

/* Exit codes. The supervisor does not restart a worker after 77 to 79, because that cannot help. */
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
    uint64_t descriptor_limit; /* the soft limit, which worker_open has raised as far as possible */
    size_t config_bytes;
    /* Optional; set both after worker_open. Gets new settings: the struct of this role, valid only during the call.
     * Returns 0, or a negative code with a message of at most TEXT_SIZE bytes, and has then changed nothing. */
    int (*apply_settings)(void *ctx, const void *config, char *ret_error);
    void *ctx;
};

/* All executables of a build have the same id. */
const char *build_id(void);

/* Reads the configuration, sets up logging, the shared page and the channel, and sends HELLO. config_bytes: the size of
 * the struct for this role. Returns 0, or an exit code (enum worker_exit) after it has printed the reason. */
int worker_open(struct worker *w, enum proc_role role, void *ret_config, size_t config_bytes, size_t page_body_bytes);
void worker_close(struct worker *w);

/* For op-conductor --check, which starts a worker with this argument and without a channel. The worker only judges its
 * configuration, logs what it finds, and exits. Returns like worker_open. */
#define WORKER_CHECK_ARGUMENT "--check"
int worker_open_for_check(enum proc_role role, void *ret_config, size_t config_bytes);

/* Must be called first for each message from the supervisor. Returns 1 if it has handled the message (PING, DRAIN,
 * SETTINGS), 0 if the worker must handle it (START, among others), or a negative code to end the channel. */
int worker_handle(struct worker *w, const struct chan_msg *msg);

/* Tells the supervisor that the worker is ready. Returns 0 or a negative code. */
int worker_ready(struct worker *w);

#endif
