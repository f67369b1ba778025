/* Runs one HTTP connection: reads its requests in order, enforces its deadlines, and closes it. */
#include "shared/base/fd.h"
#include "shared/http/server_internal.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

/* The read size for connections whose latest request had no priority. It is small because one read may contain
 * pipelined requests, which the connection must then buffer. */
#define SHORT_READ_BYTES ((size_t)16 << 10)
/* The value for TCP_NOTSENT_LOWAT. Without it, the kernel buffers up to 4 MiB for each client that does not read. */
#define KERNEL_UNSENT_BYTES (128 << 10)

static void process_read_ahead(struct http_conn *c);

static uint64_t now_ms(const struct http_conn *c)
{
    return uv_now(c->server->loop);
}

static void on_closed(uv_handle_t *handle)
{
    struct http_conn *c = handle->data;
    struct http_server *s = c->server;
    tls_stream_free(c->tls);
    free(c->read_ahead);
    free(c);
    http_server_on_conn_freed(s);
}

void http_conn_close(struct http_conn *c)
{
    if (c->state == CONN_CLOSED)
        return;
    struct http_request *req = c->req;
    bool is_dispatched = c->state == CONN_BUSY;
    c->state = CONN_CLOSED;
    c->req = NULL;
    *c->link = c->next;
    if (c->next != NULL)
        c->next->link = c->link;
    if (req != NULL) {
        req->conn = NULL;
        req->is_client_closed = true;
        if (!is_dispatched)
            http_request_free(req);
    }
    http_handshake_abandon(c);
    if (c->tls != NULL)
        http_tls_close(c);
    http_conn_drop_output(c);
    uv_close(&c->uv.handle, on_closed);
}

bool http_conn_is_idle(const struct http_conn *c)
{
    return c->state == CONN_HEAD && c->req == NULL && http_conn_unsent_bytes(c) == 0;
}

bool http_conn_is_established(const struct http_conn *c)
{
    bool is_idle_or_served = c->state == CONN_BUSY || (c->state == CONN_HEAD && c->req == NULL);
    return c->was_answered && is_idle_or_served && http_conn_unsent_bytes(c) == 0;
}

void http_conn_start_next(struct http_conn *c)
{
    c->state = CONN_HEAD;
    c->state_since_ms = now_ms(c);
    memset(&c->scan, 0, sizeof c->scan);
    c->message_complete = c->keep_alive = c->has_trailer = false;
    c->framing_bytes = 0;
    llhttp_reset(&c->parser);
}

static void on_shutdown(uv_shutdown_t *req, int status)
{
    struct http_conn *c = req->handle->data;
    if (c->state == CONN_CLOSED)
        return;
    c->state_since_ms = now_ms(c);
    if (status < 0 || c->is_eof)
        http_conn_close(c);
}

static void alloc_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct http_conn *c = handle->data;
    (void)suggested;
    if (!http_fairness_allow_read(c)) {
        *buf = uv_buf_init(NULL, 0); /* An empty buffer skips the read until the loop's next iteration. */
        return;
    }
    const struct http_request *req = c->req;
    if (c->state == CONN_BODY && req->is_classified && req->content_length < req->body_size && c->tls == NULL) {
        /* Read directly into the body buffer, which is already large enough for the whole Content-Length. */
        const size_t left = req->content_length - req->body_len;
        const size_t most = c->has_priority ? HTTP_TURN_BYTES : HTTP_READ_CHUNK_BYTES;
        *buf = uv_buf_init(req->body + req->body_len, (unsigned)(left < most ? left : most));
        return;
    }
    *buf = uv_buf_init(c->server->read_buf, c->has_priority ? HTTP_READ_CHUNK_BYTES : SHORT_READ_BYTES);
}

static void on_read(uv_stream_t *stream, ssize_t nread, const uv_buf_t *buf);

void http_conn_set_reading(struct http_conn *c, bool on)
{
    if (c->state == CONN_CLOSED || c->is_reading == on || (on && c->is_eof))
        return;
    c->is_reading = on;
    if (!on)
        uv_read_stop(&c->uv.stream);
    else if (uv_read_start(&c->uv.stream, alloc_buffer, on_read) < 0)
        http_conn_close(c);
}

