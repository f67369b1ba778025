/* Sends responses. A short response is written to the socket immediately. A long one is sent in slices, only as fast as
 * its client reads and round-robin with the other long responses, so that many readers cannot monopolize the event
 * loop. */
#include "shared/http/server_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct pending_write {
    uv_write_t req;
    char unsent[];
};

struct http_output {
    struct http_output *next;
    struct http_part rest; /* The unsent remainder of one response part. It holds a reference to its buffer. */
};

static const char *status_text(int status)
{
    static const struct {
        int status;
        const char *text;
    } table[] = {
        {200, "OK"},
        {204, "No Content"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {408, "Request Timeout"},
        {413, "Request Entity Too Large"},
        {415, "Unsupported Media Type"},
        {417, "Expectation Failed"},
        {426, "Upgrade Required"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {502, "Bad Gateway"},
        {503, "Service Unavailable"},
        {504, "Gateway Timeout"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        if (table[i].status == status)
            return table[i].text;
    return "Unknown";
}

size_t http_format_head(char *buf, size_t size, int status, const char *content_type, size_t body_len,
                        const char *const *extra, size_t extra_count, const char *connection)
{
    char length[48] = "";
    if (body_len != HTTP_LENGTH_UNKNOWN)
        snprintf(length, sizeof length, "Content-Length: %zu\r\n", body_len);
    int n = snprintf(buf, size, "HTTP/1.1 %d %s\r\n%s%s%s%s%s%s%s", status, status_text(status),
                     content_type != NULL ? "Content-Type: " : "", content_type != NULL ? content_type : "",
                     content_type != NULL ? "\r\n" : "", length, connection != NULL ? "Connection: " : "",
                     connection != NULL ? connection : "", connection != NULL ? "\r\n" : "");
    size_t len = n > 0 && (size_t)n < size ? (size_t)n : 0;
    for (size_t i = 0; i < extra_count; i++) {
        size_t add = strlen(extra[i]);
        if (len + add + 2 >= size)
            break;
        memcpy(buf + len, extra[i], add);
        len += add;
    }
    buf[len] = '\r';
    buf[len + 1] = '\n';
    return len + 2;
}

size_t http_conn_unsent_bytes(const struct http_conn *c)
{
    return uv_stream_get_write_queue_size(&c->uv.stream) + c->output_bytes;
}

static void on_write_turn(uv_idle_t *idle);

static void enqueue_writer(struct http_conn *c)
{
    struct http_server *s = c->server;
    if (c->is_writer || c->output == NULL || uv_stream_get_write_queue_size(&c->uv.stream) > 0)
        return;
    c->is_writer = true;
    c->next_writer = NULL;
    *s->writers_end = c;
    s->writers_end = &c->next_writer;
    uv_idle_start(&s->write_turn, on_write_turn);
}

static void dequeue_writer(struct http_conn *c)
{
    struct http_server *s = c->server;
    struct http_conn **link = &s->writers;
    while (*link != c)
        link = &(*link)->next_writer;
    *link = c->next_writer;
    if (c->next_writer == NULL)
        s->writers_end = link;
    c->is_writer = false;
}

static void on_written(uv_write_t *req, int status)
{
    struct http_conn *c = req->handle->data;
    free(req);
    if (c->state == CONN_CLOSED)
        return;
    if (status < 0) {
        http_conn_close(c);
        return;
    }
    enqueue_writer(c);
    http_conn_on_written(c);
}

/* Copies the last `unsent` bytes of `bufs` into libuv's write queue. Returns false on failure. */
static bool queue_rest(struct http_conn *c, const uv_buf_t *bufs, unsigned count, size_t unsent)
{
    struct pending_write *w = malloc(sizeof *w + unsent);
    if (w == NULL)
        return false;
    for (size_t left = unsent; left > 0 && count > 0;) {
        const uv_buf_t *last = &bufs[--count];
        const size_t len = last->len < left ? last->len : left;
        left -= len;
        if (len > 0)
            memcpy(w->unsent + left, last->base + last->len - len, len);
    }
    const uv_buf_t rest = uv_buf_init(w->unsent, (unsigned)unsent);
    if (uv_stream_get_write_queue_size(&c->uv.stream) == 0)
        c->write_progress_ms = uv_now(c->server->loop);
    if (uv_write(&w->req, &c->uv.stream, &rest, 1, on_written) == 0)
        return true;
    free(w);
    return false;
}

void http_conn_send(struct http_conn *c, const uv_buf_t *bufs, unsigned count)
{
    size_t unsent = 0;
    if (c->state == CONN_CLOSED)
        return;
    for (unsigned i = 0; i < count; i++)
        unsent += bufs[i].len;
    const int rc = uv_try_write(&c->uv.stream, bufs, count);
    if (rc > 0)
        unsent -= (size_t)rc;
    if ((rc < 0 && rc != UV_EAGAIN) || (unsent > 0 && !queue_rest(c, bufs, count, unsent)))
        http_conn_close(c);
}

static void send_clear_text(struct http_conn *c, const uv_buf_t *bufs, unsigned count)
{
    if (c->tls != NULL)
        http_tls_send(c, bufs, count);
    else
        http_conn_send(c, bufs, count);
}

static uv_buf_t as_uv_buf(const char *at, size_t len)
{
    return uv_buf_init((char *)(uintptr_t)at, (unsigned)len);
}

/* Removes `len` bytes from the front of the first queued part, and frees the part once it is empty. */
static void consume_output(struct http_conn *c, size_t len)
{
    struct http_output *first = c->output;
    c->output_bytes -= len;
    first->rest.at += len;
    first->rest.len -= len;
    if (first->rest.len > 0)
        return;
    c->output = first->next;
    http_buffer_unref(first->rest.buffer);
    free(first);
}

static void send_slice(struct http_conn *c)
{
    const size_t len = c->output->rest.len < HTTP_SLICE_BYTES ? c->output->rest.len : HTTP_SLICE_BYTES;
    const uv_buf_t slice = as_uv_buf(c->output->rest.at, len);
    send_clear_text(c, &slice, 1);
    if (c->state == CONN_CLOSED)
        return;
    consume_output(c, len);
    enqueue_writer(c);
    http_conn_on_written(c);
}

static void on_write_turn(uv_idle_t *idle)
{
    struct http_server *s = idle->data;
    for (size_t i = 0; i < HTTP_TURN_BYTES / HTTP_SLICE_BYTES && s->writers != NULL; i++) {
        struct http_conn *c = s->writers;
        dequeue_writer(c);
        send_slice(c);
    }
    if (s->writers == NULL)
        uv_idle_stop(idle);
}

/* Appends a part to c->output, and copies its bytes unless they are in an http_buffer. Returns false if memory or the
 * response budget is exhausted. */
static bool queue_output(struct http_conn *c, struct http_part part)
{
    struct http_output *output = malloc(sizeof *output);
    if (output == NULL)
        return false;
    if (part.buffer != NULL) {
        http_buffer_ref(part.buffer);
    } else if ((part.buffer = http_buffer_copy(&c->server->answers, part.at, part.len)) != NULL) {
        part.at = part.buffer->data;
    } else {
        free(output);
        return false;
    }
    *output = (struct http_output){.rest = part};
    if (c->output == NULL)
        c->output = output;
    else
        c->output_last->next = output;
    c->output_last = output;
    c->output_bytes += part.len;
    return true;
}

void http_conn_write(struct http_conn *c, const struct http_part *parts, size_t count)
{
    uv_buf_t bufs[1 + HTTP_PARTS_MAX];
    size_t len = 0;
    if (c->state == CONN_CLOSED)
        return;
    for (size_t i = 0; i < count; i++) {
        bufs[i] = as_uv_buf(parts[i].at, parts[i].len);
        len += parts[i].len;
    }
    if (c->output == NULL && len <= HTTP_SLICE_BYTES) {
        send_clear_text(c, bufs, (unsigned)count);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (parts[i].len > 0 && !queue_output(c, parts[i])) {
            http_conn_close(c);
            return;
        }
    }
    enqueue_writer(c);
}

void http_conn_drop_output(struct http_conn *c)
{
    if (c->is_writer)
        dequeue_writer(c);
    while (c->output != NULL)
        consume_output(c, c->output->rest.len);
}
