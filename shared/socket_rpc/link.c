#include "shared/socket_rpc/link.h"

#include "shared/base/err.h"
#include "shared/base/url.h"
#include "shared/curl/authorities.h"
#include "shared/curl/name_lookups.h"
#include "shared/json/json_scan.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* What one link may do in one turn of the loop. */
#define READ_BYTES ((size_t)32 << 10)
#define READS_MAX 16
#define WRITE_BYTES ((size_t)256 << 10)
#define WRITES_MAX 16

/* A longer message is taken for the answer without a look. */
#define NOTIFICATION_MAX_BYTES ((size_t)64 << 10)

/* ---- the outcome ---- */

/* An answer that has come before the end stays the reply. */
__attribute__((format(printf, 3, 4))) static void fail(struct link *l, int rc, const char *format, ...)
{
    va_list args;
    l->state = LINK_ENDED;
    if (l->has_reply)
        return;
    l->has_reply = true;
    l->reply = (struct socket_reply){.rc = rc};
    va_start(args, format);
    (void)vsnprintf(l->reply.text, sizeof l->reply.text, format, args);
    va_end(args);
}

static void fail_with_code(struct link *l, int rc)
{
    if (rc == -EMSGSIZE)
        fail(l, OC_ERANGE, "the answer is larger than %zu bytes", l->context->reply_max_bytes);
    else
        fail(l, -EIO, "%s", err_text(rc));
}

static void end_with_status(struct link *l, int status)
{
    l->state = LINK_ENDED;
    if (!l->has_reply)
        l->reply = (struct socket_reply){.status = status};
    l->has_reply = true;
}

/* ---- receiving ---- */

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

/* Takes over the text, which has room for a NUL. */
static void take_message(struct link *l, char *text, size_t len)
{
    if (is_notification(text, len)) {
        free(text);
    } else if (!l->awaits_answer) {
        free(text);
        fail(l, -EIO, "the server answered before it was asked");
    } else {
        text[len] = '\0';
        l->reply = (struct socket_reply){.status = 200, .body = text, .body_len = len};
        l->has_reply = true;
        l->awaits_answer = false;
        if (l->out != NULL) /* it has not read all of the request */
            l->state = LINK_ENDED;
    }
}

static void on_frame(void *ctx, enum wslay_opcode opcode, const uint8_t *payload, size_t len)
{
    struct link *l = ctx;
    if (l->state != LINK_OPEN || opcode == WSLAY_PONG)
        return;
    if (opcode == WSLAY_PING) { /* it is enough to answer the latest */
        memcpy(l->ping, payload, len);
        l->ping_len = len;
        l->owes_pong = true;
    } else if (opcode != WSLAY_CONNECTION_CLOSE) {
        take_message(l, (char *)frames_keep_message(l->frames), len);
    } else if (len >= 2 && (payload[0] << 8 | payload[1]) == WSLAY_CODE_MESSAGE_TOO_BIG) {
        end_with_status(l, 413);
    } else {
        fail(l, -ECONNRESET, "the server closed the WebSocket");
    }
}

static int take_frames(struct link *l, const char *data, size_t len)
{
    int rc = frames_read(l->frames, (const uint8_t *)data, len, on_frame, l);
    l->is_answering |= frames_is_inside_message(l->frames);
    return rc;
}

/* Appends to `in`, and ends it with a NUL. */
static int keep_bytes(struct link *l, const char *data, size_t len, size_t max_bytes)
{
    if (len > max_bytes - l->in_len)
        return -EMSGSIZE;
    if (l->in_len + len >= l->in_size) {
        const size_t size = 2 * l->in_len + len + 1;
        char *grown = realloc(l->in, size);
        if (grown == NULL)
            return -ENOMEM;
        l->in = grown;
        l->in_size = size;
    }
    *(char *)mempcpy(l->in + l->in_len, data, len) = '\0';
    l->in_len += len;
    return 0;
}

static char *give_away_bytes(struct link *l)
{
    char *bytes = l->in;
    l->in = NULL;
    l->in_len = l->in_size = 0;
    return bytes;
}

static int take_stream(struct link *l, const char *data, size_t len)
{
    for (const char *end = data + len; data < end && l->state == LINK_OPEN;) {
        if (l->stream.depth == 0 && (*data == '\n' || *data == '\r' || *data == ' ' || *data == '\t')) {
            data++;
            continue;
        }
        const ssize_t n = json_stream_take(&l->stream, data, (size_t)(end - data));
        int rc = n < 0 ? (int)n : keep_bytes(l, data, (size_t)n, l->context->reply_max_bytes);
        if (rc < 0)
            return rc;
        data += n;
        l->is_answering = true;
        const size_t message_len = l->in_len;
        if (l->stream.depth == 0)
            take_message(l, give_away_bytes(l), message_len);
    }
    return 0;
}

