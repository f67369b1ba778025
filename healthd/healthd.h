/* The logic of healthd, which runs the supervisor's commands on op-node, checks op-node's health, and reports the
 * results of both. The event loop is in main.c, so that the conductor simulator can replace it. */
#ifndef OC_HEALTHD_HEALTHD_H
#define OC_HEALTHD_HEALTHD_H

#include "shared/outbound/outbound.h"

#include "shared/config/worker_config.h"
#include "shared/proto/proto.h"
#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

struct healthd;

struct healthd_output {
    void *ctx;
    /* Sends a message to the supervisor. */
    void (*send)(void *ctx, enum msg_type type, uint64_t request_id, const void *body);
    void (*publish)(void *ctx, const struct page_health *page); /* Updates healthd's shared memory page. */
};

/* Creates healthd's state. `outbound` and `config` must outlive it. Returns NULL if out of memory. */
struct healthd *healthd_new(struct outbound *outbound, const struct config_healthd *config,
                            const struct healthd_output *output);
void healthd_free(struct healthd *d); /* Accepts NULL. */

/* Handles a message from the supervisor. `fd` is the attached file descriptor, or -1. The caller still owns `fd`. */
void healthd_handle_message(struct healthd *d, enum msg_type type, uint64_t request_id, const void *body, int fd);

/* Applies new health thresholds, and requests a full health check. Call this after the thresholds in the configuration
 * have been reloaded. */
void healthd_note_settings(struct healthd *d);

/* Starts the commands and checks that are due. Returns the monotonic time by which healthd_tick must be called
 * again. */
uint64_t healthd_tick(struct healthd *d, uint64_t now_ns);

/* Returns true if no command is running or queued. */
bool healthd_is_idle(const struct healthd *d);
/* Returns true if op-node may be sequencing, because this process has started the sequencer or has taken charge of one
 * that was already running (NODE_CMD_ACCEPT_RUNNING). */
bool healthd_may_be_active(const struct healthd *d);

#endif
