/* Implements the request accessors and the response functions of server.h. */
#include "shared/http/server_internal.h"

#include "shared/base/invariant.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define TEXT_FIRST_BYTES 1024
#define STREAM_SEND_BUFFER_BYTES (32 << 10)

struct http_request *http_request_new(struct http_conn *c)
{
    struct http_server *s = c->server;
    struct http_request *req = calloc(1, sizeof *req + s->options.max_header_count * sizeof *req->headers);
    if (req == NULL)
        return NULL;
    req->server = s;
    req->conn = c;
    return req;
}

void http_request_free(struct http_request *req)
{
    struct http_server *s = req->server;
    http_body_release(req);
    if (req->is_dispatched)
        s->pending_count--;
    free(req->text);
    free(req);
    http_server_maybe_free(s);
}

int http_request_append(struct http_request *req, const char *at, size_t len)
{
    if (req->text_len + len > req->text_size) {
        size_t size = req->text_size == 0 ? TEXT_FIRST_BYTES : req->text_size;
        while (size < req->text_len + len)
            size *= 2;
        char *text = realloc(req->text, size);
        if (text == NULL)
            return -ENOMEM;
        req->text = text;
        req->text_size = (uint32_t)size;
    }
    memcpy(req->text + req->text_len, at, len);
    req->text_len += (uint32_t)len;
    return 0;
}

const char *http_request_method(const struct http_request *req)
{
    return llhttp_method_name((llhttp_method_t)req->method);
}

const char *http_request_path(const struct http_request *req)
{
    return req->text;
}

const char *http_request_query(const struct http_request *req)
{
    return req->text + req->query;
}

const char *http_request_header(const struct http_request *req, const char *name)
{
    for (uint32_t i = 0; i < req->header_count; i++)
        if (strcasecmp(req->text + req->headers[i].name, name) == 0)
            return req->text + req->headers[i].value;
    return NULL;
}

char *http_request_body(struct http_request *req, size_t *ret_len)
{
    static char empty[1];
    *ret_len = req->body_len;
    return req->body != NULL ? req->body : empty;
}

uint64_t http_request_first_byte_ns(const struct http_request *req)
{
    return req->first_byte_ns;
}

uint64_t http_request_complete_ns(const struct http_request *req)
{
    return req->complete_ns;
}

bool http_request_client_closed(const struct http_request *req)
{
    return req->is_client_closed;
}

bool http_request_has_priority(const struct http_request *req)
{
    return req->has_priority;
}

bool http_request_is_guarded(const struct http_request *req)
{
    return req->conn != NULL && req->conn->is_guarded;
}

bool http_request_is_from_loopback(const struct http_request *req)
{
    return req->conn != NULL && http_conn_locate_peer(req->conn) == HTTP_PEER_LOOPBACK &&
           http_request_header(req, "forwarded") == NULL && http_request_header(req, "x-forwarded-for") == NULL &&
           http_request_header(req, "x-real-ip") == NULL;
}

void http_request_peer(const struct http_request *req, char *ret, size_t size)
{
    ret[0] = '\0';
    if (req->conn != NULL)
        http_conn_peer(req->conn, ret, size);
}

bool http_request_peer_uid(const struct http_request *req, uint32_t *ret_uid)
{
    struct ucred peer;
    socklen_t len = sizeof peer;
    uv_os_fd_t fd;
    const struct http_conn *c = req->conn;
    if (c == NULL || c->uv.handle.type != UV_NAMED_PIPE || uv_fileno(&c->uv.handle, &fd) != 0 ||
        getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0)
        return false;
    *ret_uid = peer.uid;
    return true;
}

bool http_request_is_disconnected(const struct http_request *req)
{
    return req->conn == NULL;
}

void http_request_set_data(struct http_request *req, void *data)
{
    req->data = data;
}

void *http_request_data(const struct http_request *req)
{
    return req->data;
}

void http_request_add_header(struct http_request *req, const char *line)
{
    if (req->extra_count < HTTP_EXTRA_HEADERS_MAX)
        req->extra[req->extra_count++] = line;
}