/* Shuts down the sending side of a connection that is closing gracefully (CONN_LINGER), but only once all of its output
 * has been passed to libuv. uv_shutdown waits for libuv's own write queue, but not for the parts of long responses that
 * are still in c->output. */
static void shut_down_once_queued(struct http_conn *c)
{
    if (c->state != CONN_LINGER || c->is_send_shut_down || c->output != NULL)
        return;
    c->is_send_shut_down = true;
    if (c->tls != NULL) {
        tls_stream_shutdown(c->tls);
        http_tls_flush(c);
    }
    if (c->state != CONN_CLOSED && uv_shutdown(&c->shutdown, &c->uv.stream, on_shutdown) < 0)
        http_conn_close(c);
}

/* Begins a graceful close: stops parsing requests, sends the queued responses, shuts down the sending side, and waits
 * briefly for the client to close. After an immediate close, a TCP reset could discard a response that the client has
 * not read yet. */
static void begin_linger(struct http_conn *c)
{
    if (c->state == CONN_CLOSED || c->state == CONN_LINGER)
        return;
    c->state = CONN_LINGER;
    c->state_since_ms = now_ms(c);
    c->write_progress_ms = c->state_since_ms;
    c->read_ahead_len = c->read_ahead_off = 0;
    http_conn_set_reading(c, true);
    shut_down_once_queued(c);
}

void http_conn_reject(struct http_conn *c, int status, const char *text)
{
    char head[512], body[128];
    snprintf(body, sizeof body, "%s\n", text);
    size_t body_len = strlen(body);
    const size_t head_len =
        http_format_head(head, sizeof head, status, "text/plain; charset=utf-8", body_len, NULL, 0, "close");
    if (c->req != NULL) {
        const struct http_server_options *o = &c->server->options;
        if (c->state == CONN_BODY && o->on_rejected_body != NULL)
            o->on_rejected_body(o->ctx, c->req, status, text);
        http_request_free(c->req);
        c->req = NULL;
    }
    http_conn_write(c, (struct http_part[]){{head, head_len, NULL}, {body, body_len, NULL}}, 2);
    begin_linger(c);
}

/* Parses bytes of a request's head, and returns how many were consumed. */
static size_t feed_head(struct http_conn *c, char *data, size_t len)
{
    const struct http_server_options *o = &c->server->options;
    size_t used = 0;
    const enum http_scan_result found =
        http_scan_step(&c->scan, data, len, o->max_header_bytes, o->max_header_count + 1, &used);
    if (found == HTTP_SCAN_BAD || found == HTTP_SCAN_TOO_LARGE) {
        if (found == HTTP_SCAN_BAD)
            (void)http_parse_refuse(c, 400, "malformed line in the request's head");
        else
            (void)http_parse_refuse(c, 431, "request head too large");
        return used;
    }
    if (c->scan.bytes == 0)
        return used; /* So far, only blank lines before the request have arrived. */
    if (c->req == NULL) {
        c->req = http_request_new(c);
        if (c->req == NULL) {
            (void)http_parse_refuse(c, 503, "out of memory");
            return used;
        }
        c->req->first_byte_ns = uv_hrtime();
        c->state_since_ms = now_ms(c);
    }
    (void)http_parse_feed(c, data, used);
    if (found == HTTP_SCAN_END && c->state == CONN_HEAD && c->reject_status == 0)
        (void)http_parse_refuse(c, 400, "malformed request head");
    return used;
}

static void dispatch_request(struct http_conn *c)
{
    struct http_request *req = c->req;
    c->message_complete = false;
    c->state = CONN_BUSY;
    if (req->body != NULL)
        req->body[req->body_len] = '\0';
    req->complete_ns = uv_hrtime();
    req->is_dispatched = true;
    c->server->pending_count++;
    c->server->options.handler(c->server->options.ctx, req);
}

/* Parses requests until the data is used up or a request is waiting for its response. Returns how many bytes were
 * consumed. */
