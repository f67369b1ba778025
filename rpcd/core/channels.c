#include "rpcd/core/channels.h"

#include "rpcd/core/rpcd.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/loop/chan_poll.h"
#include "shared/proto/proto.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define CONSENSUS_QUEUE_BYTES ((size_t)1 << 20)

struct channels {
    struct rpcd *app;
    struct chan_poll supervisor, consensus;
    struct msg_peer peer; /* Identifies the latest channel to consensus, and the process at its other end. */
    struct ring *ring;
    struct pending_requests pending;
};

/* ---- sending ---- */

static struct chan_poll *channel_of(struct channels *l, enum proc_role role)
{
    return role == ROLE_SUPERVISOR ? &l->supervisor : &l->consensus;
}

int channels_request(struct channels *l, enum proc_role to, enum msg_type type, const void *body, int fd,
                     uint64_t deadline_ns, pending_answer_fn fn, void *ctx)
{
    return pending_start(&l->pending, channel_of(l, to), type, body, fd, deadline_ns, fn, ctx);
}

void channels_handle_answer(struct channels *l, enum proc_role from, struct chan_msg *msg)
{
    pending_handle_answer(&l->pending, channel_of(l, from), msg);
}

void channels_answer_consensus(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)chan_poll_send(&l->consensus, type, request_id, body, fd);
}

void channels_notify_supervisor(struct channels *l, enum msg_type type, const void *body)
{
    (void)chan_poll_send(&l->supervisor, type, 0, body, -1);
}

/* ---- the channel to consensus ---- */

struct ring *channels_ring(struct channels *l)
{
    return l->ring;
}

bool channels_have_consensus(const struct channels *l)
{
    return l->consensus.chan != NULL;
}

static void report_consensus(struct channels *l, bool is_open)
{
    const struct msg_peer_state state = {.serial = l->peer.serial, .is_open = is_open};
    channels_notify_supervisor(l, MSG_PEER_STATE, &state);
}

void channels_confirm_consensus(struct channels *l)
{
    status_note_consensus_alive(&l->app->status, l->peer.incarnation);
    report_consensus(l, true);
}

void channels_report_if_closed(struct channels *l)
{
    if (!channels_have_consensus(l))
        report_consensus(l, false);
}

void channels_close_consensus(struct channels *l)
{
    struct chan *chan = l->consensus.chan;
    if (chan == NULL)
        return;
    chan_poll_close(&l->consensus);
    chan_close(chan);
    l->app->status.is_consensus_down = true;
    pending_fail(&l->pending, &l->consensus);
    report_consensus(l, false);
}

static void on_consensus_end(void *ctx, int rc)
{
    struct rpcd *app = ctx;
    (void)rc;
    channels_close_consensus(app->channels);
}

int channels_open_consensus(struct channels *l, struct chan_msg *msg)
{
    channels_close_consensus(l);
    memcpy(&l->peer, msg->body, sizeof l->peer);
    if (l->peer.role != ROLE_CONSENSUS)
        return OC_EPROTO;
    struct chan *chan =
        chan_open(msg->fd, ROLE_RPCD, l->app->worker.incarnation, ROLE_CONSENSUS, CONSENSUS_QUEUE_BYTES);
    msg->fd = -1;
    if (chan == NULL || chan_poll_open(&l->consensus, &l->app->loop, chan) < 0) {
        chan_close(chan);
        return -ENOMEM;
    }
    const struct msg_ring ring = {.bytes = RING_DEFAULT_BYTES};
    int rc = chan_poll_send(&l->consensus, MSG_RING, 0, &ring, ring_fd(l->ring));
    if (rc < 0) {
        LOG_WARN("Cannot send the payload ring to consensus", LOG_E(rc));
        channels_close_consensus(l);
    }
    return 0;
}

/* ---- startup ---- */

struct channels *channels_new(struct rpcd *app, const struct channel_handlers *handlers)
{
    struct channels *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->app = app;
    l->supervisor = (struct chan_poll){.peer = "supervisor",
                                       .on_message = handlers->on_supervisor_message,
                                       .on_end = handlers->on_supervisor_end,
                                       .ctx = app};
    l->consensus = (struct chan_poll){
        .peer = "consensus", .on_message = handlers->on_consensus_message, .on_end = on_consensus_end, .ctx = app};
    pending_init(&l->pending, &app->loop);
    l->ring = ring_create(RING_DEFAULT_BYTES);
    return l->ring != NULL && chan_poll_open(&l->supervisor, &app->loop, app->worker.sup) == 0 ? l : NULL;
}