/* A refusal that is not about WebSocket counts as it does over HTTP. */
static void check_greeting(struct link *l)
{
    char error[128];
    const int status = handshake_find_status(l->in);
    if (status == 401 || status == 403 || status >= 429)
        end_with_status(l, status);
    else if (handshake_check_answer(l->in, l->key, error, sizeof error) < 0)
        fail(l, -EIO, "%s", error);
    else
        l->state = LINK_OPEN;
    free(give_away_bytes(l));
}

/* Takes single bytes, because a frame may follow at once. */
static int take_greeting(struct link *l, const char *data, size_t len)
{
    for (; len > 0 && l->state == LINK_GREETING; data++, len--) {
        int rc = keep_bytes(l, data, 1, HANDSHAKE_HEAD_SIZE);
        if (rc < 0)
            return rc == -EMSGSIZE ? OC_EPROTO : rc;
        if (l->in_len >= 4 && memcmp(l->in + l->in_len - 4, "\r\n\r\n", 4) == 0)
            check_greeting(l);
    }
    return l->state == LINK_OPEN ? take_frames(l, data, len) : 0;
}

/* Returns the number of bytes, 0 at the end of the stream, or -errno. */
static ssize_t socket_read(struct link *l, char *buf, size_t size)
{
    if (l->easy == NULL) {
        ssize_t n = recv(l->fd, buf, size, 0);
        return n < 0 ? -errno : n;
    }
    CURLcode code = curl_easy_recv(l->easy, buf, size, &size);
    return code == CURLE_OK ? (ssize_t)size : code == CURLE_AGAIN ? -EAGAIN : -ECONNRESET;
}

/* Returns whether it has had its share, and more may wait. */
static bool read_some(struct link *l)
{
    char buf[READ_BYTES];
    for (int i = 0; i < READS_MAX; i++) {
        const ssize_t n = socket_read(l, buf, sizeof buf);
        if (n <= 0) {
            if (n != -EAGAIN)
                fail(l, -ECONNRESET, "the server closed the connection");
            return false;
        }
        int rc = l->state == LINK_GREETING ? take_greeting(l, buf, (size_t)n)
                 : l->easy != NULL         ? take_frames(l, buf, (size_t)n)
                                           : take_stream(l, buf, (size_t)n);
        if (rc < 0)
            fail_with_code(l, rc);
        if (l->state == LINK_ENDED)
            return false;
    }
    return true;
}

/* ---- sending ---- */

static void fill_out(struct link *l, enum wslay_opcode opcode, const void *data, size_t len)
{
    l->out = malloc(len + FRAMES_HEADER_MAX_BYTES);
    l->out_sent_bytes = 0;
    if (l->out == NULL) {
        fail_with_code(l, -ENOMEM);
    } else if (l->easy != NULL) {
        l->out_len = frames_write(l->frames, opcode, data, len, l->out);
    } else {
        *(char *)mempcpy(l->out, data, len) = '\n';
        l->out_len = len + 1;
    }
}

static bool has_output(struct link *l)
{
    if (l->out == NULL && l->state == LINK_OPEN && l->owes_pong) {
        fill_out(l, WSLAY_PONG, l->ping, l->ping_len);
        l->owes_pong = false;
    } else if (l->out == NULL && l->state == LINK_OPEN && l->request != NULL) {
        fill_out(l, WSLAY_TEXT_FRAME, l->request, l->request_len);
        l->request = NULL;
        l->awaits_answer = true;
    }
    return l->out != NULL && l->state != LINK_ENDED;
}

/* Returns the number of bytes or -errno. */
static ssize_t socket_write(struct link *l, const uint8_t *data, size_t len)
{
    if (l->easy == NULL) {
        ssize_t n = send(l->fd, data, len, MSG_NOSIGNAL);
        return n < 0 ? -errno : n;
    }
    CURLcode code = curl_easy_send(l->easy, data, len, &len);
    return code == CURLE_OK ? (ssize_t)len : code == CURLE_AGAIN ? -EAGAIN : -ECONNRESET;
}

static void write_some(struct link *l)
{
    for (int i = 0; i < WRITES_MAX && has_output(l); i++) {
        const size_t left = l->out_len - l->out_sent_bytes;
        const ssize_t n = socket_write(l, l->out + l->out_sent_bytes, left < WRITE_BYTES ? left : WRITE_BYTES);
        if (n == -EAGAIN)
            return;
        if (n < 0) {
            (void)read_some(l); /* the server may have said why */
            fail(l, -ECONNRESET, "the server closed the connection");
            return;
        }
        l->out_sent_bytes += (size_t)n;
        if (l->out_sent_bytes == l->out_len) {
            free(l->out);
            l->out = NULL;
        }
    }
}

/* TLS may hold bytes that the socket no longer shows. To wait for "writable" then brings the next turn. */
static void flush(struct link *l, bool has_unread)
{
    write_some(l);
    struct epoll_event wanted = {.events = EPOLLIN | (has_output(l) || has_unread ? EPOLLOUT : 0), .data.fd = l->fd};
    if (l->state == LINK_ENDED || wanted.events == l->polled_events)
        return;
    if (epoll_ctl(l->context->epoll_fd, l->polled_events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, l->fd, &wanted) < 0)
        fail_with_code(l, -errno);
    else
        l->polled_events = wanted.events;
}

