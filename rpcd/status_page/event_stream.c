#include "rpcd/status_page/event_stream.h"

#include "rpcd/status/events_json.h"
#include "rpcd/status_page/status_page.h"
#include "rpcd/status_reader/conductor_status.h"
#include "shared/base/clock.h"
#include "shared/base/crc32c.h"

#include <stdlib.h>
#include <string.h>

#define POLL_PERIOD_MS 100
#define HEADS_PERIOD_MS 250
#define HEARTBEAT_PERIOD_MS 1000
/* The maximum number of history events that are sent to viewers per POLL_PERIOD_MS. Any others follow in the next
 * period. */
#define NEW_EVENTS_MAX 100
/* A viewer of the event stream is disconnected if more than this many bytes are queued for it. The limit is larger than
 * the initial data that a new viewer receives. */
#define QUEUE_MAX_BYTES ((size_t)512 << 10)

void event_stream_init(struct event_stream *s, uv_loop_t *loop, const struct status *status)
{
    *s = (struct event_stream){.status = status};
    uv_timer_init(loop, &s->timer);
    s->timer.data = s;
}

/* Computes two checksums of the status, with which changes are detected: one over the members' roles and health, and
 * one over their heads. Ages are left out, because they change all the time. */
static void compute_checksums(const struct status *status, uint32_t *ret_roles, uint32_t *ret_heads)
{
    struct page_consensus c;
    struct page_supervisor own;
    (void)status_read_consensus(status, &c);
    (void)status_read_supervisor(status, &own);
    const uint64_t roles[] = {c.state,    c.leader_ready, c.transferring, c.term,      c.membership_version,
                              own.paused, own.stopped,    own.overridden, own.healthy, own.wait_reason,
                              c.halt.kind};
    *ret_roles = crc32c(crc32c(0, roles, sizeof roles), c.leader_id, strlen(c.leader_id));
    for (unsigned i = 0; i < CHILD_COUNT; i++)
        *ret_roles = crc32c(*ret_roles, &own.children[i], offsetof(struct page_child, resident_bytes));
    *ret_heads = crc32c(0, &c.head, sizeof c.head);
    for (uint64_t i = 0; i < c.server_count; i++) {
        const struct page_server *m = &c.servers[i];
        const uint64_t state[] = {member_counts_as_reachable(m->is_connected != 0, m->contact_age_ms),
                                  m->report_age_ms <= LIMIT_UNREACHABLE_MS, m->report.reason, m->is_drained};
        *ret_roles = crc32c(*ret_roles, state, sizeof state);
        *ret_heads = crc32c(*ret_heads, &c.servers[i].report.unsafe_head, sizeof(struct block_id));
    }
}

static uint64_t newest_event(const struct event_stream *s)
{
    return s->status->events != NULL ? event_reader_newest(s->status->events) : 0;
}

static void put_status(const struct event_stream *s, struct text *o)
{
    text_put(o, "event: status\ndata: ");
    status_page_put_summary(s->status, o);
    text_put(o, ",\"viewers\":%u}\n\n", s->viewer_count);
}

static void put_events(const struct event_stream *s, const uint64_t *since, uint64_t limit, struct text *o)
{
    text_put(o, "event: events\ndata: ");
    events_put_json(s->status->events, s->status->config->server_id, since, limit, o);
    text_put(o, "\n\n");
}

static void put_commits(const struct event_stream *s, uint64_t since, struct text *o)
{
    if (s->status->commits.count <= since)
        return;
    text_put(o, "event: commits\ndata: ");
    commit_history_put_json(&s->status->commits, &since, o);
    text_put(o, "\n\n");
}

/* Sends the text to the viewers from index `first` on, and frees it. If the text is incomplete or cannot be queued, the
 * viewer's stream is closed, so that the viewer reconnects instead of missing an update. */
static void send_to_viewers(struct event_stream *s, unsigned first, struct text *o)
{
    for (unsigned i = s->viewer_count; i-- > first;) {
        if (!o->failed && http_stream_send(s->viewers[i], o->at, o->len, QUEUE_MAX_BYTES))
            continue;
        http_respond_abort(s->viewers[i]);
        s->viewers[i] = s->viewers[--s->viewer_count];
    }
    free(o->at);
    if (s->viewer_count == 0)
        uv_timer_stop(&s->timer);
}

static void on_poll(uv_timer_t *timer)
{
    struct event_stream *s = timer->data;
    const uint64_t now_ms = clock_mono_ms(), new_events = newest_event(s) - s->event_sequence;
    struct text o = {0};
    uint32_t roles, heads;
    compute_checksums(s->status, &roles, &heads);
    if (roles != s->roles_crc ||
        now_ms - s->status_ms >= (heads != s->heads_crc ? HEADS_PERIOD_MS : HEARTBEAT_PERIOD_MS)) {
        put_status(s, &o);
        s->status_ms = now_ms;
        s->roles_crc = roles;
        s->heads_crc = heads;
    }
    if (new_events > 0) {
        const uint64_t count = new_events < NEW_EVENTS_MAX ? new_events : NEW_EVENTS_MAX;
        put_events(s, &s->event_sequence, count, &o);
        s->event_sequence += count;
    }
    put_commits(s, s->commit_sequence, &o);
    s->commit_sequence = s->status->commits.count;
    send_to_viewers(s, 0, &o);
}

void event_stream_serve(struct event_stream *s, struct http_request *req)
{
    struct text o = {0};
    if (s->viewer_count > 0)
        /* Bring the existing viewers up to date first. Otherwise the new viewer would receive the pending updates
         * twice. */
        on_poll(&s->timer);
    if (s->viewer_count == EVENT_STREAM_VIEWERS_MAX) {
        http_request_add_header(req, "Retry-After: 10\r\n");
        http_respond_text(req, 503, "too many viewers of " EVENT_STREAM_PATH ": close one, or poll /status.json\n");
        return;
    }
    if (s->viewer_count == 0) {
        s->event_sequence = newest_event(s);
        s->commit_sequence = s->status->commits.count;
        s->status_ms = clock_mono_ms();
        compute_checksums(s->status, &s->roles_crc, &s->heads_crc);
        uv_timer_start(&s->timer, on_poll, POLL_PERIOD_MS, POLL_PERIOD_MS);
    }
    s->viewers[s->viewer_count++] = req;
    http_request_add_header(req, "X-Accel-Buffering: no\r\n"); /* This header keeps nginx from buffering the stream. */
    http_stream_begin(req, EVENT_STREAM_TYPE);
    text_put(&o, "retry: 500\nevent: reset\ndata: {}\n\n");
    put_status(s, &o);
    const uint64_t shown = s->event_sequence < PAGE_EVENTS_SHOWN ? s->event_sequence : PAGE_EVENTS_SHOWN;
    const uint64_t since = s->event_sequence - shown;
    put_events(s, &since, shown, &o);
    put_commits(s, 0, &o);
    send_to_viewers(s, s->viewer_count - 1, &o);
}
