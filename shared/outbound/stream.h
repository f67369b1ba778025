/* A client connection that carries whole messages: either a WebSocket, or JSON on an IPC socket. stream.c connects,
 * reads and writes. stream_decode.c decodes the received bytes. */
#ifndef OC_SHARED_OUTBOUND_STREAM_H
#define OC_SHARED_OUTBOUND_STREAM_H

#include "shared/outbound/json_stream.h"
#include "shared/outbound/outbound_internal.h"
#include "shared/websocket/frames.h"
#include "shared/websocket/handshake.h"

/* A stream passes through these states in order. An IPC stream starts in STREAM_OPEN. */
enum stream_state { STREAM_CONNECTING, STREAM_HANDSHAKE, STREAM_OPEN, STREAM_ENDED };

struct stream_owner {
    /* Receives each complete message, which is valid only during the call. The callback must not free the stream, but
     * may call stream_fail. */
    void (*on_message)(void *ctx, const char *data, size_t len);
    /* Runs after each I/O event on the stream, and may free the stream. The stream_* functions never invoke this
     * callback, so their caller must check `state` after calling one of them. */
    void (*on_progress)(void *ctx);
    void *ctx;
};

struct stream {
    enum stream_state state;
    /* Why the stream has ended. end.rc is 0 if the reason is expressed as an HTTP status, such as 413 or 429, in
     * end.status. end.text is always set. */
    struct outbound_reply end;
    int fd;                       /* The socket, or -1 while libcurl is still connecting. */
    uint64_t last_read_ms;        /* The time (uv_now) at which data last arrived. */
    struct stream_output *output; /* The queue of unsent messages, oldest first. */

    /* The remaining fields are internal to shared/outbound. */
    struct stream_owner owner;
    struct curl_transfer transfer; /* Its `easy` handle is NULL for an IPC stream. */
    uv_poll_t poll;                /* poll.data is NULL until the handle is initialized. */
    int polled_events;
    /* Reading stopped before EAGAIN. The TLS layer may then hold bytes that polling the socket would not reveal. */
    bool has_unread;
    struct reply_buffer input; /* The incomplete handshake response or IPC message. */
    size_t input_share;        /* The bytes of the incoming message that are charged to options.reply_budget. */
    struct json_stream json;
    struct frames *frames; /* The WebSocket frame codec, or NULL for an IPC stream. */
    char key[HANDSHAKE_KEY_SIZE];
};

/* Starts connecting to `url`. The timeout does not cover the WebSocket handshake, which the caller must limit itself.
 * Returns NULL if out of memory. */
struct stream *stream_open(struct outbound *client, const char *url, uint64_t connect_timeout_ms,
                           const struct stream_owner *owner);
void stream_free(struct stream *s);

/* Both functions queue a copy of the message, and require an open stream. stream_send also starts writing. stream_queue
 * does not, so use it only while the stream is processing received data, after which the queue is written anyway. */
void stream_send(struct stream *s, enum wslay_opcode opcode, const void *data, size_t len);
void stream_queue(struct stream *s, enum wslay_opcode opcode, const void *data, size_t len);
/* Ends the stream with an error. If the stream has already ended, the earlier reason is preserved. */
void stream_fail(struct stream *s, int rc, const char *text);
/* Returns whether part of a queued message is unsent. Control frames do not count, because a ping may arrive in the
 * same read as a reply, and its pong is written only afterwards. */
bool stream_has_unsent_message(const struct stream *s);
/* Returns whether every received byte has been delivered as part of a complete message. */
bool stream_is_drained(const struct stream *s);

void stream_decode(struct stream *s, const char *data, size_t len);
bool stream_is_inside_message(const struct stream *s);
/* Returns the current message with a terminating NUL, and passes its ownership to the caller, who must free it. Call
 * this only from on_message. */
char *stream_detach_message(struct stream *s, size_t len);

#endif
