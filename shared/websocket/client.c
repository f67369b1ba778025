/* Goes round: dial in a thread, listen, wait, dial again. */
#include "shared/websocket/client.h"

#include "shared/base/url.h"
#include "shared/curl/authorities.h"
#include "shared/websocket/connection.h"

#define RETRY_FIRST_MS 100
#define RETRY_MAX_MS 5000

static void begin_dial(uv_timer_t *timer);

static void retry_later(struct websocket_client *c, enum websocket_client_event event, const char *reason)
{
    uv_timer_start(&c->timer, begin_dial, c->retry_delay_ms, 0);
    c->retry_delay_ms = 2 * c->retry_delay_ms < RETRY_MAX_MS ? 2 * c->retry_delay_ms : RETRY_MAX_MS;
    c->options.on_event(c->options.ctx, event, reason);
}

static void on_message(void *ctx, const uint8_t *payload, size_t len)
{
    struct websocket_client *c = ctx;
    c->retry_delay_ms = RETRY_FIRST_MS;
    c->options.on_message(c->options.ctx, payload, len);
}

static void on_end(void *ctx, const char *reason)
{
    struct websocket_client *c = ctx;
    c->connection = NULL;
    /* A server may have nothing to say for days. A connection that lasted was a good one, too. */
    if (uv_now(c->timer.loop) - c->connected_ms >= RETRY_MAX_MS)
        c->retry_delay_ms = RETRY_FIRST_MS;
    retry_later(c, WEBSOCKET_DISCONNECTED, reason);
}

static void check_deadlines(uv_timer_t *timer)
{
    struct websocket_client *c = timer->data;
    websocket_check_deadlines(c->connection);
}

static void on_dialed(uv_work_t *work, int status)
{
    struct websocket_client *c = work->data;
    const struct websocket_options options = {
        .fd = c->dialed.fd,
        .message_max_bytes = c->options.message_max_bytes,
        .curl = c->dialed.curl,
        .on_message = on_message,
        .on_end = on_end,
        .ctx = c,
    };
    (void)status;
    if (c->dialed.is_untrusted && c->trust_problem != NULL) {
        retry_later(c, WEBSOCKET_DIAL_FAILED, c->trust_problem);
        return;
    }
    if (options.curl != NULL)
        c->connection = websocket_open(work->loop, &options);
    if (c->connection == NULL) {
        retry_later(c, WEBSOCKET_DIAL_FAILED, options.curl == NULL ? c->dialed.error : "out of memory");
        return;
    }
    c->connected_ms = uv_now(work->loop);
    uv_timer_start(&c->timer, check_deadlines, WEBSOCKET_CHECK_EVERY_MS, WEBSOCKET_CHECK_EVERY_MS);
    c->options.on_event(c->options.ctx, WEBSOCKET_CONNECTED, "");
}

static void dial_in_thread(uv_work_t *work)
{
    struct websocket_client *c = work->data;
    websocket_dial(&c->options.target, &c->dialed);
}

static void begin_dial(uv_timer_t *timer)
{
    struct websocket_client *c = timer->data;
    (void)uv_queue_work(timer->loop, &c->work, dial_in_thread, on_dialed);
}

void websocket_client_start(struct websocket_client *c, uv_loop_t *loop, const struct websocket_client_options *options)
{
    *c = (struct websocket_client){.options = *options, .retry_delay_ms = RETRY_FIRST_MS};
    if (url_find_server(options->target.url).is_tls)
        c->trust_problem = authorities_load();
    uv_timer_init(loop, &c->timer);
    c->timer.data = c->work.data = c;
    begin_dial(&c->timer);
}

bool websocket_client_is_drained(const struct websocket_client *c)
{
    return c->connection == NULL || websocket_is_drained(c->connection);
}
