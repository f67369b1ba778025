#include "consensus/wiring/dispatch_messages.h"

#include "consensus/calls/forward_calls.h"
#include "consensus/certificates/load_certificates.h"
#include "consensus/disk/event_file.h"
#include "consensus/halt/refuse_unsafe_orders.h"
#include "consensus/rewind/adopt_head.h"
#include "consensus/rewind/cost_request.h"
#include "consensus/rewind/evidence_query.h"
#include "consensus/wiring/node.h"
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

/* The queue to rpcd must hold the replies to all requests that rpcd may have in flight
 * (rpcd/core/pending_requests.h). */
#define RPCD_QUEUE_BYTES ((size_t)1 << 20)
#define RING_MAX_BYTES ((size_t)256 << 20)

struct channels {
    struct node *node;
    struct chan_poll supervisor, rpcd;
    struct ring_view ring;
    struct event_file *events_file;  /* NULL until MSG_EVENT_RING has arrived. */
    struct event_file *history_file; /* NULL until MSG_HISTORY_RING has arrived. */
    struct event_file *copies_file;  /* NULL until MSG_COPIES_RING has arrived. */
    bool ring_open;
    bool has_dropped_update; /* A message to the supervisor was dropped because the queue was full. */
};

/* ---- rpcd ---- */

static void close_rpcd(struct channels *channels)
{
    struct chan *chan = channels->rpcd.chan;
    if (chan == NULL)
        return;
    chan_poll_close(&channels->rpcd);
    chan_close(chan);
    if (channels->ring_open)
        ring_view_close(&channels->ring);
    channels->ring_open = false;
    commit_drop_callers(&channels->node->core, &channels->node->commits);
    adopt_head_drop_caller(&channels->node->core, &channels->node->rewind);
    orders_drop_callers(&channels->node->core, &channels->node->halts);
    member_changes_drop_callers(&channels->node->member_changes);
    export_drop_callers(&channels->node->exports);
    calls_drop_all(&channels->node->calls);
    shadow_on_rpcd_gone(&channels->node->core, &channels->node->shadow);
}

static int open_ring(struct channels *channels, struct chan_msg *msg)
{
    if (channels->ring_open)
        return OC_EPROTO;
    int rc = ring_view_open(&channels->ring, msg->fd, RING_MAX_BYTES);
    channels->ring_open = rc == 0;
    return rc == 0 ? chan_poll_send(&channels->rpcd, MSG_RING_OPEN, 0, &(struct msg_empty){0}, -1) : rc;
}

static void accept_lost_tail(struct node *n, const struct chan_msg *msg)
{
    const struct driver_view view = core_view(&n->core);
    struct msg_cost_result estimate;
    cost_find(&n->core, &n->rewind, &(struct msg_cost){.operation = DISCARD_LOG_TAIL}, &estimate);
    if (estimate.rc != 0) {
        core_reply(&n->core, msg->request_id, estimate.rc, estimate.cost.text);
        return;
    }
    /* The operator's acceptance of the lost log tail is stored before Raft acts on it. Otherwise, after a restart, this
     * server would wait for the lost entries again. */
    int rc = storage_accept_lost_tail(n->core.storage);
    if (rc == 0) {
        LOG_ALWAYS(LOG_WARN, "An operator accepted the loss of the Raft log tail", LOG_U("last_index", view.last_index),
                   LOG_U("lost_index", view.lost_index), LOG_S("cost", estimate.cost.text));
        rc = driver_accept_lost_tail(n->core.driver);
        core_mark_dirty(&n->core);
    }
    core_reply(&n->core, msg->request_id, rc, NULL);
}

static void change_member(struct node *n, const struct chan_msg *msg)
{
    char loss[TEXT_SIZE];
    const struct msg_member_op *op = msg->body;
    if (orders_find_removal_loss(&n->core, &n->halts, op, loss) && op->is_forced == 0)
        core_reply(&n->core, msg->request_id, OC_ECONFLICT, loss);
    else
        member_changes_request(&n->core, &n->member_changes, msg);
}

