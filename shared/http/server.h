/* An HTTP/1.1 server on a libuv loop. It supports keep-alive, pipelining, chunked bodies, "Expect: 100-continue", and
 * both TLS and plaintext on the same port. Every size and duration that a client controls has a limit. Call all
 * functions from the loop's thread.
 *
 * The application can give requests priority, as rpcd does for commits. Priority requests have their own memory budget,
 * connection slots and limit on the bytes read in each loop iteration, so that other clients can neither delay them
 * much nor get them rejected. */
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

/* The handler is called for each complete request. It must answer the request exactly once, immediately or later, with
 * one of the http_respond functions, which free the request. Until then the request stays valid, even if the client
 * disconnects. */
typedef void (*http_handler_fn)(void *ctx, struct http_request *req);

#define HTTP_PEEK_BYTES ((size_t)2048)
/* At the connection limit, each new connection evicts an old one. Up to this many connections are exempt from that
 * eviction if their latest request had priority (see has_priority below). */
#define HTTP_PRIORITY_CONNECTIONS 16

struct http_server_options {
    /* The memory limits for the bodies of all ordinary requests and of all priority requests (see has_priority). When a
     * limit is exceeded, the oldest incomplete request of that kind gets status 503. */
    uint64_t bodies_total_bytes, priority_bodies_total_bytes;
    uint64_t answers_total_bytes;  /* The memory limit for all unsent responses together. */
    uint64_t max_body_bytes;       /* A larger request body gets status 413. */
    uint32_t max_header_bytes;     /* A longer head (request line and headers) gets status 431. */
    uint32_t max_header_count;     /* A request with more headers gets status 431. */
    uint32_t max_connections;      /* At this limit, each new connection evicts an old one. */
    uint32_t header_timeout_ms;    /* The time from a request's first byte to the end of its headers. */
    uint32_t body_timeout_ms;      /* The time from the end of the headers to the end of the body. */
    uint32_t idle_timeout_ms;      /* The time that a connection may be idle between requests. */
    uint32_t write_timeout_ms;     /* The time that a response may be stuck without any progress. */
    uint32_t write_queue_bytes;    /* Above this many unsent bytes, a connection's next request waits. */
    uint32_t read_ahead_bytes;     /* The limit on pipelined bytes buffered while a request is unanswered. */
    uint32_t handshake_timeout_ms; /* The time from the first TLS byte to the end of the handshake. */
    /* The limit on concurrent TLS handshakes. At the limit, a new handshake evicts the oldest handshake of the client
     * address that has the most. */
    uint32_t max_handshakes;
    bool keep_alive; /* If false, each connection serves only one request. */
    http_handler_fn handler;
    /* Decides whether a request has priority. Priority requests have their own memory budget, and their own limit on
     * the bytes read in each loop iteration. The callback is called once per request, when the head and up to
     * HTTP_PEEK_BYTES of the body have arrived. May be NULL. */
    bool (*has_priority)(void *ctx, struct http_request *req);
    /* While TLS is enabled, this is called after the head of each plaintext request from another machine. It returns
     * NULL to serve the request, or the text of a 403 response. If the callback is NULL, all plaintext requests are
     * served. */
    const char *(*authorize_plaintext)(void *ctx, const struct http_request *req);
    /* Reports why the TLS handshake with a client failed. May be NULL. */
    void (*on_tls_failure)(void *ctx, const char *peer, const char *reason);
    /* Reports a request that the server itself rejects after accepting its head, for example with status 413. The
     * request's body is incomplete. The callback must neither answer the request nor keep a pointer to it. May be
     * NULL. */
    void (*on_rejected_body)(void *ctx, struct http_request *req, int status, const char *text);
    void *ctx;
};

/* Fills in the default limits and timeouts, and leaves all callbacks NULL. The caller must set `handler`. */
void http_server_options_init(struct http_server_options *options);

/* Creates a server with a copy of the options. Returns NULL if out of memory. */
struct http_server *http_server_new(uv_loop_t *loop, const struct http_server_options *options);

/* A listener's guard is a callback that decides whether to serve a newly accepted connection. It returns NULL to serve
 * the connection, or else the text of the 403 response to the first request. The text must stay valid as long as the
 * connection. */
typedef const char *(*http_guard_fn)(int fd);

/* Accepts connections on a listening TCP or Unix socket, and takes ownership of the fd even on failure. A server can
 * have several listeners. `guard` may be NULL; otherwise the new listener replaces any earlier listener with the same
 * guard. Returns 0 or -errno. */
int http_server_add_listener(struct http_server *s, int listen_fd, http_guard_fn guard);

/* Sets the TLS context for new TCP connections that start with a TLS handshake, or disables TLS if `context` is NULL.
 * The server keeps a reference to the context. Open connections are not affected. Handshakes run in libuv's thread
 * pool. */
void http_server_set_tls(struct http_server *s, SSL_CTX *context);

/* Stops accepting and closes idle connections. Requests in progress are still answered. */
void http_server_stop_accepting(struct http_server *s);

