/* Private to the server's own files. */
#ifndef OC_SHARED_HTTP_SERVER_INTERNAL_H
#define OC_SHARED_HTTP_SERVER_INTERNAL_H

#include "shared/base/log_repeat.h"
#include "shared/http/scan.h"
#include "shared/http/server.h"
#include "shared/tls/stream.h"

#include <llhttp.h>

#define HTTP_READ_CHUNK_BYTES ((size_t)64 << 10)
/* What a group of connections may read per turn (see server_fairness.c), and what all may be sent of long answers.
 * Takes about 0.1 ms to process. */
#define HTTP_TURN_BYTES ((size_t)256 << 10)
/* A longer answer is sent in slices of this size. */
#define HTTP_SLICE_BYTES MEMORY_BUDGET_SMALL_BYTES
/* How long a connection waits for the client to close its side, after the last answer. */
#define HTTP_LINGER_MS 1000
/* Fits the longest head of an answer. */
#define HTTP_HEAD_MAX_BYTES 2048

struct http_listener {
    struct http_listener *next;
    struct http_server *server;
    uv_poll_t poll;
    int fd;
    http_guard_fn guard; /* may be NULL */
};

/* See server_fairness.c. */
enum http_read_class { READ_NEW, READ_ANSWERED, READ_PRIORITY, READ_CLASS_COUNT };

struct http_read_group {
    uint64_t round_start; /* the first turn of the round */
    size_t read_bytes;    /* in this turn */
    bool has_waiting;     /* a connection that has not read in this round found the limit reached */
};

/* See server_handshake.c. */
#define HTTP_SOURCE_COUNT 251 /* clients are grouped by a hash of their address */
struct http_handshakes {
    uv_timer_t pause;
    bool is_computing;
    uint64_t period_start_ms, period_busy_ns;
    uint64_t steps, last_step[HTTP_SOURCE_COUNT]; /* how many were started, in all and at the latest of each source */
};

struct http_server {
    uv_loop_t *loop;
    struct http_server_options options;
    uint64_t body_bytes[2]; /* of all requests; [true]: with priority */
    char *spare;            /* see server_body.c */
    size_t spare_size;
    struct memory_budget answers;
    uint64_t seen_refusals;                   /* of `answers`, at the last check of deadlines */
    struct http_conn *writers, **writers_end; /* connections that wait for their turn to send a slice */
    uv_idle_t write_turn;
    struct http_listener *listeners;
    struct http_conn *conns;
    uint32_t conn_count;
    uint32_t pending_count;
    uint32_t open_handles; /* uv handles that must close before the server is freed */
    uv_timer_t tick;
    uv_check_t turn_end;
    uint64_t turn; /* number of the loop's iteration, from 1 */
    struct http_read_group read_groups[READ_CLASS_COUNT];
    bool accepting;
    uv_timer_t accept_pause;
    struct log_repeat accept_log, refusal_log;
    bool closing;
    llhttp_settings_t settings;
    SSL_CTX *tls; /* NULL: none */
    struct http_handshakes handshakes;
    char read_buf[HTTP_READ_CHUNK_BYTES];
};

enum http_conn_state {
    CONN_HANDSHAKE, /* of TLS */
    CONN_HEAD,      /* idle, or reading a request's head */
    CONN_BODY,      /* reading the request's body */
    CONN_BUSY,      /* the handler has the request, or too many answers are unsent */
    CONN_LINGER,    /* sending the last answers, then waiting for the client to close */
    CONN_CLOSED,    /* libuv is closing the handle */
};

enum http_peer_location { HTTP_PEER_UNKNOWN, HTTP_PEER_LOCAL, HTTP_PEER_REMOTE };

