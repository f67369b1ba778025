#include "shared/outbound/subscription.h"

#include "shared/base/err.h"
#include "shared/base/url.h"
#include "shared/curl/authorities.h"
#include "shared/outbound/stream.h"

#include <errno.h>
#include <netinet/tcp.h>

#define BACKOFF_FIRST_MS 100
#define BACKOFF_MAX_MS 5000
#define CONNECT_TIMEOUT_MS 5000 /* The time for connecting, including the WebSocket handshake. */
#define PING_EVERY_MS 15000
#define PONG_TIMEOUT_MS 10000
#define TCP_TIMEOUT_MS 5000

static void connect_now(uv_timer_t *timer);
static void send_ping(uv_timer_t *timer);

static void back_off(struct subscription *s, const char *reason)
{
    const enum subscription_event event = s->is_connected ? SUBSCRIPTION_DISCONNECTED : SUBSCRIPTION_CONNECT_FAILED;
    /* on_message resets the reconnect backoff, but a working server may send no message for days. The backoff is
     * therefore also reset after a connection that stayed up for BACKOFF_MAX_MS. */
    if (s->is_connected && uv_now(s->timer.loop) - s->connected_ms >= BACKOFF_MAX_MS)
        s->backoff_ms = BACKOFF_FIRST_MS;
    s->is_connected = false;
    uv_timer_start(&s->timer, connect_now, s->backoff_ms, 0);
    s->backoff_ms = 2 * s->backoff_ms < BACKOFF_MAX_MS ? 2 * s->backoff_ms : BACKOFF_MAX_MS;
    s->options.on_event(s->options.ctx, event, reason);
    if (s->stream != NULL)
        stream_free(s->stream);
    s->stream = NULL;
}

/* Enables TCP keepalive, so that the connection fails after TCP_TIMEOUT_MS of a network partition. A subscriber sends
 * almost nothing, so it would otherwise not notice the partition, and would receive stale messages once the partition
 * heals. */
static void enable_keepalive(int fd)
{
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){1}, sizeof(int));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){1}, sizeof(int));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){TCP_TIMEOUT_MS}, sizeof(int));
}

static void note_connected(struct subscription *s)
{
    if (s->is_connected)
        return;
    s->is_connected = true;
    s->connected_ms = uv_now(s->timer.loop);
    enable_keepalive(s->stream->fd);
    uv_timer_start(&s->timer, send_ping, PING_EVERY_MS, 0);
    s->options.on_event(s->options.ctx, SUBSCRIPTION_CONNECTED, "");
}

static void on_message(void *ctx, const char *data, size_t len)
{
    struct subscription *s = ctx;
    note_connected(s); /* The first message can arrive in the same read as the handshake response. */
    s->backoff_ms = BACKOFF_FIRST_MS;
    s->options.on_message(s->options.ctx, (const uint8_t *)data, len);
}

static void on_connect_timeout(uv_timer_t *timer)
{
    struct subscription *s = timer->data;
    back_off(s, s->stream->state == STREAM_HANDSHAKE ? "the server did not answer the handshake in time"
                                                     : "resolving the name or connecting timed out");
}

static const char *explain_end(const struct subscription *s)
{
    if (s->stream->end.is_untrusted && s->trust_problem != NULL)
        return s->trust_problem;
    return s->stream->end.rc == OC_ERANGE ? "the server sent a message that is too large" : s->stream->end.text;
}

static void on_progress(void *ctx)
{
    struct subscription *s = ctx;
    if (s->stream->state == STREAM_OPEN)
        note_connected(s);
    else if (s->stream->state == STREAM_ENDED)
        back_off(s, explain_end(s));
}

/* Reconnects if the server has not reacted to the last ping. Any byte received since the ping counts as a pong, because
 * some servers send messages but never read their socket, and so never answer pings. */
static void check_pong(uv_timer_t *timer)
{
    struct subscription *s = timer->data;
    if (s->stream->last_read_ms < s->pinged_ms)
        back_off(s, "the server does not answer pings");
    else
        uv_timer_start(timer, send_ping, PING_EVERY_MS - PONG_TIMEOUT_MS, 0);
}

static void send_ping(uv_timer_t *timer)
{
    struct subscription *s = timer->data;
    s->pinged_ms = uv_now(timer->loop);
    uv_timer_start(timer, check_pong, PONG_TIMEOUT_MS, 0);
    stream_send(s->stream, WSLAY_PING, "", 0);
    on_progress(s);
}

static void connect_now(uv_timer_t *timer)
{
    struct subscription *s = timer->data;
    const struct stream_owner owner = {.on_message = on_message, .on_progress = on_progress, .ctx = s};
    uv_timer_start(timer, on_connect_timeout, CONNECT_TIMEOUT_MS, 0);
    s->stream = stream_open(s->client, s->options.endpoint.url, CONNECT_TIMEOUT_MS, &owner);
    if (s->stream == NULL)
        back_off(s, "out of memory");
    else
        on_progress(s);
}

int subscription_start(struct subscription *s, uv_loop_t *loop, const struct subscription_options *options)
{
    const struct outbound_options client = {.reply_max_bytes = options->message_max_bytes,
                                            .endpoints = {options->endpoint}};
    *s = (struct subscription){
        .options = *options, .client = outbound_new(loop, &client), .backoff_ms = BACKOFF_FIRST_MS};
    if (s->client == NULL)
        return -ENOMEM;
    if (url_find_server(options->endpoint.url).is_tls)
        s->trust_problem = authorities_load();
    uv_timer_init(loop, &s->timer);
    s->timer.data = s;
    uv_timer_start(&s->timer, connect_now, 0, 0);
    return 0;
}

bool subscription_is_drained(const struct subscription *s)
{
    return !s->is_connected || stream_is_drained(s->stream);
}
