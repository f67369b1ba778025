#include "consensus/dispatch_messages.h"

#include "consensus/disk/event_file.h"
#include "consensus/forward_calls.h"
#include "consensus/load_certificates.h"
#include "consensus/node.h"
#include "consensus/rewind/adopt_head.h"
#include "consensus/rewind/cost_request.h"
#include "consensus/rewind/evidence_query.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/events/event_record.h"
#include "shared/events/event_ring.h"
#include "shared/ipc/ring.h"
#include "shared/loop/chan_poll.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Holds the answers to all requests that rpcd may have under way (rpcd/core/pending_requests.h). */
#define RPCD_QUEUE_BYTES ((size_t)1 << 20)
#define RING_MAX_BYTES ((size_t)256 << 20)

struct channels {
    struct node *node;
    struct chan_poll supervisor, rpcd;
    struct ring_view ring;
    struct event_file *events_file; /* NULL: EVENT_RING has not arrived yet */
    bool ring_open;
    bool supervisor_missed_news; /* its queue was full */
};

/* ---- rpcd ---- */

static void close_rpcd(struct channels *l)
{
    struct chan *chan = l->rpcd.chan;
    if (chan == NULL)
        return;
    chan_poll_close(&l->rpcd);
    chan_close(chan);
    if (l->ring_open)
        ring_view_close(&l->ring);
    l->ring_open = false;
    commit_drop_callers(&l->node->core, &l->node->commits);
    adopt_head_drop_caller(&l->node->core, &l->node->rewind);
    orders_drop_callers(&l->node->core, &l->node->halts);
    member_changes_drop_callers(&l->node->member_changes);
    export_drop_callers(&l->node->exports);
    calls_drop_all(&l->node->calls);
}

static int open_ring(struct channels *l, struct chan_msg *msg)
{
    if (l->ring_open)
        return OC_EPROTO;
    int rc = ring_view_open(&l->ring, msg->fd, RING_MAX_BYTES);
    l->ring_open = rc == 0;
    return rc == 0 ? chan_poll_send(&l->rpcd, MSG_RING_OPEN, 0, &(struct msg_empty){0}, -1) : rc;
}

static void accept_loss(struct node *n, const struct chan_msg *msg)
{
    const struct driver_view view = core_view(&n->core);
    struct msg_cost_result priced;
    cost_find(&n->core, &n->rewind, &(struct msg_cost){.operation = DISCARD_LOG_TAIL}, &priced);
    if (priced.rc != 0) {
        core_reply(&n->core, msg->request_id, priced.rc, priced.cost.text);
        return;
    }
    int rc = storage_accept_lost_tail(n->core.storage); /* before the driver, or the next start would wait again */
    if (rc == 0) {
        LOG_WARN("An operator accepted the loss of the Raft log tail", LOG_U("last_index", view.last_index),
                 LOG_U("lost_index", view.lost_index), LOG_S("cost", priced.cost.text));
        rc = driver_accept_lost_tail(n->core.driver);
        core_mark_dirty(&n->core);
    }
    core_reply(&n->core, msg->request_id, rc, NULL);
}

static void log_member_cost(const struct node *n, const struct msg_member_op *op)
{
    struct msg_cost req = {.operation = DISCARD_MEMBER};
    struct msg_cost_result priced;
    if ((op->verb != MEMBER_REMOVE && op->verb != MEMBER_DEMOTE) || core_check_leader(&n->core) != 0)
        return;
    memcpy(req.member, op->id, sizeof req.member - 1);
    cost_find(&n->core, &n->rewind, &req, &priced);
    if (priced.rc == 0)
        LOG_INFO("An operator asks to remove or demote a member", LOG_S("server", req.member),
                 LOG_S("cost", priced.cost.text));
}

static int on_rpcd_message(void *ctx, struct chan_msg *msg)
{
    struct channels *l = ctx;
    struct node *n = l->node;
    switch (msg->type) {
    case MSG_RING:
        return open_ring(l, msg);
    case MSG_COMMIT:
        commit_request(&n->core, &n->commits, msg, l->ring_open ? &l->ring : NULL);
        return 0;
    case MSG_MEMBER_OP:
        log_member_cost(n, msg->body);
        member_changes_request(&n->core, &n->member_changes, msg);
        return 0;
    case MSG_ADOPT_HEAD:
        adopt_head_request(&n->core, &n->rewind, msg);
        return 0;
    case MSG_ORDER:
        orders_request(&n->core, &n->halts, msg);
        return 0;
    case MSG_ACCEPT_LOSS:
        accept_loss(n, msg);
        return 0;
    case MSG_COST:
        cost_request(&n->core, &n->rewind, msg);
        return 0;
    case MSG_PAYLOAD_GET:
        export_get_payload(&n->core, &n->exports, msg);
        return 0;
    case MSG_CALL:
        return forward_calls_request(n, msg);
    case MSG_SERVE_RESULT:
        calls_answer(&n->calls, msg->request_id, msg->fd);
        msg->fd = -1;
        return 0;
    default:
        return OC_EPROTO;
    }
}

static void on_rpcd_end(void *ctx, int rc)
{
    (void)rc;
    close_rpcd(ctx);
}

