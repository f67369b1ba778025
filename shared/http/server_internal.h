/* Types and functions shared by the source files of the HTTP server, and private to them. */
#ifndef OC_SHARED_HTTP_SERVER_INTERNAL_H
#define OC_SHARED_HTTP_SERVER_INTERNAL_H

#include "shared/base/log_repeat.h"
#include "shared/http/scan.h"
#include "shared/http/server.h"
#include "shared/tls/stream.h"

#include <llhttp.h>

#define HTTP_READ_CHUNK_BYTES ((size_t)64 << 10)
/* The number of bytes that each group of non-priority connections (enum http_read_class) may read per loop iteration.
 * The server also sends at most this many bytes of long responses per iteration. This amount takes about 0.1 ms to
 * process. */
#define HTTP_TURN_BYTES ((size_t)256 << 10)
/* A response longer than this is sent in slices of this size. */
#define HTTP_SLICE_BYTES MEMORY_BUDGET_SMALL_BYTES
/* How long a connection waits after its last response for the client to close its side. */
#define HTTP_LINGER_MS 1000
/* The buffer size for a response's status line and headers. */
#define HTTP_HEAD_MAX_BYTES 2048

struct http_listener {
    struct http_listener *next;
    struct http_server *server;
    uv_poll_t poll;
    int fd;
    http_guard_fn guard; /* The callback that admits connections, or NULL to admit all. */
};

/* The groups of connections that have separate limits on the bytes read per loop iteration: those that have not been
 * answered yet, those that have, and those whose latest request had priority. See server_fairness.c. */
enum http_read_class { READ_NEW, READ_ANSWERED, READ_PRIORITY, READ_CLASS_COUNT };

struct http_read_group {
    /* The loop iteration in which the current round began. In a round, every readable connection of the group gets to
     * read once. */
    uint64_t round_start;
    size_t read_bytes; /* The bytes that the group has read in the current loop iteration. */
    bool has_waiting;  /* A connection still awaits its read in this round, because the group hit its read limit. */
};

#define HTTP_SOURCE_COUNT 251 /* Client addresses are hashed into this many buckets, called sources. */
/* The state of the TLS handshake scheduler in server_handshake.c. */
struct http_handshakes {
    uv_timer_t pause;
    bool is_computing;
    uint64_t period_start_ms, period_busy_ns;
    /* `steps` counts the handshake steps started so far. last_step[source] is the value that `steps` had at the latest
     * step of that source, which gives the round-robin order. */
    uint64_t steps, last_step[HTTP_SOURCE_COUNT];
};

struct http_server {
    uv_loop_t *loop;
    struct http_server_options options;
    uint64_t body_bytes[2]; /* The bytes charged for request bodies, indexed by has_priority. */
    char *spare;            /* A body buffer saved for the next priority request, or NULL. */
    size_t spare_size;
    struct memory_budget answers;
    uint64_t seen_refusals; /* The value of answers.refusals when `tick` last fired. */
    /* The queue of connections that wait to send the next slice of a long response. */
    struct http_conn *writers, **writers_end;
    uv_idle_t write_turn;
    struct http_listener *listeners;
    struct http_conn *conns;
    uint32_t conn_count;
    uint32_t pending_count;
    uint32_t open_handles; /* The number of libuv handles that must close before the server is freed. */
    uv_timer_t tick;
    uv_check_t turn_end;
    uint64_t turn; /* The number of the current loop iteration, starting at 1. */
    struct http_read_group read_groups[READ_CLASS_COUNT];
    bool accepting;
    uv_timer_t accept_pause;
    struct log_repeat accept_log, refusal_log;
    bool closing;
    llhttp_settings_t settings;
    SSL_CTX *tls; /* NULL if TLS is disabled. */
    struct http_handshakes handshakes;
    char read_buf[HTTP_READ_CHUNK_BYTES];
};

enum http_conn_state {
    CONN_HANDSHAKE, /* The TLS handshake is in progress. */
    CONN_HEAD,      /* The connection is idle, or is reading a request's head. */
    CONN_BODY,      /* The connection is reading a request's body. */
    CONN_BUSY,      /* The handler has not answered yet, or too many response bytes are unsent. */
    CONN_LINGER,    /* The connection sends its last responses, then waits for the client to close. */
    CONN_CLOSED,    /* libuv is closing the connection's handle. */
};

/* HTTP_PEER_LOCAL is a client on this machine that has not connected from one loopback address to another. */
enum http_peer_location { HTTP_PEER_UNKNOWN, HTTP_PEER_LOOPBACK, HTTP_PEER_LOCAL, HTTP_PEER_REMOTE };

