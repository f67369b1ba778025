#include "shared/loop/chan_poll.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>

static void on_event(uv_poll_t *poll, int status, int events);

/* Polls for writability only while the channel has queued messages. uv_poll_start is called only when the events
 * change, because each call costs system calls. */
static void update_events(struct chan_poll *p)
{
    int wanted = UV_READABLE | ((chan_want(p->chan) & POLLOUT) != 0 ? UV_WRITABLE : 0);
    if (wanted != p->events && uv_poll_start(p->poll, wanted, on_event) == 0)
        p->events = wanted;
}

static void on_event(uv_poll_t *poll, int status, int events)
{
    struct chan_poll *const p = poll->data;
    (void)events;
    if (status < 0)
        p->events = 0; /* After an error, libuv has stopped polling, so update_events must restart it. */
    int rc = chan_step(p->chan, p->on_message, p->ctx);
    if (rc < 0 && rc != OC_ECLOSED)
        LOG_ERROR("The channel to another process failed", LOG_S("peer", p->peer), LOG_E(rc));
    if (rc < 0)
        p->on_end(p->ctx, rc);
    else
        update_events(p);
}

int chan_poll_open(struct chan_poll *p, uv_loop_t *loop, struct chan *chan)
{
    p->poll = calloc(1, sizeof *p->poll);
    if (p->poll == NULL || uv_poll_init(loop, p->poll, chan_fd(chan)) < 0) {
        free(p->poll);
        p->poll = NULL;
        return -ENOMEM;
    }
    p->poll->data = p;
    p->events = 0;
    p->chan = chan;
    update_events(p);
    return 0;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle);
}

void chan_poll_close(struct chan_poll *p)
{
    if (p->chan != NULL)
        uv_close((uv_handle_t *)p->poll, on_closed);
    p->chan = NULL;
    p->poll = NULL;
}

int chan_poll_send(struct chan_poll *p, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    if (p->chan == NULL)
        return OC_ECLOSED;
    int rc = chan_send(p->chan, type, request_id, body, fd);
    update_events(p);
    return rc;
}
