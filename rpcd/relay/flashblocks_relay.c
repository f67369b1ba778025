/* The flashblocks relay. Where the Go op-conductor has an equivalent log message, this file uses exactly the same text,
 * because operators search their logs for it. */
#include "rpcd/relay/flashblocks_relay.h"

#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/redact.h"
#include "shared/base/url.h"
#include "shared/payload/size_limits.h"

#include <errno.h>
#include <stdio.h>

#define LOG_PERIOD_MS 60000
#define LOG_LINES_PER_PERIOD 30

static bool may_log(struct log_budget *budget)
{
    const uint64_t now_ms = clock_mono_ms();
    if (now_ms >= budget->renewal_ms)
        *budget = (struct log_budget){.renewal_ms = now_ms + LOG_PERIOD_MS, .lines_left = LOG_LINES_PER_PERIOD};
    if (budget->lines_left == 0)
        return false;
    if (--budget->lines_left == 0)
        LOG_INFO("The next message repeats too often and will be suppressed for up to a minute");
    return true;
}

/* Reads the term in which this node leads, and passes it to r->gate, which decides whether flashblocks are forwarded.
 * Returns the current monotonic time. */
static uint64_t read_leadership(struct relay *r)
{
    const uint64_t term = status_leading_term(&r->status, r->gate.term), now_ms = clock_mono_ms();
    gate_on_term(&r->gate, term, now_ms);
    return now_ms;
}

/* ---- the source ---- */

static void on_flashblock(void *ctx, const uint8_t *payload, size_t len)
{
    struct relay *r = ctx;
    const uint64_t now_ms = read_leadership(r);
    r->page.last_message_ms = now_ms;
    if (!gate_on_flashblock(&r->gate, now_ms))
        r->page.discarded_total++;
    else if (websocket_server_broadcast(r->server, payload, len, r->gate.changes) == 0)
        r->page.forwarded_total++;
    else if (may_log(&r->source_log))
        LOG_ERROR("Lost a flashblock: out of memory", LOG_U("bytes", len));
}

static void on_source_event(void *ctx, enum subscription_event event, const char *reason)
{
    struct relay *r = ctx;
    const struct log_attr url = LOG_S("url", r->page.source), err = LOG_S("err", reason);
    r->page.is_connected = event == SUBSCRIPTION_CONNECTED;
    if (event == SUBSCRIPTION_CONNECTED)
        r->page.dials_ok_total++;
    else if (event == SUBSCRIPTION_CONNECT_FAILED)
        r->page.dials_failed_total++;
    snprintf(r->page.source_error, sizeof r->page.source_error, "%s", reason);
    if (!may_log(&r->source_log))
        return;
    if (event == SUBSCRIPTION_CONNECTED) {
        LOG_INFO("connected to rollup boost WebSocket", url);
    } else if (event == SUBSCRIPTION_CONNECT_FAILED) {
        LOG_WARN("failed to connect to rollup boost WebSocket, will retry", url, err);
    } else {
        LOG_WARN("error reading from rollup boost WebSocket", url, err);
        LOG_INFO("reconnecting to rollup boost WebSocket", url);
    }
}

/* ---- the clients ---- */

/* Returns whether leadership is unchanged since a queued flashblock arrived, at which time r->gate.changes was
 * `changes`. The WebSocket server asks just before it sends the flashblock. A slow client could otherwise receive the
 * flashblock when another node already leads. */
static bool still_leads(void *ctx, uint64_t changes)
{
    struct relay *r = ctx;
    (void)read_leadership(r);
    return r->gate.changes == changes;
}

static void on_client_event(void *ctx, enum websocket_server_event event, const char *address, const char *reason)
{
    struct relay *r = ctx;
    const struct log_attr from = LOG_S("from", address), why = LOG_S("reason", reason);
    const struct log_attr clients = LOG_U("clients", websocket_server_client_count(r->server));
    if (event == WEBSOCKET_TOO_SLOW)
        r->page.slow_clients_total++;
    if (!may_log(&r->client_logs[event]))
        return;
    if (event == WEBSOCKET_JOINED)
        LOG_INFO("Client registered with hub", from, clients);
    else if (event == WEBSOCKET_LEFT)
        LOG_INFO("Client unregistered from hub", from, why, clients);
    else if (event == WEBSOCKET_TOO_SLOW)
        LOG_WARN("Client send channel full, dropping and closing client", from, why, clients);
    else
        LOG_WARN("Refused a flashblocks client", from, why, clients);
}

/* ---- start and periodic update ---- */

int relay_start(struct relay *r, uv_loop_t *loop, const struct config_relay *config, uint32_t clients_max)
{
    const struct websocket_server_options server = {
        .clients_max = clients_max, .may_send = still_leads, .on_event = on_client_event, .ctx = r};
    const struct subscription_options source = {
        .endpoint = {.url = config->source_url, .proxy = config->proxy, .no_proxy = config->no_proxy},
        .message_max_bytes = FLASHBLOCK_MAX_BYTES,
        .on_message = on_flashblock,
        .on_event = on_source_event,
        .ctx = r,
    };
    r->server = websocket_server_new(loop, &server);
    if (r->server == NULL)
        return -ENOMEM;
    redact_value(SECRET_IN_URL, config->source_url, r->page.source, sizeof r->page.source);
    snprintf(r->page.source_error, sizeof r->page.source_error, "still connecting");
    r->page.last_message_ms = clock_mono_ms();
    return subscription_start(&r->source, loop, &source);
}

void relay_update(struct relay *r)
{
    /* Read the term first, and only then check whether the source's socket is empty. In this order, every flashblock
     * that arrives after the check is known to have arrived after the term began. */
    const uint64_t now_ms = read_leadership(r);
    if (subscription_is_drained(&r->source))
        gate_on_drained(&r->gate, now_ms);
    r->page.forwards_since_ms = r->gate.state != GATE_CLOSED ? r->gate.since_ms : 0;
    r->page.client_count = websocket_server_client_count(r->server);
}
