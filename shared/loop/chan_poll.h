/* A channel on a libuv loop. */
#ifndef OC_SHARED_LOOP_CHAN_POLL_H
#define OC_SHARED_LOOP_CHAN_POLL_H

#include "shared/ipc/chan.h"

#include <uv.h>

struct chan_poll {
    const char *peer;  /* for the log */
    struct chan *chan; /* NULL: closed */
    chan_handler_fn on_message;
    /* The channel ended. rc: from chan_step (OC_ECLOSED: the peer is gone). Must call chan_poll_close. */
    void (*on_end)(void *ctx, int rc);
    void *ctx;
    uv_poll_t *poll; /* on the heap, because libuv uses it for a while after chan_poll_close */
    int events;
};

/* Borrows the channel. Returns 0, or a negative code and leaves p->chan NULL. */
int chan_poll_open(struct chan_poll *p, uv_loop_t *loop, struct chan *chan);
void chan_poll_close(struct chan_poll *p);

/* Like chan_send. Returns OC_ECLOSED if there is no channel. */
int chan_poll_send(struct chan_poll *p, enum msg_type type, uint64_t request_id, const void *body, int fd);

#endif