struct http_conn {
    struct http_conn *next, **link; /* link: the pointer to this connection */
    struct http_server *server;
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
    } uv;
    uv_shutdown_t shutdown;
    enum http_conn_state state;
    uint64_t state_since_ms; /* loop time; for CONN_HEAD: since the first byte, or since it is idle */
    uint64_t write_progress_ms;
    size_t write_queue_seen;
    struct http_scan scan;
    llhttp_t parser;
    bool message_complete;
    bool keep_alive;
    bool is_feeding;
    bool is_reading;
    bool was_answered;
    bool has_priority; /* its latest request had it */
    bool is_eof;
    bool has_trailer;
    bool is_guarded;     /* its listener has a guard */
    const char *refusal; /* from the guard; NULL: serve this connection */
    int reject_status;   /* answer with this status, then close. 0: no error */
    char reject_text[96];
    uint64_t framing_bytes; /* of a chunked body */
    uint64_t read_turn;     /* the last turn in which it was allowed to read; 0: none */
    struct http_request *req;
    /* Pipelined bytes that wait until the current request is answered: [read_ahead_off, read_ahead_len) of the buffer.
     */
    char *read_ahead;
    size_t read_ahead_off, read_ahead_len, read_ahead_size;
    bool has_read_first_byte; /* its first byte has told TLS from plain */
    bool is_send_shut_down;   /* its sending side */
    enum http_peer_location peer_location;
    struct tls_stream *tls; /* NULL: plain, or `step` has it */
    unsigned source;        /* see HTTP_SOURCE_COUNT */
    bool has_had_step;
    struct http_handshake_step *step;         /* waits for its turn, or is computed */
    struct http_output *output, *output_last; /* the parts of long answers that were not sliced yet */
    size_t output_bytes;
    struct http_conn *next_writer;
    bool is_writer; /* it is in server->writers */
};

struct http_header {
    uint32_t name, value; /* offsets into the request's text */
};

struct http_request {
    struct http_server *server;
    struct http_conn *conn; /* NULL once the connection is gone */
    bool is_dispatched;     /* the handler has it, so pending_count includes it */
    void *data;
    bool is_client_closed;
    uint8_t http_minor;
    uint8_t method;
    uint64_t first_byte_ns, complete_ns;
    char *body;
    size_t body_len, body_size;
    size_t content_length;  /* HTTP_LENGTH_UNKNOWN: the body is chunked */
    uint64_t counted_bytes; /* its share of server->body_bytes */
    bool is_classified, has_priority;
    const char *extra[HTTP_EXTRA_HEADERS_MAX];
    uint32_t extra_count;
    char *text; /* path, query and headers, each with a NUL */
    uint32_t text_len, text_size;
    uint32_t query; /* offset of the query in text */
    uint32_t header_count;
    enum { PIECE_NONE, PIECE_URL, PIECE_NAME, PIECE_VALUE } piece;
    struct http_header headers[]; /* options.max_header_count */
};

/* server.c */
void http_server_on_conn_freed(struct http_server *s);
void http_server_maybe_free(struct http_server *s);

/* server_conn.c */
/* Serves an accepted, non-blocking socket. Takes over the fd, even on failure. guard may be NULL. Returns 0 or -errno.
 */
int http_conn_open(struct http_server *s, int fd, http_guard_fn guard);
void http_conn_close(struct http_conn *c);
void http_conn_set_reading(struct http_conn *c, bool on);
/* Begins to wait for a request. */
void http_conn_start_next(struct http_conn *c);
/* Takes bytes of HTTP that have arrived. */
void http_conn_receive(struct http_conn *c, char *data, size_t len);
/* The client sends no more. status: UV_EOF, or why the connection broke. */
void http_conn_receive_end(struct http_conn *c, int status);
/* Closes or rejects a connection whose deadline has passed. */
void http_conn_check_deadline(struct http_conn *c, uint64_t now_ms, uint64_t write_timeout_ms);
/* Continues after an answer: takes the next request, or closes. */
void http_conn_answered(struct http_conn *c);
/* Called when a queued answer was sent. */
void http_conn_on_written(struct http_conn *c);
/* Answers the incomplete request with an error, and closes. */
void http_conn_reject(struct http_conn *c, int status, const char *text);
bool http_conn_is_idle(const struct http_conn *c);
/* Whether the client has received an answer before, and the server is not waiting for it to finish a request or to read
 * an answer. */