/* Closes all connections, and never calls the handler again. The server is freed once the loop has closed its handles
 * and all pending requests are answered. `s` may be NULL. */
void http_server_close(struct http_server *s);

/* Returns the memory budget for unsent responses. The application also charges this budget for responses that it is
 * still building. If a large response does not fit the budget, http_respond_owned sends status 503 instead, and the
 * http_respond functions that copy the body close the connection. While responses do not fit, the server shortens its
 * write timeout, to free the memory held for clients that do not read their responses. */
struct memory_budget *http_server_answer_budget(struct http_server *s);
#define HTTP_TOO_MANY_ANSWERS "too many large answers at once: try again"

uint32_t http_server_connection_count(const struct http_server *s);
/* Returns the number of requests that the handler has not answered yet. */
uint32_t http_server_pending_count(const struct http_server *s);

/* ---- requests and responses ---- */

/* Returns the method's name, such as "GET" or "POST". */
const char *http_request_method(const struct http_request *req);
/* These return the path without the query, and the query without its '?'. Neither is percent-decoded. */
const char *http_request_path(const struct http_request *req);
const char *http_request_query(const struct http_request *req);
/* Returns the value of the first header with this name, ignoring case, or NULL if there is none. */
const char *http_request_header(const struct http_request *req, const char *name);
/* Returns the NUL-terminated request body, which the caller may modify. */
char *http_request_body(struct http_request *req, size_t *ret_len);
/* These return the CLOCK_MONOTONIC times at which the first and the last byte of the request arrived. */
uint64_t http_request_first_byte_ns(const struct http_request *req);
uint64_t http_request_complete_ns(const struct http_request *req);
/* Returns whether the client has closed its sending side, which usually means that it no longer waits for the
 * response. */
bool http_request_client_closed(const struct http_request *req);
bool http_request_has_priority(const struct http_request *req);
/* Returns whether the request arrived on a listener that has an admission callback (http_guard_fn). A true result
 * implies that the callback admitted the client. */
bool http_request_is_guarded(const struct http_request *req);
/* Returns whether both ends of the connection have a loopback address, and no header shows that a proxy has passed the
 * request on. */
bool http_request_is_from_loopback(const struct http_request *req);
/* Writes the client's IP address without the port, or "" for a Unix socket or a closed connection. */
void http_request_peer(const struct http_request *req, char *ret, size_t size);
/* Gets the user ID of a client that connected through a Unix socket. Returns false for other connections. */
bool http_request_peer_uid(const struct http_request *req, uint32_t *ret_uid);
/* Returns whether the request's connection is closed, so that no response can be sent. */
bool http_request_is_disconnected(const struct http_request *req);
/* These set and get an opaque pointer that the handler may attach to the request. */
void http_request_set_data(struct http_request *req, void *data);
void *http_request_data(const struct http_request *req);
#define HTTP_EXTRA_HEADERS_MAX 6
/* Adds a header line of the form "Name: value\r\n" to the response. The line must stay valid until the request is
 * answered. Lines beyond HTTP_EXTRA_HEADERS_MAX are ignored. */
void http_request_add_header(struct http_request *req, const char *line);

/* Answers the request with a copy of `body`. `content_type` may be NULL. */
void http_respond(struct http_request *req, int status, const char *content_type, const void *body, size_t len);
/* Answers the request with a text/plain body. */
void http_respond_text(struct http_request *req, int status, const char *text);
/* Like http_respond, but takes ownership of `body`, which must come from malloc, instead of copying it. */
void http_respond_owned(struct http_request *req, int status, const char *content_type, char *body, size_t len);
/* One part of a response body. If `buffer` is set, `at` points into that buffer and the part is sent without a copy.
 * Otherwise the part is copied. */
struct http_part {
    const char *at;
    size_t len;
    struct http_buffer *buffer; /* May be NULL. The server adds its own reference if it needs one. */
};
#define HTTP_PARTS_MAX 3
void http_respond_parts(struct http_request *req, int status, const char *content_type, const struct http_part *parts,
                        size_t count);
/* Sends `head`, a complete "101 Switching Protocols" response, and passes ownership of the socket to the caller.
 * Returns the socket's fd or a negative error code. Use this only on servers without TLS and without keep_alive, where
 * no earlier response can still be queued. */
int http_respond_upgrade(struct http_request *req, const char *head, size_t len);
/* Closes the connection without a response, and frees the request. */
void http_respond_abort(struct http_request *req);

/* ---- streaming responses, such as server-sent events ---- */

/* Starts a streaming response with status 200. The request stays valid, and counts as pending, until http_respond_abort
 * frees it. */
void http_stream_begin(struct http_request *req, const char *content_type);
/* Sends a copy of the data on a streaming response. Returns false if the stream should end, because the client has
 * disconnected, more than `queue_max_bytes` are unsent, or the server is stopping. */
bool http_stream_send(struct http_request *req, const void *data, size_t len, size_t queue_max_bytes);

#endif
