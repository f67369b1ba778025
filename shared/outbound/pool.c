/* Performs JSON-RPC calls over WebSocket and IPC. Connections are pooled by the same rules that libcurl applies to HTTP
 * connections. */
#include "shared/base/clock.h"
#include "shared/json/json_scan.h"
#include "shared/outbound/stream.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* A connection that has been idle for longer is not reused, because a firewall may have dropped its state. */
#define IDLE_MAX_MS 118000
/* A received message up to this size is parsed to tell a JSON-RPC notification, which is ignored, from the reply to the
 * current call. A longer message is assumed to be the reply. */
#define NOTIFICATION_MAX_BYTES ((size_t)64 << 10)

struct pooled_stream {
    struct pooled_stream *next;
    struct outbound *client;
    struct stream *stream;
    struct outbound_call *call; /* The call that uses the connection, or NULL while it is idle. */
    bool awaits_reply;
    uint64_t idle_since_ms; /* When the connection last became idle, or 0 during its first call. */
    char url[];
};

static void detach_call(struct pooled_stream *p)
{
    if (p->call != NULL)
        p->call->stream = NULL;
    p->call = NULL;
    p->awaits_reply = false;
}

void pool_drop(struct pooled_stream *p)
{
    if (p == NULL)
        return;
    struct pooled_stream **link = &p->client->pool;
    while (*link != p)
        link = &(*link)->next;
    *link = p->next;
    detach_call(p);
    stream_free(p->stream);
    free(p);
}

static bool is_notification(const char *text, size_t len)
{
    struct json_walk walk;
    if (len > NOTIFICATION_MAX_BYTES || !json_walk_start(&walk, (struct json_cursor){.at = text, .end = text + len}))
        return false;
    while (walk.closer == '}' && json_next(&walk) > 0)
        if (json_span_is(walk.name, "method"))
            return true;
    return false;
}

static void on_message(void *ctx, const char *data, size_t len)
{
    struct pooled_stream *p = ctx;
    if (is_notification(data, len))
        return;
    if (!p->awaits_reply) {
        stream_fail(p->stream, -EIO, "the server answered before it was asked");
        return;
    }
    p->call->reply.status = 200;
    p->call->reply.body = stream_detach_message(p->stream, len);
    p->call->reply.body_len = len;
    p->call->reply_share = p->stream->input_share;
    p->stream->input_share = 0;
    outbound_set_state(p->call, OUTBOUND_DONE);
    detach_call(p);
    p->idle_since_ms = clock_mono_ms();
    if (stream_has_unsent_message(p->stream))
        stream_fail(p->stream, -EIO, "the server answered before it had read everything");
}

static void on_progress(void *ctx)
{
    struct pooled_stream *p = ctx;
    struct stream *s = p->stream;
    struct outbound *o = p->client;
    const bool was_idle = p->call == NULL;
    if (s->state == STREAM_OPEN && !was_idle && !p->awaits_reply) {
        p->awaits_reply = p->call->reply.was_sent = true;
        stream_send(s, WSLAY_TEXT_FRAME, p->call->body, p->call->body_len);
    }
    if (s->state != STREAM_ENDED)
        return;
    const bool is_broken = s->end.rc == -ECONNRESET;
    const bool is_lost = was_idle && is_broken && !outbound_find_endpoint(o, p->url)->is_provider;
    if (p->call != NULL && is_broken && p->idle_since_ms != 0 && !stream_is_inside_message(s)) {
        /* The server may have closed the idle connection just as the request was sent, so the call is retried on
         * another connection. */
        outbound_set_state(p->call, OUTBOUND_WAITING);
    } else if (p->call != NULL) {
        s->end.was_sent = p->call->reply.was_sent;
        p->call->reply = s->end;
        outbound_set_state(p->call, OUTBOUND_DONE);
    }
    pool_drop(p);
    if (is_lost && o->lost != NULL)
        o->lost(o->lost_ctx);
}

static struct pooled_stream *find_idle(struct outbound *o, const char *url)
{
    const uint64_t now_ms = clock_mono_ms();
    struct pooled_stream *found = NULL;
    for (struct pooled_stream *p = o->pool, *next; p != NULL; p = next) {
        next = p->next;
        if (p->call == NULL && now_ms > p->idle_since_ms + IDLE_MAX_MS)
            pool_drop(p);
        else if (p->call == NULL && found == NULL && strcmp(p->url, url) == 0)
            found = p;
    }
    return found;
}

static struct pooled_stream *open_for(const struct outbound_call *call)
{
    const size_t url_size = strlen(call->url) + 1;
    struct pooled_stream *p = calloc(1, sizeof *p + url_size);
    const struct stream_owner owner = {.on_message = on_message, .on_progress = on_progress, .ctx = p};
    if (p == NULL || (p->stream = stream_open(call->client, call->url, call->timeout_ms, &owner)) == NULL) {
        free(p);
        return NULL;
    }
    memcpy(p->url, call->url, url_size);
    p->client = call->client;
    p->next = p->client->pool;
    p->client->pool = p;
    return p;
}

int pool_start(struct outbound_call *call)
{
    struct pooled_stream *idle = find_idle(call->client, call->url);
    call->stream = idle != NULL ? idle : open_for(call);
    if (call->stream == NULL)
        return -ENOMEM;
    call->stream->call = call;
    on_progress(call->stream);
    return 0;
}
