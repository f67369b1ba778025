#include "shared/websocket/server.h"

#include "shared/http/server.h"
#include "shared/websocket/connection.h"
#include "shared/websocket/handshake.h"

#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/queue.h>

#define CLIENT_MESSAGE_MAX_BYTES 32768
#define HANDSHAKE_TIMEOUT_MS 5000
#define HANDSHAKE_BODY_MAX_BYTES 4096
#define SEND_TURN_NS 2000000

/* The value for TCP_NOTSENT_LOWAT. Without it, the kernel would buffer up to 4 MiB for each client that does not read,
 * from the memory that all of the machine's TCP connections share. With a lower value, a 200 KiB flashblock would need
 * several writes whenever TCP paces its segments. */
#define KERNEL_UNSENT_BYTES (128 << 10)
#define KERNEL_UNREAD_BYTES (16 << 10)

struct client {
    TAILQ_ENTRY(client) link;
    struct websocket_server *server;
    struct websocket *connection;
    struct backlog_cursor cursor;
    char address[INET6_ADDRSTRLEN];
};

TAILQ_HEAD(client_list, client);

struct websocket_server {
    struct websocket_server_options options;
    struct http_server *http;
    struct backlog backlog;
    struct client_list clients; /* The connected clients, oldest first. */
    uint32_t client_count;
    uv_idle_t send; /* Active while a client with a writable socket has unsent messages. */
    uv_timer_t check;
};

static void report(const struct websocket_server *s, enum websocket_server_event event, const char *address,
                   const char *reason)
{
    if (s->options.on_event != NULL)
        s->options.on_event(s->options.ctx, event, address, reason);
}

/* ---- connecting and disconnecting clients ---- */

static void on_send(uv_idle_t *idle);

static void on_can_send(void *ctx)
{
    struct client *c = ctx;
    uv_idle_start(&c->server->send, on_send);
}

static void on_client_end(void *ctx, const char *reason)
{
    struct client *c = ctx;
    struct websocket_server *s = c->server;
    TAILQ_REMOVE(&s->clients, c, link);
    s->client_count--;
    backlog_cursor_close(&c->cursor);
    report(s, reason == websocket_too_slow ? WEBSOCKET_TOO_SLOW : WEBSOCKET_LEFT, c->address, reason);
    free(c);
}

static struct websocket *open_connection(struct client *c, struct http_request *req, const char *key)
{
    char answer[HANDSHAKE_ANSWER_SIZE];
    const size_t answer_len = handshake_write_answer(key, answer);
    const struct websocket_options options = {
        .fd = http_respond_upgrade(req, answer, answer_len),
        .message_max_bytes = CLIENT_MESSAGE_MAX_BYTES,
        .outgoing = &c->cursor,
        .on_can_send = on_can_send,
        .on_end = on_client_end,
        .ctx = c,
    };
    if (options.fd < 0)
        return NULL;
    (void)setsockopt(options.fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){KERNEL_UNSENT_BYTES}, sizeof(int));
    return websocket_open(c->server->check.loop, &options);
}

static void admit(struct websocket_server *s, struct http_request *req, const char *key)
{
    struct client new_client = {.server = s};
    http_request_peer(req, new_client.address, sizeof new_client.address);
    struct client *c = s->client_count < s->options.clients_max ? malloc(sizeof *c) : NULL;
    if (c == NULL) {
        report(s, WEBSOCKET_REFUSED, new_client.address, "too many clients");
        http_respond_text(req, 503, "too many clients\n");
        return;
    }
    *c = new_client;
    c->connection = open_connection(c, req, key);
    if (c->connection == NULL) {
        free(c);
        return;
    }
    c->cursor = backlog_cursor_open(&s->backlog);
    TAILQ_INSERT_TAIL(&s->clients, c, link);
    s->client_count++;
    report(s, WEBSOCKET_JOINED, c->address, "");
}

