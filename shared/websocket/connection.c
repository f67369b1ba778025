#include "shared/websocket/connection.h"

#include "shared/base/err.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define PING_EVERY_MS 15000
#define PONG_LIMIT_MS 10000
#define CLOSE_LIMIT_MS 1000
#define CONTROL_BYTES 1024

/* The server expects only pings and pongs from a client. It therefore reads at most SERVER_READS_PER_CHECK times
 * SERVER_READ_BYTES in each WEBSOCKET_CHECK_EVERY_MS, which throttles a client that sends more. */
#define SERVER_READ_BYTES 2048
#define SERVER_READS_PER_CHECK 4

/* These limit how much one connection writes in one iteration of the event loop. */
#define WRITE_BYTES ((size_t)256 << 10)
#define WRITES_MAX 16

/* A connection goes through these states in this order, and may skip some. */
enum state {
    STATE_OPEN,
    STATE_CLOSING, /* The rest of the current message and the close frame are being sent. */
    /* The server waits for the client to disconnect, because closing earlier could discard data that the client has not
     * read yet. */
    STATE_LINGERING,
    STATE_ENDED,
};

struct websocket {
    struct websocket_options options;
    uv_poll_t poll;
    int polled_events;
    struct frames *frames;
    enum state state;
    const char *close_reason;
    uint64_t next_ping_ms;
    uint64_t deadline_ms; /* The deadline for a pong or for the end of closing, or UINT64_MAX if there is none. */
    bool is_socket_full;
    unsigned read_count; /* The number of reads since the last websocket_check_deadlines. */
    /* Queued pings, pongs and the close frame. They are sent before any waiting message. */
    uint8_t control[CONTROL_BYTES];
    size_t control_len, control_sent_bytes;
};

const char websocket_too_slow[] = "the other side does not keep up";

/* ---- disconnecting ---- */

static const char *explain_error(int rc)
{
    return rc == -ETIMEDOUT ? websocket_too_slow : "the connection was lost";
}

static void on_closed(uv_handle_t *handle)
{
    struct websocket *ws = handle->data;
    frames_free(ws->frames);
    free(ws);
}

static void end(struct websocket *ws, const char *reason)
{
    ws->state = STATE_ENDED;
    uv_close((uv_handle_t *)&ws->poll, on_closed);
    (void)close(ws->options.fd);
    ws->options.on_end(ws->options.ctx, ws->close_reason != NULL ? ws->close_reason : reason);
}

void websocket_abort(struct websocket *ws, const char *reason)
{
    const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};
    /* Connecting to AF_UNSPEC resets the TCP connection. SO_LINGER would do the same, but the sandbox forbids it. */
    (void)connect(ws->options.fd, &nowhere, sizeof nowhere);
    end(ws, reason);
}

/* ---- sending ---- */

/* Queues a control frame, or drops it if the buffer is full. Only a flood of pings fills the buffer, and some of those
 * pings then get no pong. */
static void queue_control(struct websocket *ws, enum wslay_opcode opcode, const uint8_t *payload, size_t len)
{
    if (ws->control_len + FRAMES_HEADER_MAX_BYTES + len <= sizeof ws->control)
        ws->control_len += frames_write(ws->frames, opcode, payload, len, ws->control + ws->control_len);
}

static void begin_closing(struct websocket *ws, enum wslay_status_code code, const char *reason)
{
    const uint8_t payload[] = {(uint8_t)(code >> 8), (uint8_t)code};
    if (ws->state != STATE_OPEN)
        return;
    queue_control(ws, WSLAY_CONNECTION_CLOSE, payload, sizeof payload);
    ws->state = STATE_CLOSING;
    ws->close_reason = reason;
    ws->deadline_ms = uv_now(ws->poll.loop) + CLOSE_LIMIT_MS;
}

struct unsent {
    const uint8_t *data;
    size_t len;
    size_t *sent_bytes; /* The counter to which the sender adds the bytes that it has written. */
};

static struct unsent find_unsent(struct websocket *ws)
{
    struct backlog_cursor *cursor = ws->options.outgoing;
    if (ws->control_sent_bytes == ws->control_len)
        ws->control_sent_bytes = ws->control_len = 0;
    struct unsent next = {ws->control + ws->control_sent_bytes, ws->control_len - ws->control_sent_bytes,
                          &ws->control_sent_bytes};
    if (cursor != NULL && (backlog_is_inside_message(cursor) || (next.len == 0 && ws->state == STATE_OPEN))) {
        next.len = backlog_peek(cursor, &next.data);
        next.sent_bytes = &cursor->sent_bytes;
    }
    return next;
}

/* Writes pending data. Returns 0 if everything was sent, OC_ENOTYET if `allowed_bytes` or WRITES_MAX was reached first,
 * or -errno. */
static int write_some(struct websocket *ws, size_t allowed_bytes)
{
    for (unsigned i = 0; i < WRITES_MAX && allowed_bytes > 0; i++) {
        const struct unsent next = find_unsent(ws);
        if (next.len == 0)
            return 0;
        ssize_t n = send(ws->options.fd, next.data, next.len < allowed_bytes ? next.len : allowed_bytes, MSG_NOSIGNAL);
        if (n < 0)
            return -errno;
        *next.sent_bytes += (size_t)n;
        allowed_bytes -= (size_t)n;
    }
    return OC_ENOTYET;
}

static void on_socket(uv_poll_t *poll, int status, int events);

