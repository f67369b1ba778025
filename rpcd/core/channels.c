#include "rpcd/core/channels.h"

#include "rpcd/core/rpcd.h"
#include "rpcd/http_servers.h"
#include "rpcd/methods/commit_calls.h"
#include "rpcd/methods/serve_forwarded_call.h"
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
    struct msg_peer peer; /* of the newest channel to consensus */
    struct ring *ring;
    struct pending_requests pending;
};

int channels_request(struct channels *l, enum proc_role to, enum msg_type type, const void *body, int fd,
                     uint64_t deadline_ns, pending_answer_fn fn, void *ctx)
{
    struct chan_poll *chan = to == ROLE_SUPERVISOR ? &l->supervisor : &l->consensus;
    return pending_start(&l->pending, chan, type, body, fd, deadline_ns, fn, ctx);
}

void channels_notify_supervisor(struct channels *l, enum msg_type type, const void *body)
{
    (void)chan_poll_send(&l->supervisor, type, 0, body, -1);
}

/* ---- consensus ---- */

struct ring *channels_ring(struct channels *l)
{
    return l->ring;
}

bool channels_have_consensus(const struct channels *l)
{
    return l->consensus.chan != NULL;
}

void channels_answer_consensus(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)chan_poll_send(&l->consensus, type, request_id, body, fd);
}

static void report_consensus(struct channels *l, bool is_open)
{
    const struct msg_peer_state state = {.serial = l->peer.serial, .is_open = is_open};
    channels_notify_supervisor(l, MSG_PEER_STATE, &state);
}

static void close_consensus(struct channels *l)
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

static int on_consensus_message(void *ctx, struct chan_msg *msg)
{
    struct channels *l = ctx;
    switch (msg->type) {
    case MSG_SERVE:
        return serve_forwarded_call(l->app, msg);
    case MSG_RING_OPEN:
        status_note_consensus_alive(&l->app->status, l->peer.incarnation);
        report_consensus(l, true);
        commits_wake(l->app->commits);
        return 0;
    default:
        pending_handle_answer(&l->pending, &l->consensus, msg);
        return 0;
    }
}

static void on_consensus_end(void *ctx, int rc)
{
    (void)rc;
    close_consensus(ctx);
}

static int open_consensus(struct channels *l, struct chan_msg *msg)
{
    close_consensus(l);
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
        close_consensus(l);
    }
    return 0;
}

/* ---- supervisor ---- */

/* A faulty worker can spoil its own page. That must not end rpcd. */
static void map_page(struct channels *l, struct chan_msg *msg)
{
    struct msg_page page;
    memcpy(&page, msg->body, sizeof page);
    int rc = status_set_page(&l->app->status, &page, msg->fd);
    if (rc < 0)
        LOG_ERROR("Cannot map a shared page", LOG_S("owner", proc_role_name((enum proc_role)page.owner_role)),
                  LOG_E(rc));
}

static int handle_peer_down(struct channels *l, const struct chan_msg *msg)
{
    struct msg_peer peer;
    memcpy(&peer, msg->body, sizeof peer);
    if (peer.role == ROLE_CONSENSUS) {
        close_consensus(l);
        l->app->status.is_consensus_down = true; /* even if there was no channel */
    }
    return 0;
}

static int on_supervisor_message(void *ctx, struct chan_msg *msg)
{
    struct channels *l = ctx;
    struct rpcd *app = l->app;
    bool was_draining = app->worker.draining;
    int rc = worker_handle(&app->worker, msg);
    if (msg->type == MSG_PING && !channels_have_consensus(l)) /* the first report may have met a full queue */
        report_consensus(l, false);
    if (rc != 0) {
        if (app->worker.draining && !was_draining)
            http_servers_drain(app);
        return rc < 0 ? rc : 0;
    }
    switch (msg->type) {
    case MSG_START:
        return worker_ready(&app->worker);
    case MSG_PEER_UP:
        return open_consensus(l, msg);
    case MSG_PEER_DOWN:
        return handle_peer_down(l, msg);
    case MSG_PAGE:
        map_page(l, msg);
        return 0;
    case MSG_EVENT_RING:
        return status_set_events(&app->status, msg->fd);
    case MSG_LISTENER:
        return http_servers_add_listener(app, msg);
    case MSG_ADMIN_RESULT:
    case MSG_ASK_SETTINGS_RESULT:
    case MSG_NODE_LOG_RESULT:
        pending_handle_answer(&l->pending, &l->supervisor, msg);
        return 0;
    default:
        return OC_EPROTO;
    }
}

/* Without the supervisor rpcd could only give stale answers, so it exits. */
static void on_supervisor_end(void *ctx, int rc)
{
    struct channels *l = ctx;
    http_servers_exit(l->app, rc == OC_ECLOSED ? WORKER_EXIT_OK : WORKER_EXIT_INTERNAL);
}

struct channels *channels_new(struct rpcd *app)
{
    struct channels *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->app = app;
    l->supervisor = (struct chan_poll){
        .peer = "supervisor", .on_message = on_supervisor_message, .on_end = on_supervisor_end, .ctx = l};
    l->consensus = (struct chan_poll){
        .peer = "consensus", .on_message = on_consensus_message, .on_end = on_consensus_end, .ctx = l};
    pending_init(&l->pending, &app->loop);
    l->ring = ring_create(RING_DEFAULT_BYTES);
    return l->ring != NULL && chan_poll_open(&l->supervisor, &app->loop, app->worker.sup) == 0 ? l : NULL;
}