static void on_request(void *ctx, struct http_request *req)
{
    const struct handshake_request request = {
        .method = http_request_method(req),
        .host = http_request_header(req, "host"),
        .origin = http_request_header(req, "origin"),
        .connection = http_request_header(req, "connection"),
        .upgrade = http_request_header(req, "upgrade"),
        .version = http_request_header(req, "sec-websocket-version"),
        .key = http_request_header(req, "sec-websocket-key"),
    };
    const struct handshake_refusal *refusal = handshake_check_request(&request);
    if (refusal == NULL) {
        admit(ctx, req, request.key);
        return;
    }
    http_request_add_header(req, refusal->header);
    http_respond_text(req, refusal->status, refusal->text);
}

/* ---- broadcasting ---- */

/* Sends queued messages for at most SEND_TURN_NS, always starting with the client that connected first, and disconnects
 * clients that are too slow. If there are more clients than this machine can serve, those that connected last therefore
 * fall behind and are disconnected. */
static void on_send(uv_idle_t *idle)
{
    struct websocket_server *s = idle->data;
    const uint64_t end_ns = uv_hrtime() + SEND_TURN_NS;
    bool has_time = true;
    uv_idle_stop(idle);
    for (struct client *c = TAILQ_FIRST(&s->clients), *next; c != NULL; c = next) {
        next = TAILQ_NEXT(c, link);
        if (backlog_is_too_slow(&c->cursor, uv_now(idle->loop))) {
            websocket_abort(c->connection, websocket_too_slow);
        } else if (has_time) {
            websocket_send(c->connection);
            has_time = uv_hrtime() < end_ns;
        }
    }
    if (!has_time)
        uv_idle_start(idle, on_send);
}

/* Calls `action` for each client's connection. The action may disconnect and free that client. */
static void for_each_connection(struct websocket_server *s, void (*action)(struct websocket *ws))
{
    for (struct client *c = TAILQ_FIRST(&s->clients), *next; c != NULL; c = next) {
        next = TAILQ_NEXT(c, link);
        action(c->connection);
    }
}

static void on_check(uv_timer_t *timer)
{
    struct websocket_server *s = timer->data;
    on_send(&s->send); /* on_send also disconnects the clients whose unsent messages have become too old. */
    for_each_connection(s, websocket_check_deadlines);
}

int websocket_server_broadcast(struct websocket_server *s, const uint8_t *payload, size_t len, uint64_t tag)
{
    uv_idle_start(&s->send, on_send);
    return backlog_add(&s->backlog, payload, len, tag, uv_now(s->check.loop));
}

void websocket_server_stop(struct websocket_server *s)
{
    http_server_stop_accepting(s->http);
    for_each_connection(s, websocket_close);
}

uint32_t websocket_server_client_count(const struct websocket_server *s)
{
    return s->client_count;
}

/* ---- initialization ---- */

static struct http_server *make_http_server(struct websocket_server *s, uv_loop_t *loop)
{
    struct http_server_options http;
    http_server_options_init(&http);
    http.max_connections = s->options.clients_max / 2;
    http.max_body_bytes = HANDSHAKE_BODY_MAX_BYTES;
    http.header_timeout_ms = http.body_timeout_ms = HANDSHAKE_TIMEOUT_MS;
    http.idle_timeout_ms = http.write_timeout_ms = HANDSHAKE_TIMEOUT_MS;
    http.keep_alive = false;
    http.handler = on_request;
    http.ctx = s;
    return http_server_new(loop, &http);
}

struct websocket_server *websocket_server_new(uv_loop_t *loop, const struct websocket_server_options *options)
{
    struct websocket_server *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    s->options = *options;
    if (backlog_init(&s->backlog, options->may_send, options->ctx) == 0)
        s->http = make_http_server(s, loop);
    if (s->http == NULL) {
        backlog_free(&s->backlog);
        free(s);
        return NULL;
    }
    TAILQ_INIT(&s->clients);
    uv_idle_init(loop, &s->send);
    uv_timer_init(loop, &s->check);
    s->send.data = s->check.data = s;
    uv_timer_start(&s->check, on_check, WEBSOCKET_CHECK_EVERY_MS, WEBSOCKET_CHECK_EVERY_MS);
    return s;
}

int websocket_server_add_listener(struct websocket_server *s, int listen_fd)
{
    (void)setsockopt(listen_fd, SOL_SOCKET, SO_RCVBUF, &(int){KERNEL_UNREAD_BYTES}, sizeof(int));
    return http_server_add_listener(s->http, listen_fd, NULL);
}
