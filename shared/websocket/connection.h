/* The server side of an open WebSocket. It answers pings, sends its own, and ends if the client ignores one. */
#ifndef OC_SHARED_WEBSOCKET_CONNECTION_H
#define OC_SHARED_WEBSOCKET_CONNECTION_H

#include "shared/websocket/backlog.h"

#include <uv.h>

/* How often the owner calls websocket_check_deadlines. */
#define WEBSOCKET_CHECK_EVERY_MS 500

struct websocket;

/* One of the reasons why a connection ends. */
extern const char websocket_too_slow[];

struct websocket_options {
    int fd;
    size_t message_max_bytes;
    struct backlog_cursor *outgoing; /* borrowed */
    void (*on_can_send)(void *ctx);  /* more waits, and the socket has room: call websocket_send again */

    /* The connection is gone, and frees itself. Any function below that changes the connection may call this. */
    void (*on_end)(void *ctx, const char *reason);
    void *ctx;
};

/* Takes over fd, even on failure. Returns NULL if out of memory. */
struct websocket *websocket_open(uv_loop_t *loop, const struct websocket_options *options);

/* Sends a part of the backlog. */
void websocket_send(struct websocket *ws);
void websocket_check_deadlines(struct websocket *ws);

/* Ends in good order: finishes the current message, and tells the other side that we go away. */
void websocket_close(struct websocket *ws);
/* Ends at once. The kernel drops what it has not sent. */
void websocket_abort(struct websocket *ws, const char *reason);

#endif
