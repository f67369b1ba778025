/* Manages the memory for request bodies. Priority requests and ordinary requests have separate budgets, so neither kind
 * can exhaust the other's memory. A body is charged for the bytes that have arrived, not for its declared
 * Content-Length. */
#include "shared/http/server_internal.h"

#include <stdlib.h>
#include <string.h>

/* Request bodies up to this size do not count towards the memory limits for bodies, because the connection limit
 * already bounds their total. */
#define SMALL_BODY_BYTES ((size_t)8 << 10)
/* The body buffer of a priority request is reused for the next one, up to this size. Reuse avoids a page fault for
 * every 4 KiB of a large commit. */
#define SPARE_MAX_BYTES ((size_t)16 << 20)

void http_body_classify(struct http_conn *c)
{
    const struct http_server_options *o = &c->server->options;
    struct http_request *req = c->req;
    if (req->is_classified)
        return;
    req->is_classified = true;
    c->has_priority = req->has_priority = o->has_priority != NULL && o->has_priority(o->ctx, req);
}

static void use_spare_buffer(struct http_request *req)
{
    struct http_server *s = req->server;
    if (s->spare_size <= req->body_size)
        return;
    if (req->body_len > 0)
        memcpy(s->spare, req->body, req->body_len);
    free(req->body);
    req->body = s->spare;
    req->body_size = s->spare_size;
    s->spare = NULL;
    s->spare_size = 0;
}

/* Grows the body buffer to hold `len` bytes and a NUL. Returns false if out of memory. */
static bool reserve(struct http_request *req, size_t len)
{
    size_t size = 2 * len;
    if (len < req->body_size)
        return true;
    if (!req->is_classified)
        size = len + 1;
    else if (req->content_length != HTTP_LENGTH_UNKNOWN)
        size = req->content_length + 1;
    if (req->has_priority)
        use_spare_buffer(req);
    if (size <= req->body_size)
        return true;
    char *body = realloc(req->body, size);
    if (body == NULL)
        return false;
    req->body = body;
    req->body_size = size;
    return true;
}

/* Frees memory for the body of c's request, by rejecting the oldest other incomplete request of the same kind (priority
 * or ordinary). Without this, clients that never finish their bodies could hold all the memory for that kind until they
 * time out. Returns false if there is no request to reject. */
static bool drop_oldest_body(const struct http_conn *c)
{
    struct http_conn *oldest = NULL;
    for (struct http_conn *other = c->server->conns; other != NULL; other = other->next) {
        if (other == c || other->state != CONN_BODY || other->req->counted_bytes == 0 ||
            other->req->has_priority != c->req->has_priority)
            continue;
        if (oldest == NULL || other->state_since_ms <= oldest->state_since_ms)
            oldest = other;
    }
    if (oldest != NULL)
        http_conn_reject(oldest, 503, HTTP_TOO_MANY_BODIES);
    return oldest != NULL;
}

static int append(struct http_conn *c, const char *at, size_t len)
{
    struct http_request *req = c->req;
    const struct http_server_options *o = &c->server->options;
    uint64_t *total = &c->server->body_bytes[req->has_priority];
    const uint64_t limit = req->has_priority ? o->priority_bodies_total_bytes : o->bodies_total_bytes;
    const size_t new_len = req->body_len + len;
    const size_t more = new_len > SMALL_BODY_BYTES ? new_len - req->counted_bytes : 0;
    while (*total + more > limit)
        if (!drop_oldest_body(c))
            return http_parse_refuse(c, 503, HTTP_TOO_MANY_BODIES);
    if (!reserve(req, new_len))
        return http_parse_refuse(c, 503, "out of memory");
    /* No copy is needed if alloc_buffer had the socket read directly into the body. */
    if (at != req->body + req->body_len)
        memcpy(req->body + req->body_len, at, len);
    req->body_len = new_len;
    req->counted_bytes += more;
    *total += more;
    return 0;
}

int http_body_add(struct http_conn *c, const char *at, size_t len)
{
    struct http_request *req = c->req;
    if (req->is_classified || req->body_len + len <= HTTP_PEEK_BYTES)
        return append(c, at, len);
    const size_t peeked = HTTP_PEEK_BYTES - req->body_len;
    if (append(c, at, peeked) < 0)
        return -1;
    http_body_classify(c);
    return append(c, at + peeked, len - peeked);
}

void http_body_release(struct http_request *req)
{
    struct http_server *s = req->server;
    s->body_bytes[req->has_priority] -= req->counted_bytes;
    if (req->has_priority && s->spare == NULL && req->body_size <= SPARE_MAX_BYTES) {
        s->spare = req->body;
        s->spare_size = req->body_size;
    } else {
        free(req->body);
    }
    req->body = NULL;
    req->counted_bytes = req->body_len = req->body_size = 0;
}