struct http_conn {
    struct http_conn *next, **link; /* `link` is the address of the list pointer that points to this connection. */
    struct http_server *server;
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
    } uv;
    uv_shutdown_t shutdown;
    enum http_conn_state state;
    /* The loop time of the last state change. In CONN_HEAD, a request's first byte also resets it. */
    uint64_t state_since_ms;
    uint64_t write_progress_ms;
    size_t write_queue_seen;
    struct http_scan scan;
    llhttp_t parser;
    bool message_complete;
    bool keep_alive;
    bool is_feeding;
    bool is_reading;
    bool was_answered;
    bool has_priority; /* The connection's latest request had priority. */
    bool is_eof;
    bool has_trailer;
    bool is_guarded;     /* The connection's listener has an admission callback (http_guard_fn). */
    const char *refusal; /* The text of the 403 response if the listener's http_guard_fn refused, or NULL. */
    int reject_status;   /* The error status to send before closing, or 0 if there is no error. */
    char reject_text[96];
    uint64_t framing_bytes; /* The bytes of chunk framing in the current request's body. */
    uint64_t read_turn;     /* The last loop iteration in which the connection was allowed to read, or 0. */
    struct http_request *req;
    /* Pipelined bytes that wait until the current request is answered. The unparsed range is [read_ahead_off,
     * read_ahead_len). */
    char *read_ahead;
    size_t read_ahead_off, read_ahead_len, read_ahead_size;
    bool has_read_first_byte; /* The first byte, which distinguishes TLS from plaintext, has arrived. */
    bool is_send_shut_down;   /* The server has begun to shut down its sending side. */
    enum http_peer_location peer_location;
    struct tls_stream *tls; /* NULL for plaintext, and while a handshake step (`step`) owns the TLS stream. */
    unsigned source;        /* The hash bucket of the client's address, for scheduling handshakes. */
    bool has_had_step;
    struct http_handshake_step *step;         /* The queued or running TLS handshake step, or NULL. */
    struct http_output *output, *output_last; /* The parts of long responses not yet passed to libuv. */
    size_t output_bytes;
    struct http_conn *next_writer;
    bool is_writer; /* The connection is in the queue server->writers. */
};

struct http_header {
    uint32_t name, value; /* Offsets into http_request.text. */
};

struct http_request {
    struct http_server *server;
    struct http_conn *conn; /* NULL once the connection is closed. */
    bool is_dispatched;     /* The request was passed to the handler, so pending_count includes it. */
    void *data;
    bool is_client_closed;
    uint8_t http_minor;
    uint8_t method;
    uint64_t first_byte_ns, complete_ns;
    char *body;
    size_t body_len, body_size;
    size_t content_length;  /* HTTP_LENGTH_UNKNOWN without a Content-Length, as for a chunked body. */
    uint64_t counted_bytes; /* The bytes charged to server->body_bytes for this request. */
    bool is_classified, has_priority;
    const char *extra[HTTP_EXTRA_HEADERS_MAX];
    uint32_t extra_count;
    char *text; /* The path, the query and the headers, as consecutive NUL-terminated strings. */
    uint32_t text_len, text_size;
    uint32_t query; /* The offset of the query string in `text`. */
    uint32_t header_count;
    enum { PIECE_NONE, PIECE_URL, PIECE_NAME, PIECE_VALUE } piece;
    struct http_header headers[]; /* The array has space for options.max_header_count headers. */
};

/* ---- server.c ---- */
void http_server_on_conn_freed(struct http_server *s);
void http_server_maybe_free(struct http_server *s);

/* ---- server_conn.c ---- */
/* Starts serving an accepted, non-blocking socket, and takes ownership of the fd even on failure. `guard` may be NULL.
 * Returns 0 or -errno. */
int http_conn_open(struct http_server *s, int fd, http_guard_fn guard);
void http_conn_close(struct http_conn *c);
void http_conn_set_reading(struct http_conn *c, bool on);
/* Resets the parser, so that the connection is ready for its next request. */
void http_conn_start_next(struct http_conn *c);
/* Processes received HTTP bytes, which are already decrypted if the connection uses TLS. */
void http_conn_receive(struct http_conn *c, char *data, size_t len);
/* Handles the end of the client's input. `status` is UV_EOF, or the libuv error that broke the connection. */
void http_conn_receive_end(struct http_conn *c, int status);
/* Closes the connection, or rejects its request with status 408, if a timeout has expired. */
void http_conn_check_deadline(struct http_conn *c, uint64_t now_ms, uint64_t write_timeout_ms);
/* Continues after a response was queued: parses the next request, or begins to close the connection. */
void http_conn_answered(struct http_conn *c);
/* Records progress in sending queued output, and resumes a connection that was waiting for that progress. */
void http_conn_on_written(struct http_conn *c);
/* Answers the connection's incomplete request with an error, and begins to close the connection. */
void http_conn_reject(struct http_conn *c, int status, const char *text);
bool http_conn_is_idle(const struct http_conn *c);
/* Returns whether the client has received a response on this connection, and is neither in the middle of sending a
 * request nor behind in reading responses. */
