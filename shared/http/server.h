/* An HTTP/1.1 server on a libuv loop. It supports keep-alive, pipelining, chunked bodies and "Expect: 100-continue",
 * and TLS beside plain HTTP on the same port. Everything that a client could make large or slow has a limit. Call all
 * functions from the loop's thread.
 *
 * The owner may give requests priority. These have reserved memory, connections and time to read, so that no other
 * client can delay them much or get them refused. */
#ifndef OC_SHARED_HTTP_SERVER_H
#define OC_SHARED_HTTP_SERVER_H

#include "shared/http/buffer.h"

#include <openssl/types.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct http_server;
struct http_request;

/* Called for each complete request. Answer it exactly once, now or later, with one of the http_respond functions, which
 * free it. Until then it stays valid, even if the client disconnects. */
typedef void (*http_handler_fn)(void *ctx, struct http_request *req);

#define HTTP_PEEK_BYTES ((size_t)2048)
/* So many connections are not replaced by new ones if their latest request had priority. */
#define HTTP_PRIORITY_CONNECTIONS 16

struct http_server_options {
    /* All bodies of requests without priority, and with it. Beyond these, the oldest incomplete one gets status 503. */
    uint64_t bodies_total_bytes, priority_bodies_total_bytes;
    uint64_t answers_total_bytes;  /* see http_server_answer_budget */
    uint64_t max_body_bytes;       /* a larger body gets status 413 */
    uint32_t max_header_bytes;     /* request line and headers; a larger head gets 431 */
    uint32_t max_header_count;     /* more headers get 431 */
    uint32_t max_connections;      /* beyond this, each new connection replaces an old one */
    uint32_t header_timeout_ms;    /* from a request's first byte to the end of its headers */
    uint32_t body_timeout_ms;      /* from the end of the headers to the end of the body */
    uint32_t idle_timeout_ms;      /* between requests */
    uint32_t write_timeout_ms;     /* without progress while an answer is sent */
    uint32_t write_queue_bytes;    /* while a client has more unsent answers, its next request waits */
    uint32_t read_ahead_bytes;     /* pipelined bytes kept while a request is being answered */
    uint32_t handshake_timeout_ms; /* from the first byte of TLS to the end of its handshake */
    uint32_t max_handshakes;       /* beyond this, each new one replaces the oldest of the busiest address */
    bool keep_alive;               /* false: one request for each connection */
    http_handler_fn handler;
    /* Asked once for each request, when its head and up to HTTP_PEEK_BYTES of its body have arrived. May be NULL. */
    bool (*has_priority)(void *ctx, struct http_request *req);
    /* Asked while the server has TLS, after the head of each request that comes from another machine without it.
     * Returns NULL to serve it, or a text for status 403. If this is NULL, all are served. */
    const char *(*authorize_plaintext)(void *ctx, const struct http_request *req);
    /* Says why a client got no TLS connection. May be NULL. */
    void (*on_tls_failure)(void *ctx, const char *peer, const char *reason);
    /* Reports a request that the server itself rejects after accepting its head, for example with status 413. Its body
     * is incomplete. Must not answer or keep it. May be NULL. */
    void (*on_rejected_body)(void *ctx, struct http_request *req, int status, const char *text);
    void *ctx;
};

/* Sets defaults for everything except the handler. */
void http_server_options_init(struct http_server_options *options);

/* Copies the options. Returns NULL if out of memory. */
struct http_server *http_server_new(uv_loop_t *loop, const struct http_server_options *options);

/* Decides whether to serve a new connection. Returns NULL to serve it. Otherwise returns the text of the answer to its
 * first request, which gets status 403. The text must stay valid. */
typedef const char *(*http_guard_fn)(int fd);

/* Serves a listening stream socket, TCP or Unix. Takes over the fd, even on failure. May be called several times. guard
 * may be NULL. A listener with a guard replaces the previous one with that guard. Returns 0 or -errno. */
int http_server_add_listener(struct http_server *s, int listen_fd, http_guard_fn guard);

/* From now on, a new TCP connection that begins with TLS is served with this context. NULL: no TLS. Keeps a reference.
 * Open connections go on as they began. Handshakes run in libuv's thread pool. */
void http_server_set_tls(struct http_server *s, SSL_CTX *context);