static int open_rpcd(struct channels *l, struct chan_msg *msg)
{
    struct msg_peer peer;
    memcpy(&peer, msg->body, sizeof peer);
    if (peer.role != ROLE_RPCD)
        return OC_EPROTO;
    close_rpcd(l);
    struct chan *chan = chan_open(msg->fd, ROLE_CONSENSUS, l->node->worker.incarnation, ROLE_RPCD, RPCD_QUEUE_BYTES);
    msg->fd = -1;
    if (chan == NULL || chan_poll_open(&l->rpcd, &l->node->loop, chan) < 0) {
        chan_close(chan);
        return OC_EFULL;
    }
    return 0;
}

/* ---- supervisor ---- */

static int release_hold(struct node *n)
{
    int rc = storage_identity(n->core.storage)->fresh_bootstrap ? storage_note_resumed(n->core.storage) : 0;
    if (rc != 0)
        LOG_ERROR("Cannot store that the conductor was resumed", LOG_S("dir", n->core.config.storage_dir), LOG_E(rc));
    core_mark_dirty(&n->core);
    return 0;
}

/* The event file lies beside the storage directory. That directory's lock keeps other processes away from it. */
static void take_event_ring(struct channels *l, int fd)
{
    struct node *n = l->node;
    char path[sizeof n->core.config.storage_dir + sizeof EVENT_FILE_SUFFIX];
    if (!n->is_started || n->is_exiting || l->events_file != NULL)
        return;
    snprintf(path, sizeof path, "%s%s", n->core.config.storage_dir, EVENT_FILE_SUFFIX);
    l->events_file = event_file_start(fd, path);
    if (l->events_file == NULL)
        LOG_WARN("Events are kept in memory only", LOG_S("file", path), LOG_E(-errno));
}

/* Leadership and the question for healthd are sent only when they change, so a dropped message would stay missing. */
static void repeat_news(struct channels *l)
{
    struct node *n = l->node;
    l->supervisor_missed_news = false;
    publish_forget_leadership(n);
    evidence_query_forget(&n->rewind);
    core_mark_dirty(&n->core);
}

static int on_supervisor_message(void *ctx, struct chan_msg *msg)
{
    struct channels *l = ctx;
    struct node *n = l->node;
    if (l->supervisor_missed_news)
        repeat_news(l);
    int rc = worker_handle(&n->worker, msg);
    if (rc != 0) {
        if (n->worker.draining)
            node_exit(n, WORKER_EXIT_OK);
        return rc < 0 ? rc : 0;
    }
    switch (msg->type) {
    case MSG_START:
        node_start(n);
        return 0;
    case MSG_PEER_UP:
        return open_rpcd(l, msg);
    case MSG_PEER_DOWN:
        close_rpcd(l);
        return 0;
    case MSG_EVENT_RING:
        take_event_ring(l, msg->fd);
        return 0;
    case MSG_PAGE: /* consensus reads no pages */
        return 0;
    case MSG_TRANSFER:
        transfer_request(&n->core, &n->transfer, msg);
        return 0;
    case MSG_LAST_BLOCK:
        last_block_request(&n->core, &n->last_blocks, msg->body);
        return 0;
    case MSG_EXPORT:
        export_request(&n->core, &n->exports, msg);
        return 0;
    case MSG_PERMIT:
        commit_set_permit(&n->commits, msg->body);
        return 0;
    case MSG_SELF_RECORD:
        node_on_status_report(n, msg->body);
        return 0;
    case MSG_RELEASE_HOLD:
        return release_hold(n);
    case MSG_CERTIFICATES:
        return certificates_load_new(n, msg);
    default:
        return OC_EPROTO;
    }
}

/* The other settings of this worker need a restart. */
static int take_settings(void *ctx, const void *config, char *ret_error)
{
    struct node *n = ctx;
    *ret_error = '\0';
    core_apply_settings(&n->core, config);
    return 0;
}

/* If the supervisor has ended, this worker ends too. It still writes the log to disk. */
static void on_supervisor_end(void *ctx, int rc)
{
    struct channels *l = ctx;
    node_exit(l->node, rc == OC_ECLOSED ? WORKER_EXIT_OK : WORKER_EXIT_INTERNAL);
}

/* ---- both ---- */

struct channels *channels_new(struct node *n)
{
    struct channels *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->node = n;
    l->supervisor = (struct chan_poll){
        .peer = "supervisor", .on_message = on_supervisor_message, .on_end = on_supervisor_end, .ctx = l};
    l->rpcd = (struct chan_poll){.peer = "rpcd", .on_message = on_rpcd_message, .on_end = on_rpcd_end, .ctx = l};
    n->worker.apply_settings = take_settings;
    n->worker.ctx = n;
    if (chan_poll_open(&l->supervisor, &n->loop, n->worker.sup) < 0) {
        free(l);
        return NULL;
    }
    return l;
}

void channels_free(struct channels *l)
{
    if (l == NULL)
        return;
    close_rpcd(l);
    chan_poll_close(&l->supervisor);
    event_file_stop(l->events_file);
    free(l);
}

void channels_send_supervisor(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    if (chan_poll_send(&l->supervisor, type, request_id, body, fd) == OC_EFULL)
        l->supervisor_missed_news = true;
}

bool channels_have_rpcd(const struct channels *l)
{
    return l->rpcd.chan != NULL;
}

void channels_send_rpcd(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)chan_poll_send(&l->rpcd, type, request_id, body, fd);
}