static int on_rpcd_message(void *ctx, struct chan_msg *msg)
{
    struct channels *channels = ctx;
    struct node *n = channels->node;
    switch (msg->type) {
    case MSG_RING:
        return open_ring(channels, msg);
    case MSG_COMMIT:
        commit_request(&n->core, &n->commits, msg, channels->ring_open ? &channels->ring : NULL);
        return 0;
    case MSG_MEMBER_OP:
        change_member(n, msg);
        return 0;
    case MSG_ADOPT_HEAD:
        if (shadow_find_state(&n->core, &n->shadow, NULL).mode == SHADOW_OFF)
            adopt_head_request(&n->core, &n->rewind, msg);
        else
            core_reply(&n->core, msg->request_id, OC_ECONFLICT,
                       "the Go op-conductor is in charge, so this cluster has no head");
        return 0;
    case MSG_ORDER:
        orders_request(&n->core, &n->halts, msg);
        return 0;
    case MSG_SHADOW_REPORT:
        shadow_on_report(&n->core, &n->shadow, msg->body);
        return 0;
    case MSG_ACCEPT_LOSS:
        accept_lost_tail(n, msg);
        return 0;
    case MSG_COST:
        cost_request(&n->core, &n->rewind, msg);
        return 0;
    case MSG_PAYLOAD_GET:
        export_get_payload(&n->core, &n->exports, msg);
        return 0;
    case MSG_CALL:
        return forward_calls_request(&n->core, &n->calls, msg);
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

static int open_rpcd(struct channels *channels, struct chan_msg *msg)
{
    struct msg_peer peer;
    memcpy(&peer, msg->body, sizeof peer);
    if (peer.role != ROLE_RPCD)
        return OC_EPROTO;
    close_rpcd(channels);
    struct chan *chan =
        chan_open(msg->fd, ROLE_CONSENSUS, channels->node->worker.incarnation, ROLE_RPCD, RPCD_QUEUE_BYTES);
    msg->fd = -1;
    if (chan == NULL || chan_poll_open(&channels->rpcd, &channels->node->loop, chan) < 0) {
        chan_close(chan);
        return OC_EFULL;
    }
    return 0;
}

/* ---- supervisor ---- */

static int store_resumed(struct node *n)
{
    int rc = storage_identity(n->core.storage)->fresh_bootstrap ? storage_note_resumed(n->core.storage) : 0;
    if (rc != 0)
        LOG_ERROR("Cannot store that the conductor was resumed", LOG_S("dir", n->core.config.storage_dir), LOG_E(rc));
    core_mark_dirty(&n->core);
    return 0;
}

/* Starts saving a ring of the supervisor's events to its file, which lies beside the storage directory. The file needs
 * no lock of its own, because the lock on that directory already excludes other conductors. */
static void start_event_file(const struct node *n, int fd, const char *suffix, struct event_file **file)
{
    char path[sizeof n->core.config.storage_dir + sizeof HISTORY_FILE_SUFFIX];
    if (!n->is_started || n->core.is_exiting || *file != NULL)
        return;
    snprintf(path, sizeof path, "%s%s", n->core.config.storage_dir, suffix);
    *file = event_file_start(fd, path);
    if (*file == NULL)
        LOG_WARN("Events are kept in memory only", LOG_S("file", path), LOG_E(-errno));
}

/* Sends two state updates to the supervisor again, after a full queue has dropped a message: the leadership state, and
 * the query that tells healthd which evidence to collect. Both are normally sent only when they change. */
static void resend_updates(struct channels *channels)
{
    struct node *n = channels->node;
    channels->has_dropped_update = false;
    publish_forget_leadership(n);
    evidence_query_forget(&n->rewind);
    core_mark_dirty(&n->core);
}

static int on_supervisor_message(void *ctx, struct chan_msg *msg)
{
    struct channels *channels = ctx;
    struct node *n = channels->node;
    if (channels->has_dropped_update)
        resend_updates(channels);
    int rc = worker_handle(&n->worker, msg);
    if (rc != 0) {
        if (n->worker.draining)
            core_exit(&n->core, WORKER_EXIT_OK);
        return rc < 0 ? rc : 0;
    }
    switch (msg->type) {
    case MSG_START:
        node_start(n);
        return 0;
    case MSG_PEER_UP:
        return open_rpcd(channels, msg);
    case MSG_PEER_DOWN:
        close_rpcd(channels);
        return 0;
    case MSG_EVENT_RING:
        start_event_file(channels->node, msg->fd, EVENT_FILE_SUFFIX, &channels->events_file);
        return 0;
    case MSG_HISTORY_RING:
        start_event_file(channels->node, msg->fd, HISTORY_FILE_SUFFIX, &channels->history_file);
        return 0;
    case MSG_COPIES_RING:
        start_event_file(channels->node, msg->fd, COPIES_FILE_SUFFIX, &channels->copies_file);
        return 0;
    case MSG_PAGE: /* Consensus does not read the shared pages of other processes. */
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
    case MSG_STATUS_REPORT:
        node_on_status_report(n, msg->body);
        return 0;
    case MSG_RESUMED:
        return store_resumed(n);
    case MSG_CERTIFICATES:
        return certificates_load_new(&n->core, &n->certificates, &n->loop, msg);
    default:
        return OC_EPROTO;
    }
}

/* The worker exits when its channel to the supervisor closes. Queued log writes still reach the disk first. */
static void on_supervisor_end(void *ctx, int rc)
{
    struct channels *channels = ctx;
    core_exit(&channels->node->core, rc == OC_ECLOSED ? WORKER_EXIT_OK : WORKER_EXIT_INTERNAL);
}

/* ---- opening, closing and sending ---- */

struct channels *channels_new(struct node *n)
{
    struct channels *channels = calloc(1, sizeof *channels);
    if (channels == NULL)
        return NULL;
    channels->node = n;
    channels->supervisor = (struct chan_poll){
        .peer = "supervisor", .on_message = on_supervisor_message, .on_end = on_supervisor_end, .ctx = channels};
    channels->rpcd =
        (struct chan_poll){.peer = "rpcd", .on_message = on_rpcd_message, .on_end = on_rpcd_end, .ctx = channels};
    if (chan_poll_open(&channels->supervisor, &n->loop, n->worker.sup) < 0) {
        free(channels);
        return NULL;
    }
    return channels;
}

void channels_free(struct channels *channels)
{
    if (channels == NULL)
        return;
    close_rpcd(channels);
    chan_poll_close(&channels->supervisor);
    event_file_stop(channels->history_file);
    event_file_stop(channels->copies_file);
    event_file_stop(channels->events_file);
    free(channels);
}

void channels_send_supervisor(struct channels *channels, enum msg_type type, uint64_t request_id, const void *body,
                              int fd)
{
    if (chan_poll_send(&channels->supervisor, type, request_id, body, fd) == OC_EFULL)
        channels->has_dropped_update = true;
}

bool channels_have_rpcd(const struct channels *channels)
{
    return channels->rpcd.chan != NULL;
}

void channels_send_rpcd(struct channels *channels, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)chan_poll_send(&channels->rpcd, type, request_id, body, fd);
}