static size_t feed(struct http_conn *c, char *data, size_t len)
{
    size_t done = 0;
    c->is_feeding = true;
    while (done < len && (c->state == CONN_HEAD || c->state == CONN_BODY)) {
        if (c->state == CONN_HEAD)
            done += feed_head(c, data + done, len - done);
        else
            done += http_parse_feed(c, data + done, len - done);
        if (c->state == CONN_CLOSED)
            break;
        if (c->reject_status != 0)
            http_conn_reject(c, c->reject_status, c->reject_text);
        else if (c->message_complete)
            dispatch_request(c);
    }
    c->is_feeding = false;
    return done;
}

static void buffer_read_ahead(struct http_conn *c, const char *data, size_t len)
{
    if (c->read_ahead_off > 0) {
        memmove(c->read_ahead, c->read_ahead + c->read_ahead_off, c->read_ahead_len - c->read_ahead_off);
        c->read_ahead_len -= c->read_ahead_off;
        c->read_ahead_off = 0;
    }
    if (c->read_ahead_len + len > c->read_ahead_size) {
        size_t size = c->read_ahead_len + len;
        char *ahead = realloc(c->read_ahead, size);
        if (ahead == NULL) {
            http_conn_close(c);
            return;
        }
        c->read_ahead = ahead;
        c->read_ahead_size = size;
    }
    memcpy(c->read_ahead + c->read_ahead_len, data, len);
    c->read_ahead_len += len;
    if (c->read_ahead_len >= c->server->options.read_ahead_bytes)
        http_conn_set_reading(c, false);
}

/* Parses the buffered pipelined bytes, and resumes reading if the read-ahead buffer is below its limit. */
static void process_read_ahead(struct http_conn *c)
{
    if (c->read_ahead_len > c->read_ahead_off && c->state == CONN_HEAD) {
        c->read_ahead_off += feed(c, c->read_ahead + c->read_ahead_off, c->read_ahead_len - c->read_ahead_off);
        if (c->state == CONN_CLOSED)
            return;
    }
    if (c->read_ahead_off >= c->read_ahead_len) {
        free(c->read_ahead);
        c->read_ahead = NULL;
        c->read_ahead_off = c->read_ahead_len = c->read_ahead_size = 0;
    }
    if (c->read_ahead_len - c->read_ahead_off < c->server->options.read_ahead_bytes)
        http_conn_set_reading(c, true);
    if (c->is_eof && (c->state == CONN_HEAD || c->state == CONN_BODY))
        begin_linger(c);
}

void http_conn_receive_end(struct http_conn *c, int status)
{
    c->is_eof = true;
    c->is_reading = false;
    uv_read_stop(&c->uv.stream);
    if (status == UV_EOF && c->state == CONN_BUSY) {
        if (c->req != NULL)
            c->req->is_client_closed = true;
        return; /* The client may have closed only its sending side, and still read the response. */
    }
    /* After a clean EOF, queued responses are still sent before the connection closes. */
    if (status != UV_EOF || http_conn_unsent_bytes(c) == 0)
        http_conn_close(c);
    else
        begin_linger(c);
}

void http_conn_receive(struct http_conn *c, char *data, size_t len)
{
    size_t used = 0;
    if (c->state != CONN_BUSY)
        used = feed(c, data, len);
    if (c->state == CONN_BUSY && used < len)
        buffer_read_ahead(c, data + used, len - used);
}

static void on_read(uv_stream_t *stream, ssize_t nread, const uv_buf_t *buf)
{
    struct http_conn *c = stream->data;
    if (nread == 0 || nread == UV_ENOBUFS || c->state == CONN_CLOSED)
        return;
    if (nread < 0) {
        http_conn_receive_end(c, (int)nread);
        return;
    }
    http_fairness_count_read(c, (size_t)nread);
    if (!c->has_read_first_byte && buf->base[0] == TLS_FIRST_BYTE && c->server->tls != NULL &&
        c->uv.handle.type == UV_TCP)
        http_handshake_begin(c);
    c->has_read_first_byte = true;
    if (c->state == CONN_LINGER || c->state == CONN_CLOSED)
        return;
    if (c->state == CONN_HANDSHAKE) {
        http_handshake_receive(c, buf->base, (size_t)nread);
    } else if (c->tls != NULL) {
        tls_stream_set_input(c->tls, buf->base, (size_t)nread);
        http_tls_decrypt(c);
    } else {
        http_conn_receive(c, buf->base, (size_t)nread);
    }
}

