/* Queues frames on one connection, up to a size limit. Small frames are copied, entries are sent without a copy, and
 * snapshots are sent in chunks. */
#include "consensus/peers/peers_internal.h"

#include "shared/base/log.h"

#include <stdlib.h>
#include <string.h>

#define LOG_QUEUE_MAX_BYTES ((size_t)64 << 20)
/* A retained payload is sent only while the log connection's queue is at most this long, which leaves room for
 * entries. */
#define BLOCK_QUEUE_MAX_BYTES ((size_t)8 << 20)
#define CONTROL_QUEUE_MAX_BYTES ((size_t)1 << 20)
/* The send queue limit of a control connection that the peer has dialed. It is small, because such a peer may never
 * read what this server sends. */
#define ANSWER_QUEUE_MAX_BYTES ((size_t)64 << 10)

/* The maximum number of snapshot chunks in flight. Sending more in one iteration of the event loop would delay
 * commits. */
#define SNAPSHOT_AHEAD_CHUNKS 4

void conn_send_small(struct conn *c, const struct frame_out *out)
{
    uint8_t bytes[FRAME_HEADER_BYTES + FRAME_SMALL_MAX_BYTES];
    size_t max_bytes = c->dialed ? CONTROL_QUEUE_MAX_BYTES : ANSWER_QUEUE_MAX_BYTES;
    if (c->is_closed || (c->purpose == PURPOSE_CONTROL && conn_queued_bytes(c) > max_bytes))
        return;
    memcpy(bytes, out->header, FRAME_HEADER_BYTES);
    if (out->payload_len)
        memcpy(bytes + FRAME_HEADER_BYTES, out->payload, out->payload_len);
    conn_write(c, bytes, FRAME_HEADER_BYTES + out->payload_len, NULL, 0, NULL, NULL);
}

/* Holds the reference to an entry or snapshot while its bytes are being written. */
struct in_flight {
    struct conn *conn;
    struct entry *entry;
    struct snapshot *snapshot;
};

static void write_queued(struct conn *c);

static void on_sent(void *arg)
{
    struct in_flight w = *(struct in_flight *)arg;
    free(arg);
    entry_unref(w.entry);
    snapshot_unref(w.snapshot);
    if (w.snapshot != NULL)
        w.conn->chunks_in_flight--;
    if (!w.conn->is_closed && !w.conn->is_pumping)
        write_queued(w.conn);
}

/* Sends a frame whose payload belongs to the entry `e` or the snapshot `s`, and takes ownership of that reference. */
static void send_payload(struct conn *c, const struct frame_out *out, struct entry *e, struct snapshot *s)
{
    struct in_flight *w = malloc(sizeof *w);
    if (w == NULL) {
        entry_unref(e);
        snapshot_unref(s);
        return;
    }
    *w = (struct in_flight){c, e, s};
    if (s != NULL)
        c->chunks_in_flight++;
    conn_write(c, out->header, FRAME_HEADER_BYTES, out->payload, out->payload_len, on_sent, w);
}

static void send_entry(struct conn *c, const struct wire_msg *msg)
{
    struct frame_out out = {.payload_len = 0};
    struct entry *e = msg->append.entry;
    size_t queued = conn_queued_bytes(c);
    if (queued > 0 && queued + entry_len(e) > LOG_QUEUE_MAX_BYTES)
        return;
    if (frame_put_msg(&out, msg) == 0)
        send_payload(c, &out, entry_ref(e), NULL);
}

void conn_send_block(struct conn *c, uint64_t number, struct entry *e)
{
    struct frame_out out = {.payload_len = 0};
    if (c->snapshot != NULL || conn_queued_bytes(c) > BLOCK_QUEUE_MAX_BYTES)
        return;
    frame_put_block(&out, number, e);
    if (e != NULL)
        send_payload(c, &out, entry_ref(e), NULL);
    else
        conn_send_small(c, &out);
}

bool peers_serves_runs(const struct peers *p, uint64_t id)
{
    const struct peer *peer = peers_find(p, id);
    return peer != NULL && peer->control.established != NULL &&
           (peer->control.established->hello.features & FEATURE_RUNS) != 0;
}

void peers_request_run(struct peers *p, uint64_t id, const struct run_request *request)
{
    struct frame_out out = {.payload_len = 0};
    frame_put_run_request(&out, request);
    if (peers_serves_runs(p, id))
        conn_send_small(peers_find(p, id)->control.established, &out);
}

/* Queues the next chunks of the snapshot. on_sent calls this function again whenever a write completes. */
static void write_queued(struct conn *c)
{
    struct frame_out out = {.payload_len = 0};
    c->is_pumping = true;
    while (c->snapshot != NULL && c->chunks_in_flight < SNAPSHOT_AHEAD_CHUNKS) {
        if (c->snapshot_at.part == c->snapshot->part_count) {
            conn_forget_snapshot(c);
            break;
        }
        frame_put_chunk(&out, c->snapshot, &c->snapshot_at);
        send_payload(c, &out, NULL, snapshot_ref(c->snapshot));
    }
    c->is_pumping = false;
}

void conn_forget_snapshot(struct conn *c)
{
    snapshot_unref(c->snapshot);
    c->snapshot = NULL;
}

static void send_snapshot(struct conn *c, const struct wire_msg *msg)
{
    struct frame_out out = {.payload_len = 0};
    if (frame_put_msg(&out, msg) != 0) {
        LOG_ERROR("The snapshot is too large to send", LOG_U("bytes", msg->install.snapshot->data_len));
        return;
    }
    LOG_INFO("Sending a snapshot", LOG_S("peer", c->hello.name), LOG_U("index", msg->install.snapshot->index),
             LOG_U("bytes", msg->install.snapshot->data_len));
    conn_send_small(c, &out);
    c->snapshot = snapshot_ref(msg->install.snapshot);
    c->snapshot_at = (struct frame_cursor){.part = 0};
    write_queued(c);
}

bool conn_is_log_msg(const struct wire_msg *msg)
{
    return msg->kind == WIRE_INSTALL_SNAPSHOT || (msg->kind == WIRE_APPEND && msg->append.entry != NULL);
}

void conn_send_msg(struct conn *c, const struct wire_msg *msg)
{
    struct frame_out out = {.payload_len = 0};
    if (!conn_is_log_msg(msg)) {
        if (frame_put_msg(&out, msg) == 0)
            conn_send_small(c, &out);
        return;
    }
    /* While a snapshot is being sent, entries and further snapshots are dropped. Raft resends whatever the peer still
     * lacks afterwards. */
    if (c->snapshot != NULL)
        return;
    c->queued_term = msg->term;
    if (msg->kind == WIRE_APPEND)
        send_entry(c, msg);
    else
        send_snapshot(c, msg);
}

/* The receiver rejects every message of a past term. Suppose that a member on a narrow link is many blocks behind, and
 * that leadership moves away and back. Without this function, each term would queue those blocks again, behind the
 * useless copies of the term before. A frame may be partly written, so only a new connection gets rid of the queue. */
void peers_drop_outdated(struct peers *p, uint64_t term)
{
    for (struct peer *peer = p->list; peer != NULL; peer = peer->next) {
        struct conn *log = peer->log.established;
        if (log == NULL || log->queued_term == 0 || log->queued_term >= term)
            continue;
        log->queued_term = 0;
        if (conn_queued_bytes(log) > 0)
            dialer_renew(&peer->log, false);
    }
}
