/* A connection that carries whole messages: a WebSocket, or JSON on an IPC socket. stream.c connects and moves the
 * bytes; stream_decode.c interprets those that arrive. */
#ifndef OC_SHARED_OUTBOUND_STREAM_H
#define OC_SHARED_OUTBOUND_STREAM_H

#include "shared/outbound/json_stream.h"
#include "shared/outbound/outbound_internal.h"
#include "shared/websocket/frames.h"
#include "shared/websocket/handshake.h"

/* A stream goes through these in order. IPC skips the first two. */
enum stream_state { STREAM_CONNECTING, STREAM_HANDSHAKE, STREAM_OPEN, STREAM_ENDED };

struct stream_owner {
    /* Borrows the message. Must not free the stream, but may call stream_fail. */
    void (*on_message)(void *ctx, const char *data, size_t len);
    /* Follows each event of the loop, and may free the stream. The functions below never call it, so check the state
     * after them too. */
    void (*on_progress)(void *ctx);
    void *ctx;
};

struct stream {
    enum stream_state state;
    struct outbound_reply end;    /* why it has ended; `text` is set even if `rc` is 0 */
    int fd;                       /* -1 while libcurl connects */
    uint64_t last_read_ms;        /* in the loop's time */
    struct stream_output *output; /* what is still to be sent, oldest first */

    /* Private: */
    struct stream_owner owner;
    struct curl_transfer transfer; /* `easy` is NULL for IPC */
    uv_poll_t poll;                /* `data` is NULL until it is initialised */
    int polled_events;
    bool has_unread;           /* TLS may hold bytes that the socket no longer shows */
    struct reply_buffer input; /* the handshake response, or an IPC message */
    size_t input_share;        /* of the client's reply budget, for the message that is arriving */
    struct json_stream json;
    struct frames *frames; /* NULL for IPC */
    char key[HANDSHAKE_KEY_SIZE];
};

/* Starts to connect. The owner limits how long the handshake may take. Returns NULL if out of memory. */
struct stream *stream_open(struct outbound *client, const char *url, uint64_t connect_timeout_ms,
                           const struct stream_owner *owner);
void stream_free(struct stream *s);

/* Both copy the data, and need an open stream. stream_queue leaves the writing to the current event. */
void stream_send(struct stream *s, enum wslay_opcode opcode, const void *data, size_t len);
void stream_queue(struct stream *s, enum wslay_opcode opcode, const void *data, size_t len);
/* The first cause is kept. */
void stream_fail(struct stream *s, int rc, const char *text);
/* Whether everything that has arrived has been delivered. */
bool stream_is_drained(const struct stream *s);

void stream_decode(struct stream *s, const char *data, size_t len);
bool stream_is_inside_message(const struct stream *s);
/* Within on_message: takes over the message, and terminates it with a NUL. */
char *stream_detach_message(struct stream *s, size_t len);

#endif
