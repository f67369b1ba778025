/* Drives a channel (shared/ipc/chan.h) from a libuv event loop. */
#ifndef OC_SHARED_LOOP_CHAN_POLL_H
#define OC_SHARED_LOOP_CHAN_POLL_H

#include "shared/ipc/chan.h"

#include <uv.h>

struct chan_poll {
    const char *peer;  /* The other process's name, for log messages. */
    struct chan *chan; /* NULL while the channel is closed. */
    chan_handler_fn on_message;
    /* This callback runs when the channel has ended, and must call chan_poll_close. `rc` is the error from chan_step,
     * which is OC_ECLOSED if the peer is gone. */
    void (*on_end)(void *ctx, int rc);
    void *ctx;
    uv_poll_t *poll; /* Allocated separately, because libuv still uses the handle for a while after chan_poll_close. */
    int events;
};

/* Starts polling `chan`, which is borrowed. Returns 0, or a negative code and leaves p->chan NULL. */
int chan_poll_open(struct chan_poll *p, uv_loop_t *loop, struct chan *chan);
void chan_poll_close(struct chan_poll *p);

/* Sends a message like chan_send, and polls for writability if the message was queued. Returns OC_ECLOSED if the
 * channel is closed. */
int chan_poll_send(struct chan_poll *p, enum msg_type type, uint64_t request_id, const void *body, int fd);

#endif