/* Stops accepting and closes idle connections. Requests in progress are still answered. */
void http_server_stop_accepting(struct http_server *s);

/* Closes all connections. Frees the server when the loop has closed its handles and all requests are answered. Does not
 * call the handler again. Accepts NULL. */
void http_server_close(struct http_server *s);

/* The memory for unsent answers. The owner charges it for the answers that it is still building. A large answer that
 * does not fit is replaced by status 503, and clients that do not read are then cut off sooner. */
struct memory_budget *http_server_answer_budget(struct http_server *s);
#define HTTP_TOO_MANY_ANSWERS "too many large answers at once: try again"

uint32_t http_server_connection_count(const struct http_server *s);
/* How many requests the handler has not answered yet. */
uint32_t http_server_pending_count(const struct http_server *s);

/* ---- a request ---- */

/* "GET", "POST", … */
const char *http_request_method(const struct http_request *req);
/* The path without the query, and the query without '?'. Neither is decoded. */
const char *http_request_path(const struct http_request *req);
const char *http_request_query(const struct http_request *req);
/* The first header with this name, in any case. NULL: none. */
const char *http_request_header(const struct http_request *req, const char *name);
/* The body, followed by a NUL. The caller may modify it. */
char *http_request_body(struct http_request *req, size_t *ret_len);
/* When the first and the last byte of the request arrived (CLOCK_MONOTONIC). */
uint64_t http_request_first_byte_ns(const struct http_request *req);
uint64_t http_request_complete_ns(const struct http_request *req);
/* Whether the client has closed its sending side, and so probably does not wait for an answer. */
bool http_request_client_closed(const struct http_request *req);
bool http_request_has_priority(const struct http_request *req);
/* Whether it came through a listener with a guard, which then let the client in. */
bool http_request_is_guarded(const struct http_request *req);
/* The client's address, without its port; "" if it has none. */
void http_request_peer(const struct http_request *req, char *ret, size_t size);
/* The user at the other end of a Unix socket. Returns false for other connections. */
bool http_request_peer_uid(const struct http_request *req, uint32_t *ret_uid);
/* Whether the connection is closed, so that no answer can be sent. */
bool http_request_is_disconnected(const struct http_request *req);
/* A pointer for the handler's own use. */
void http_request_set_data(struct http_request *req, void *data);
void *http_request_data(const struct http_request *req);
/* Adds "Name: value\r\n" to the answer. The text must stay valid until the request is answered. Ignores more than
 * HTTP_EXTRA_HEADERS_MAX headers. */
#define HTTP_EXTRA_HEADERS_MAX 6
void http_request_add_header(struct http_request *req, const char *line);

/* Copies the body. content_type may be NULL. */
void http_respond(struct http_request *req, int status, const char *content_type, const void *body, size_t len);
/* Answers with plain text. */
void http_respond_text(struct http_request *req, int status, const char *text);
/* Takes over the body, which must come from malloc. */
void http_respond_owned(struct http_request *req, int status, const char *content_type, char *body, size_t len);
/* A part of an answer's body. If it lies in a buffer, it is sent from there. Otherwise it is copied. */
struct http_part {
    const char *at;
    size_t len;
    struct http_buffer *buffer; /* borrowed; may be NULL */
};
#define HTTP_PARTS_MAX 3
void http_respond_parts(struct http_request *req, int status, const char *content_type, const struct http_part *parts,
                        size_t count);
/* Sends `head`, a whole "101 Switching Protocols", and gives the socket to the caller. Returns its fd or a negative
 * code. Only for servers without TLS and without keep_alive, where no earlier answer can be on its way. */
int http_respond_upgrade(struct http_request *req, const char *head, size_t len);
/* Closes the connection without an answer. */
void http_respond_abort(struct http_request *req);

/* ---- an answer without an end, such as server-sent events ---- */

/* Sends status 200. The request then stays valid, and pending, until http_respond_abort frees it. */
void http_stream_begin(struct http_request *req, const char *content_type);
/* Copies the data. Returns false if the stream is over: the client has gone, it has left more than queue_max_bytes
 * unread, or the server is stopping. */
bool http_stream_send(struct http_request *req, const void *data, size_t len, size_t queue_max_bytes);

#endif