bool http_conn_is_established(const struct http_conn *c);

/* ---- server_body.c ---- */
#define HTTP_TOO_MANY_BODIES "too many large requests at once: try again"
/* Asks the callback options.has_priority whether the connection's current request has priority, and records the answer.
 * Only the first call for each request has an effect. */
void http_body_classify(struct http_conn *c);
/* Appends bytes to the body of the connection's current request. Returns 0, or -1 if the request was rejected with
 * http_parse_refuse. */
int http_body_add(struct http_conn *c, const char *at, size_t len);
void http_body_release(struct http_request *req);

/* ---- server_fairness.c ---- */
/* Returns whether the connection may read in the current loop iteration, and if so records that it did. */
bool http_fairness_allow_read(struct http_conn *c);
void http_fairness_count_read(struct http_conn *c, size_t read_bytes);
void http_fairness_end_turn(struct http_server *s);

/* ---- server_handshake.c ---- */
/* Switches the connection to TLS, or closes it if out of memory. If options.max_handshakes handshakes are already in
 * progress, closes the connection of one of them. */
void http_handshake_begin(struct http_conn *c);
/* Queues a handshake step, which processes a copy of the received TLS bytes in libuv's thread pool. The connection
 * stops reading until that step has run. */
void http_handshake_receive(struct http_conn *c, const char *data, size_t len);
/* Reports the failed handshake to options.on_tls_failure, and closes the connection. */
void http_handshake_fail(struct http_conn *c, const char *reason);
/* Frees the connection's queued TLS handshake step. A step that is already running in a thread is detached from the
 * connection, and freed when it finishes. Call this when the connection closes. */
void http_handshake_abandon(struct http_conn *c);

/* ---- server_peer.c ---- */
/* Writes the client's IP address without the port, or "" if the connection has none. */
void http_conn_peer(const struct http_conn *c, char *ret, size_t size);
/* Returns whether the connection uses plaintext and comes from another machine, so that its traffic can be read on the
 * network. */
bool http_conn_is_remote_plaintext(struct http_conn *c);
enum http_peer_location http_conn_locate_peer(struct http_conn *c);
/* Returns where the client of a connection between these two addresses is. The function is pure. */
enum http_peer_location http_peer_locate(const struct sockaddr_storage *peer, const struct sockaddr_storage *own);

/* ---- server_tls.c ---- */
/* Decrypts all pending input of c->tls, and passes the plaintext to http_conn_receive. */
void http_tls_decrypt(struct http_conn *c);
/* Sends the pending encrypted output of c->tls to the socket. */
void http_tls_flush(struct http_conn *c);
/* Encrypts the bytes, and sends them with http_conn_send. */
void http_tls_send(struct http_conn *c, const uv_buf_t *bufs, unsigned count);
/* Tries to send the TLS close_notify alert. Call this before closing the connection's libuv handle. */
void http_tls_close(struct http_conn *c);

/* ---- server_parse.c ---- */
void http_parse_init_settings(llhttp_settings_t *settings);
/* Passes bytes to llhttp, and returns how many were consumed. May set c->message_complete or c->reject_status. */
size_t http_parse_feed(struct http_conn *c, char *data, size_t len);
/* Marks the current request for rejection with this status, after which the connection closes. Only the first call has
 * an effect. Returns -1, which is llhttp's error result. */
int http_parse_refuse(struct http_conn *c, int status, const char *text);

/* ---- server_write.c ---- */
/* Sends a response of at most 1 + HTTP_PARTS_MAX parts. Closes the connection if there is no memory to queue the
 * response. */
void http_conn_write(struct http_conn *c, const struct http_part *parts, size_t count);
/* Writes a small amount of data to the socket as it is, so on a TLS connection the data must already be encrypted.
 * Queues a copy of whatever the socket does not accept immediately. */
void http_conn_send(struct http_conn *c, const uv_buf_t *bufs, unsigned count);
/* Discards the connection's unsent long responses. Call this when the connection closes. */
void http_conn_drop_output(struct http_conn *c);
size_t http_conn_unsent_bytes(const struct http_conn *c);
#define HTTP_LENGTH_UNKNOWN SIZE_MAX
/* Writes a response's status line and headers to `buf`, and returns their length. A `body_len` of HTTP_LENGTH_UNKNOWN
 * omits Content-Length, so that the body ends when the connection closes. */
size_t http_format_head(char *buf, size_t size, int status, const char *content_type, size_t body_len,
                        const char *const *extra, size_t extra_count, const char *connection);

/* ---- server_request.c ---- */
struct http_request *http_request_new(struct http_conn *c);
void http_request_free(struct http_request *req);
/* Appends to req->text. Returns 0 or -ENOMEM. */
int http_request_append(struct http_request *req, const char *at, size_t len);

#endif