void link_advance(struct link *l)
{
    if (l->state == LINK_GREETING || l->state == LINK_OPEN)
        flush(l, read_some(l));
}

void link_ask(struct link *l, const char *request, size_t len)
{
    l->request = request;
    l->request_len = len;
    l->is_answering = false;
    if (l->state == LINK_OPEN)
        flush(l, (l->polled_events & EPOLLOUT) != 0);
}

/* ---- connecting ---- */

static void dial_ipc(struct link *l)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const size_t len = strlen(l->url);
    int error = ENAMETOOLONG;
    if (len < sizeof address.sun_path) {
        memcpy(address.sun_path, l->url, len);
        l->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        error = l->fd < 0 || connect(l->fd, (const struct sockaddr *)&address, sizeof address) < 0 ? errno : 0;
    }
    if (error == 0)
        l->state = LINK_OPEN;
    else if (error == EACCES || error == EPERM)
        fail(l, -EIO,
             "user %u may not connect to %s: allow it to write to that socket and to enter the directories above it, "
             "or use http:// or ws://",
             (unsigned)geteuid(), l->url);
    else
        fail(l, error == ENOENT || error == ECONNREFUSED ? -ECONNRESET : -EIO, "cannot connect to %s: %s", l->url,
             error == EAGAIN ? "the server accepts no more connections" : strerror(error));
}

/* Debian 12 builds libcurl without WebSocket, so libcurl only connects. */
static void dial_websocket(struct link *l)
{
    char http_url[URL_HTTP_SIZE];
    url_websocket_to_http(l->url, http_url);
    l->out = malloc(HANDSHAKE_HEAD_SIZE);
    l->frames = frames_new(WEBSOCKET_CLIENT, l->context->reply_max_bytes);
    l->easy = curl_easy_init();
    int rc = l->out == NULL || l->frames == NULL || l->easy == NULL ? -ENOMEM : handshake_make_key(l->key);
    if (rc < 0) {
        fail_with_code(l, rc);
        return;
    }
    if (handshake_write_request(http_url, l->key, (char *)l->out) < 0) {
        fail(l, -EIO, "the URL is malformed");
        return;
    }
    l->out_len = strlen((char *)l->out);
    (void)curl_easy_setopt(l->easy, CURLOPT_URL, http_url);
    (void)curl_easy_setopt(l->easy, CURLOPT_CONNECT_ONLY, 1L);
    (void)curl_easy_setopt(l->easy, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(l->easy, CURLOPT_PROXY, ""); /* ignore the proxies of the environment */
    (void)curl_easy_setopt(l->easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    (void)curl_easy_setopt(l->easy, CURLOPT_ERRORBUFFER, l->curl_error);
    (void)curl_easy_setopt(l->easy, CURLOPT_PRIVATE, l);
    name_lookups_limit(l->easy, http_url);
    authorities_apply(l->easy);
    if (curl_multi_add_handle(l->context->multi, l->easy) != CURLM_OK)
        fail_with_code(l, -ENOMEM);
}

/* The transfer stays in the multi handle, because to remove it closes the connection. */
void link_finish_dial(struct link *l, CURLcode code)
{
    if (code == CURLE_OK)
        code = curl_easy_getinfo(l->easy, CURLINFO_ACTIVESOCKET, &l->fd);
    if (code == CURLE_OK && l->fd < 0)
        code = CURLE_COULDNT_CONNECT;
    if (code != CURLE_OK) {
        fail(l,
             code == CURLE_COULDNT_CONNECT      ? -ECONNRESET
             : code == CURLE_OPERATION_TIMEDOUT ? -ETIMEDOUT
                                                : -EIO,
             "%s", l->curl_error[0] != '\0' ? l->curl_error : curl_easy_strerror(code));
        return;
    }
    l->state = LINK_GREETING;
    flush(l, false);
}

struct link *link_open(const struct link_context *context, const char *url)
{
    const size_t url_size = strlen(url) + 1;
    struct link *l = calloc(1, sizeof *l + url_size);
    if (l == NULL)
        return NULL;
    memcpy(l->url, url, url_size);
    l->context = context;
    l->fd = -1;
    if (url_is_ipc(url))
        dial_ipc(l);
    else
        dial_websocket(l);
    return l;
}

void link_free(struct link *l)
{
    if (l->polled_events != 0)
        (void)epoll_ctl(l->context->epoll_fd, EPOLL_CTL_DEL, l->fd, NULL);
    if (l->easy != NULL) {
        (void)curl_multi_remove_handle(l->context->multi, l->easy);
        curl_easy_cleanup(l->easy);
    } else if (l->fd >= 0) {
        (void)close(l->fd);
    }
    frames_free(l->frames);
    free(l->reply.body);
    free(l->out);
    free(l->in);
    free(l);
}