void http_respond_parts(struct http_request *req, int status, const char *content_type, const struct http_part *parts,
                        size_t count)
{
    struct http_conn *c = req->conn;
    char head[HTTP_HEAD_MAX_BYTES];
    struct http_part all[1 + HTTP_PARTS_MAX];
    size_t len = 0;
    INVARIANT(count <= HTTP_PARTS_MAX, "an answer has few parts");
    if (c == NULL) {
        http_request_free(req);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        all[1 + i] = parts[i];
        len += parts[i].len;
    }
    if (!c->server->accepting || c->is_eof)
        c->keep_alive = c->keep_alive && c->read_ahead_len > c->read_ahead_off;
    const char *connection = NULL;
    if (!c->keep_alive)
        connection = "close";
    else if (req->http_minor == 0)
        connection = "keep-alive";
    const size_t head_len =
        http_format_head(head, sizeof head, status, content_type, len, req->extra, req->extra_count, connection);
    all[0] = (struct http_part){head, head_len, NULL};
    c->req = NULL;
    http_conn_write(c, all, req->method == HTTP_HEAD ? 1 : 1 + count);
    http_request_free(req); /* The request is freed after the write, because the response may point into it. */
    http_conn_answered(c);
}

void http_respond(struct http_request *req, int status, const char *content_type, const void *body, size_t len)
{
    http_respond_parts(req, status, content_type, &(struct http_part){body, len, NULL}, 1);
}

void http_respond_text(struct http_request *req, int status, const char *text)
{
    http_respond(req, status, "text/plain; charset=utf-8", text, strlen(text));
}

void http_respond_owned(struct http_request *req, int status, const char *content_type, char *body, size_t len)
{
    if (len <= HTTP_SLICE_BYTES || req->conn == NULL) {
        http_respond(req, status, content_type, body, len);
        free(body);
        return;
    }
    struct http_buffer *buffer = http_buffer_new(&req->server->answers, body, len);
    if (buffer != NULL)
        http_respond_parts(req, status, content_type, &(struct http_part){buffer->data, len, buffer}, 1);
    else
        http_respond_text(req, 503, HTTP_TOO_MANY_ANSWERS "\n");
    http_buffer_unref(buffer);
}

int http_respond_upgrade(struct http_request *req, const char *head, size_t len)
{
    int fd, rc = -EPIPE;
    if (req->conn != NULL && req->conn->tls == NULL && uv_fileno(&req->conn->uv.handle, &fd) == 0 &&
        send(fd, head, len, MSG_NOSIGNAL) == (ssize_t)len) {
        rc = fcntl(fd, F_DUPFD_CLOEXEC, 0); /* The fd is duplicated, because libuv closes the original. */
        rc = rc < 0 ? -errno : rc;
    }
    http_respond_abort(req);
    return rc;
}

void http_stream_begin(struct http_request *req, const char *content_type)
{
    /* A small send buffer keeps the kernel from holding megabytes for a client that does not read. */
    int buffer_bytes = STREAM_SEND_BUFFER_BYTES;
    char head[HTTP_HEAD_MAX_BYTES];
    /* The request body is freed now. Otherwise it would count towards the server's memory limit for request bodies for
     * as long as the stream lasts. */
    http_body_release(req);
    if (req->conn == NULL)
        return;
    (void)uv_send_buffer_size(&req->conn->uv.handle, &buffer_bytes);
    size_t len = http_format_head(head, sizeof head, 200, content_type, HTTP_LENGTH_UNKNOWN, req->extra,
                                  req->extra_count, "close");
    http_conn_write(req->conn, &(struct http_part){head, len, NULL}, 1);
}

bool http_stream_send(struct http_request *req, const void *data, size_t len, size_t queue_max_bytes)
{
    if (req->is_client_closed || !req->server->accepting)
        return false;
    if (len > 0)
        http_conn_write(req->conn, &(struct http_part){data, len, NULL}, 1);
    return !req->is_client_closed && http_conn_unsent_bytes(req->conn) <= queue_max_bytes;
}

void http_respond_abort(struct http_request *req)
{
    struct http_conn *c = req->conn;
    if (c != NULL) {
        c->req = NULL;
        http_conn_close(c);
    }
    http_request_free(req);
}
