#include "shared/outbound/stream.h"

#include "shared/base/err.h"
#include "shared/base/url.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/un.h>
#include <unistd.h>

/* These limit how much one stream reads and writes in one iteration of the event loop. */
#define READ_BYTES ((size_t)64 << 10)
#define READS_MAX 4
#define WRITE_BYTES ((size_t)256 << 10)
#define WRITES_MAX 16
/* An outgoing WebSocket control frame, such as a pong, is dropped if this many frames are already queued. That happens
 * only if the server sends a flood of pings. */
#define CONTROL_FRAMES_MAX 64

/* One queued outgoing message. Messages are not joined in one growing buffer, because OpenSSL requires a retried write
 * to use the same address. */
struct stream_output {
    struct stream_output *next;
    size_t len, sent_bytes;
    bool is_control; /* A WebSocket control frame. */
    uint8_t data[];
};

void stream_fail(struct stream *s, int rc, const char *text)
{
    if (s->state != STREAM_ENDED)
        reply_fail(&s->end, rc, "%s", text);
    s->state = STREAM_ENDED;
}

static void fail_as_closed(struct stream *s)
{
    stream_fail(s, -ECONNRESET,
                s->state == STREAM_HANDSHAKE ? "the server closed the connection during the handshake"
                                             : "the connection was lost");
}

/* Converts the result of curl_easy_recv or curl_easy_send to a byte count or -errno. */
static ssize_t to_io_result(CURLcode code, size_t bytes)
{
    if (code == CURLE_OK)
        return (ssize_t)bytes;
    return code == CURLE_AGAIN ? -EAGAIN : -ECONNRESET;
}

/* Reads from the socket, through libcurl for a WebSocket. Returns the number of bytes read, 0 at EOF, or -errno. */
static ssize_t socket_read(struct stream *s, char *buf, size_t size)
{
    if (s->transfer.easy == NULL) {
        const ssize_t n = recv(s->fd, buf, size, 0);
        return n < 0 ? -errno : n;
    }
    const CURLcode code = curl_easy_recv(s->transfer.easy, buf, size, &size);
    return to_io_result(code, size);
}

/* Writes to the socket, through libcurl for a WebSocket. Returns the number of bytes written, or -errno. */
static ssize_t socket_write(struct stream *s, const uint8_t *data, size_t len)
{
    if (s->transfer.easy == NULL) {
        const ssize_t n = send(s->fd, data, len, MSG_NOSIGNAL);
        return n < 0 ? -errno : n;
    }
    const CURLcode code = curl_easy_send(s->transfer.easy, data, len, &len);
    return to_io_result(code, len);
}

static void read_some(struct stream *s)
{
    char buf[READ_BYTES];
    s->has_unread = true;
    for (int i = 0; i < READS_MAX && s->has_unread && s->state != STREAM_ENDED; i++) {
        const ssize_t n = socket_read(s, buf, sizeof buf);
        s->has_unread = n > 0;
        if (n > 0) {
            s->last_read_ms = uv_now(s->poll.loop);
            stream_decode(s, buf, (size_t)n);
        } else if (n != -EAGAIN) {
            fail_as_closed(s);
        }
    }
}

static void drop_first_output(struct stream *s)
{
    struct stream_output *first = s->output;
    s->output = first->next;
    free(first);
}

static void write_some(struct stream *s)
{
    for (int i = 0; i < WRITES_MAX && s->output != NULL; i++) {
        struct stream_output *out = s->output;
        const size_t left = out->len - out->sent_bytes;
        const ssize_t n = socket_write(s, out->data + out->sent_bytes, left < WRITE_BYTES ? left : WRITE_BYTES);
        if (n == -EAGAIN)
            return;
        if (n < 0) {
            read_some(s); /* The server may have sent a close frame or an error response before closing. */
            fail_as_closed(s);
            return;
        }
        out->sent_bytes += (size_t)n;
        if (out->sent_bytes == out->len)
            drop_first_output(s);
    }
}

static void on_event(uv_poll_t *poll, int status, int events);

static void flush(struct stream *s)
{
    write_some(s);
    /* Bytes that remain unread in the TLS layer do not make the socket readable. If there may be any, the socket is
     * also polled for writability, which makes on_event run again in the next loop iteration. */
    const int wanted = UV_READABLE | (s->output != NULL || s->has_unread ? UV_WRITABLE : 0);
    if (wanted != s->polled_events && uv_poll_start(&s->poll, wanted, on_event) == 0)
        s->polled_events = wanted;
}

static void on_event(uv_poll_t *poll, int status, int events)
{
    struct stream *s = poll->data;
    (void)events;
    read_some(s);
    if (status < 0)
        fail_as_closed(s);
    flush(s);
    s->owner.on_progress(s->owner.ctx);
}

void stream_queue(struct stream *s, enum wslay_opcode opcode, const void *data, size_t len)
{
    struct stream_output **end = &s->output;
    for (unsigned count = 1; *end != NULL; end = &(*end)->next, count++)
        if (count == CONTROL_FRAMES_MAX && wslay_is_ctrl_frame(opcode))
            return;
    struct stream_output *out = *end = malloc(sizeof *out + len + FRAMES_HEADER_MAX_BYTES);
    if (out == NULL) {
        stream_fail(s, -EIO, "out of memory");
        return;
    }
    *out = (struct stream_output){.len = len + 1, .is_control = wslay_is_ctrl_frame(opcode)};
    if (s->frames != NULL)
        out->len = frames_write(s->frames, opcode, data, len, out->data);
    else
        *(char *)mempcpy(out->data, data, len) = '\n';
}