static void update_events(struct websocket *ws)
{
    int wanted = 0;
    if (ws->read_count < SERVER_READS_PER_CHECK)
        wanted |= UV_READABLE;
    if (ws->is_socket_full)
        wanted |= UV_WRITABLE;
    if (wanted != ws->polled_events && uv_poll_start(&ws->poll, wanted, on_socket) == 0)
        ws->polled_events = wanted;
}

/* Writes up to `allowed_bytes`, and updates the connection's state. Only websocket_send allows a large amount. The
 * other callers allow just CONTROL_BYTES, enough for pings, pongs and the close frame. The order in which server.c
 * calls websocket_send thus decides which client gets its messages first. */
static void flush(struct websocket *ws, size_t allowed_bytes)
{
    int rc = write_some(ws, allowed_bytes);
    ws->is_socket_full = rc == -EAGAIN;
    if (rc < 0 && rc != -EAGAIN && rc != OC_ENOTYET) {
        end(ws, explain_error(rc));
        return;
    }
    if (ws->state == STATE_CLOSING && rc == 0) {
        (void)shutdown(ws->options.fd, SHUT_WR);
        ws->state = STATE_LINGERING;
    }
    update_events(ws);
    if (rc == OC_ENOTYET)
        ws->options.on_can_send(ws->options.ctx);
}

void websocket_send(struct websocket *ws)
{
    if (!ws->is_socket_full)
        flush(ws, WRITE_BYTES);
}

void websocket_close(struct websocket *ws)
{
    begin_closing(ws, WSLAY_CODE_GOING_AWAY, "this side is stopping");
    flush(ws, CONTROL_BYTES);
}

/* ---- receiving ---- */

static void on_frame(void *ctx, enum wslay_opcode opcode, const uint8_t *payload, size_t len)
{
    struct websocket *ws = ctx;
    if (ws->state != STATE_OPEN || opcode == WSLAY_PONG)
        return;
    if (opcode == WSLAY_PING)
        queue_control(ws, WSLAY_PONG, payload, len);
    else if (opcode == WSLAY_CONNECTION_CLOSE)
        begin_closing(ws, WSLAY_CODE_NORMAL_CLOSURE, "the other side closed the connection");
}

static void receive_bytes(struct websocket *ws, const uint8_t *data, size_t len)
{
    ws->deadline_ms = UINT64_MAX; /* Any received byte counts as a pong. */
    int rc = frames_read(ws->frames, data, len, on_frame, ws);
    if (rc == -EMSGSIZE)
        begin_closing(ws, WSLAY_CODE_MESSAGE_TOO_BIG, "the other side sent a message that is too large");
    else if (rc < 0)
        begin_closing(ws, rc == OC_EPROTO ? WSLAY_CODE_PROTOCOL_ERROR : WSLAY_CODE_INTERNAL_SERVER_ERROR, err_text(rc));
}

/* Reads once from the socket. Returns 0, or a negative error code if the connection has ended. */
static int read_some(struct websocket *ws)
{
    uint8_t buf[SERVER_READ_BYTES];
    ws->read_count++;
    const ssize_t n = recv(ws->options.fd, buf, sizeof buf, 0);
    if (n == 0)
        return OC_ECLOSED;
    if (n < 0)
        return errno == EAGAIN ? 0 : -errno;
    if (ws->state == STATE_OPEN)
        receive_bytes(ws, buf, (size_t)n);
    return 0;
}

static void on_socket(uv_poll_t *poll, int status, int events)
{
    struct websocket *ws = poll->data;
    const bool can_read = status < 0 || (events & UV_READABLE) != 0;
    int rc = can_read ? read_some(ws) : 0;
    if (rc < 0 || status < 0)
        websocket_abort(ws, explain_error(rc));
    else
        flush(ws, CONTROL_BYTES);
}

/* ---- opening and deadlines ---- */

struct websocket *websocket_open(uv_loop_t *loop, const struct websocket_options *options)
{
    struct frames *frames = frames_new(WEBSOCKET_SERVER, options->message_max_bytes);
    struct websocket *ws = calloc(1, sizeof *ws);
    if (frames == NULL || ws == NULL || uv_poll_init(loop, &ws->poll, options->fd) < 0) {
        frames_free(frames);
        free(ws);
        (void)close(options->fd);
        return NULL;
    }
    /* TCP_USER_TIMEOUT ends the connection if sent data stays unacknowledged for too long. Without it, the kernel would
     * deliver stale messages when a network partition heals. */
    (void)setsockopt(options->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){BACKLOG_MAX_AGE_MS}, sizeof(int));
    ws->options = *options;
    ws->poll.data = ws;
    ws->frames = frames;
    ws->next_ping_ms = uv_now(loop) + PING_EVERY_MS;
    ws->deadline_ms = UINT64_MAX;
    update_events(ws);
    return ws;
}

void websocket_check_deadlines(struct websocket *ws)
{
    const uint64_t now_ms = uv_now(ws->poll.loop);
    if (now_ms >= ws->deadline_ms) {
        websocket_abort(ws, "the other side does not answer pings");
        return;
    }
    if (ws->state == STATE_OPEN && now_ms >= ws->next_ping_ms) {
        ws->next_ping_ms = now_ms + PING_EVERY_MS;
        ws->deadline_ms = now_ms + PONG_LIMIT_MS;
        queue_control(ws, WSLAY_PING, NULL, 0);
    }
    ws->read_count = 0;
    flush(ws, CONTROL_BYTES);
}
