/* Runs the supervisor's commands on op-node, checks op-node's health, and reports both. main.c, or the conductor
 * simulator, passes the messages on and waits. */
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
    void (*send)(void *ctx, enum msg_type type, uint64_t request_id, const void *body); /* to the supervisor */
    void (*publish)(void *ctx, const struct page_health *page);                         /* on the status page */
};

/* outbound and config must stay valid. Returns NULL if out of memory. */
struct healthd *healthd_new(struct outbound *outbound, const struct config_healthd *config,
                            const struct healthd_output *output);
void healthd_free(struct healthd *d); /* accepts NULL */

/* Handles a message from the supervisor. The caller keeps the fd (-1: none). */
void healthd_handle_message(struct healthd *d, enum msg_type type, uint64_t request_id, const void *body, int fd);

/* Call this when the limits in the config have changed. */
void healthd_note_settings(struct healthd *d);

/* Does what is due. Returns the time by which it must be called again. */
uint64_t healthd_tick(struct healthd *d, uint64_t now_ns);

/* Whether no command is running or queued. */
bool healthd_is_idle(const struct healthd *d);
/* Whether op-node may be sequencing because this process started its sequencer or adopted it. */
bool healthd_may_be_active(const struct healthd *d);

#endif