void stream_send(struct stream *s, enum wslay_opcode opcode, const void *data, size_t len)
{
    stream_queue(s, opcode, data, len);
    flush(s);
}

bool stream_has_unsent_message(const struct stream *s)
{
    for (const struct stream_output *out = s->output; out != NULL; out = out->next)
        if (!out->is_control)
            return true;
    return false;
}

bool stream_is_drained(const struct stream *s)
{
    int bytes = 0;
    return !s->has_unread && !stream_is_inside_message(s) && ioctl(s->fd, FIONREAD, &bytes) == 0 && bytes == 0;
}

/* ---- connecting ---- */

static void start_polling(struct stream *s, enum stream_state state)
{
    const int rc = uv_poll_init(s->transfer.client->loop, &s->poll, s->fd);
    if (rc < 0) {
        stream_fail(s, -EIO, uv_strerror(rc));
        return;
    }
    s->poll.data = s;
    uv_unref((uv_handle_t *)&s->poll);
    s->state = state;
    flush(s);
}

static void connect_ipc(struct stream *s, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const size_t len = strlen(path);
    int error = ENAMETOOLONG;
    if (len < sizeof address.sun_path) {
        memcpy(address.sun_path, path, len);
        s->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        error = s->fd < 0 || connect(s->fd, (const struct sockaddr *)&address, sizeof address) < 0 ? errno : 0;
    }
    if (error == 0) {
        start_polling(s, STREAM_OPEN);
        return;
    }
    s->state = STREAM_ENDED;
    if (error == EACCES || error == EPERM)
        reply_fail(
            &s->end, -EIO,
            "user %u may not connect to %s: allow it to write to that socket and to enter the directories above it, "
            "or use http:// or ws://",
            (unsigned)geteuid(), path);
    else
        reply_fail(&s->end, error == ENOENT || error == ECONNREFUSED ? -ECONNRESET : -EIO, "cannot connect to %s: %s",
                   path, error == EAGAIN ? "the server accepts no more connections" : strerror(error));
}

/* Runs when libcurl has connected or failed to. The easy handle stays in the multi handle, because removing it would
 * close the connection. */
static void on_connected(void *ctx, CURLcode code)
{
    struct stream *s = ctx;
    if (code == CURLE_OK)
        code = curl_easy_getinfo(s->transfer.easy, CURLINFO_ACTIVESOCKET, &s->fd);
    if (code == CURLE_OK && s->fd >= 0) {
        start_polling(s, STREAM_HANDSHAKE);
    } else {
        s->state = STREAM_ENDED;
        curl_transfer_explain(&s->transfer, code != CURLE_OK ? code : CURLE_COULDNT_CONNECT, &s->end);
    }
    s->owner.on_progress(s->owner.ctx);
}

/* Starts connecting, and queues the WebSocket handshake request. libcurl provides only the TCP or TLS connection,
 * because Debian 12 builds it without WebSocket support. Returns NULL, or an error message. */
static const char *connect_websocket(struct stream *s, const char *url, uint64_t timeout_ms)
{
    char http_url[URL_HTTP_SIZE];
    url_websocket_to_http(url, http_url);
    s->output = calloc(1, sizeof *s->output + HANDSHAKE_HEAD_SIZE);
    s->frames = frames_new(WEBSOCKET_CLIENT, s->transfer.client->options.reply_max_bytes);
    if (s->output == NULL || s->frames == NULL || curl_transfer_open(&s->transfer, url, NULL, timeout_ms) < 0)
        return "out of memory";
    if (handshake_make_key(s->key) < 0)
        return "the kernel gives no random bytes";
    if (handshake_write_request(http_url, s->key, (char *)s->output->data) < 0)
        return "the URL is malformed";
    s->output->len = strlen((char *)s->output->data);
    (void)curl_easy_setopt(s->transfer.easy, CURLOPT_CONNECT_ONLY, 1L);
    return curl_transfer_start(&s->transfer) < 0 ? "out of memory" : NULL;
}

struct stream *stream_open(struct outbound *client, const char *url, uint64_t connect_timeout_ms,
                           const struct stream_owner *owner)
{
    const char *problem = NULL;
    struct stream *s = malloc(sizeof *s);
    if (s == NULL)
        return NULL;
    *s = (struct stream){.fd = -1, .owner = *owner, .transfer = {.client = client, .done = on_connected, .ctx = s}};
    if (url_is_ipc(url))
        connect_ipc(s, url);
    else
        problem = connect_websocket(s, url, connect_timeout_ms);
    if (problem != NULL)
        stream_fail(s, -EIO, problem);
    return s;
}

static void on_poll_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void stream_free(struct stream *s)
{
    const bool is_polled = s->poll.data != NULL;
    if (is_polled)
        uv_close((uv_handle_t *)&s->poll, on_poll_closed);
    if (s->transfer.easy == NULL && s->fd >= 0)
        (void)close(s->fd);
    curl_transfer_close(&s->transfer);
    frames_free(s->frames);
    memory_budget_release(s->transfer.client->options.reply_budget, &s->input_share);
    free(s->input.data);
    while (s->output != NULL)
        drop_first_output(s);
    if (!is_polled)
        free(s);
}