void http_conn_answered(struct http_conn *c)
{
    if (c->state != CONN_BUSY)
        return;
    if (!c->keep_alive) {
        begin_linger(c);
        return;
    }
    if (http_conn_unsent_bytes(c) > c->server->options.write_queue_bytes)
        return; /* http_conn_on_written calls this again once the client has read more of its responses. */
    c->was_answered = true;
    http_conn_start_next(c);
    if (!c->is_feeding)
        process_read_ahead(c);
}

void http_conn_on_written(struct http_conn *c)
{
    c->write_progress_ms = now_ms(c);
    shut_down_once_queued(c);
    if (c->state == CONN_BUSY && c->req == NULL)
        http_conn_answered(c);
}

void http_conn_check_deadline(struct http_conn *c, uint64_t now, uint64_t write_timeout_ms)
{
    const struct http_server_options *o = &c->server->options;
    size_t queued = http_conn_unsent_bytes(c);
    uint64_t age_ms = now - c->state_since_ms;
    if (queued != c->write_queue_seen) {
        c->write_queue_seen = queued;
        c->write_progress_ms = now;
    }
    if (queued > 0 && now - c->write_progress_ms > write_timeout_ms) {
        http_conn_close(c);
        return;
    }
    bool is_idle_too_long = c->state == CONN_HEAD && c->req == NULL && age_ms > o->idle_timeout_ms;
    bool is_linger_over = c->state == CONN_LINGER && queued == 0 && age_ms > HTTP_LINGER_MS;
    bool is_head_late = c->state == CONN_HEAD && c->req != NULL && age_ms > o->header_timeout_ms;
    bool is_body_late = c->state == CONN_BODY && age_ms > o->body_timeout_ms;
    if (is_idle_too_long || is_linger_over)
        http_conn_close(c);
    else if (c->state == CONN_HANDSHAKE && age_ms > o->handshake_timeout_ms)
        http_handshake_fail(c, "the handshake took too long");
    else if (is_head_late || is_body_late)
        http_conn_reject(c, 408, "the request took too long to arrive");
}

int http_conn_open(struct http_server *s, int fd, http_guard_fn guard)
{
    int domain = 0;
    socklen_t len = sizeof domain;
    int rc = -ENOMEM;
    struct http_conn *c = calloc(1, sizeof *c);
    if (c == NULL)
        goto fail;
    c->is_guarded = guard != NULL;
    c->refusal = guard != NULL ? guard(fd) : NULL;
    if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &len) == 0 && domain == AF_UNIX) {
        uv_pipe_init(s->loop, &c->uv.pipe, 0);
        rc = uv_pipe_open(&c->uv.pipe, fd);
    } else {
        uv_tcp_init(s->loop, &c->uv.tcp);
        rc = uv_tcp_open(&c->uv.tcp, fd);
        if (rc == 0)
            uv_tcp_nodelay(&c->uv.tcp, 1);
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){KERNEL_UNSENT_BYTES}, sizeof(int));
    }
    c->uv.handle.data = c;
    c->server = s;
    s->conn_count++;
    c->link = &s->conns;
    c->next = s->conns;
    if (c->next != NULL)
        c->next->link = &c->next;
    s->conns = c;
    c->write_progress_ms = uv_now(s->loop);
    llhttp_init(&c->parser, HTTP_REQUEST, &s->settings);
    c->parser.data = c;
    http_conn_start_next(c);
    if (rc < 0) {
        http_conn_close(c);
        goto fail_fd;
    }
    http_conn_set_reading(c, true);
    return 0;
fail:
    free(c);
fail_fd:
    fd_close(&fd);
    return rc;
}