bool http_conn_is_established(const struct http_conn *c);

/* server_body.c */
#define HTTP_TOO_MANY_BODIES "too many large requests at once: try again"
/* Asks the server's owner whether the connection's request has priority, unless that is known. */
void http_body_classify(struct http_conn *c);
/* Appends to the body of the connection's request. Returns 0, or -1 after http_parse_refuse. */
int http_body_add(struct http_conn *c, const char *at, size_t len);
void http_body_release(struct http_request *req);

/* server_fairness.c */
/* Whether the connection may read now. If so, its turn is noted. */
bool http_fairness_allow_read(struct http_conn *c);
void http_fairness_count_read(struct http_conn *c, size_t read_bytes);
void http_fairness_end_turn(struct http_server *s);

/* server_handshake.c */
/* Makes it a TLS connection, or closes it. */
void http_handshake_begin(struct http_conn *c);
/* Copies bytes that have arrived. The connection reads no more until they were used. */
void http_handshake_receive(struct http_conn *c, const char *data, size_t len);
/* Closes the connection, and tells the server's owner why. */
void http_handshake_fail(struct http_conn *c, const char *reason);
/* Call it when a connection closes. */
void http_handshake_abandon(struct http_conn *c);

/* server_peer.c */
/* The client's address, without its port; "" if it has none. */
void http_conn_peer(const struct http_conn *c, char *ret, size_t size);
/* Whether what it sends can be read on a network: it is plain, and comes from another machine. */
bool http_conn_is_remote_plaintext(struct http_conn *c);
/* Whether a connection between these addresses stays on this machine. Pure. */
bool http_peer_is_local(const struct sockaddr_storage *peer, const struct sockaddr_storage *own);

/* server_tls.c */
/* Decrypts all that was put into c->tls, and passes it to http_conn_receive. */
void http_tls_decrypt(struct http_conn *c);
/* Sends the output of c->tls. */
void http_tls_flush(struct http_conn *c);
/* Encrypts the bytes, and sends them with http_conn_send. */
void http_tls_send(struct http_conn *c, const uv_buf_t *bufs, unsigned count);
/* Call it before the handle closes. */
void http_tls_close(struct http_conn *c);

/* server_parse.c */
void http_parse_init_settings(llhttp_settings_t *settings);
/* Parses bytes and returns how many were used. May set message_complete or reject_status. */
size_t http_parse_feed(struct http_conn *c, char *data, size_t len);
/* Makes the connection reject the request and close. The first call wins. Returns -1. */
int http_parse_refuse(struct http_conn *c, int status, const char *text);

/* server_write.c */
/* Writes an answer of at most 1 + HTTP_PARTS_MAX parts. Closes the connection if there is no memory for it. */
void http_conn_write(struct http_conn *c, const struct http_part *parts, size_t count);
/* Gives a few bytes to the socket as they are, and copies what it does not take at once. */
void http_conn_send(struct http_conn *c, const uv_buf_t *bufs, unsigned count);
/* Call it when a connection closes. */
void http_conn_drop_output(struct http_conn *c);
size_t http_conn_unsent_bytes(const struct http_conn *c);
/* Builds an answer's head into buf. Returns its length. */
#define HTTP_LENGTH_UNKNOWN SIZE_MAX /* as body_len: the body ends with the connection */
size_t http_format_head(char *buf, size_t size, int status, const char *content_type, size_t body_len,
                        const char *const *extra, size_t extra_count, const char *connection);

/* server_request.c */
struct http_request *http_request_new(struct http_conn *c);
void http_request_free(struct http_request *req);
/* Appends to req->text. Returns 0 or -ENOMEM. */
int http_request_append(struct http_request *req, const char *at, size_t len);

#endif
