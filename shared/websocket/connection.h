/* The server side of one open WebSocket. It answers pings, sends its own, and disconnects a client that does not
 * respond to one. */
#ifndef OC_SHARED_WEBSOCKET_CONNECTION_H
#define OC_SHARED_WEBSOCKET_CONNECTION_H

#include "shared/websocket/backlog.h"

#include <uv.h>

/* The interval at which the server must call websocket_check_deadlines. */
#define WEBSOCKET_CHECK_EVERY_MS 500

struct websocket;

/* The `reason` that on_end receives for a client that is too slow. Callers identify it by comparing pointers. */
extern const char websocket_too_slow[];

struct websocket_options {
    int fd;
    size_t message_max_bytes;
    /* The client's position in the shared list of outgoing messages. The caller owns it. */
    struct backlog_cursor *outgoing;
    /* Tells the caller to call websocket_send again, because more data is waiting and the socket is writable. */
    void (*on_can_send)(void *ctx);

    /* Reports that the connection has ended. The struct websocket frees itself afterwards. Any websocket_* function
     * that changes the connection may invoke this callback. */
    void (*on_end)(void *ctx, const char *reason);
    void *ctx;
};

/* Starts serving a WebSocket, and takes ownership of options->fd even on failure. Returns NULL if out of memory. */
struct websocket *websocket_open(uv_loop_t *loop, const struct websocket_options *options);

/* Sends a limited amount of the messages that are waiting for this client, and calls on_can_send if more could be
 * sent. */
void websocket_send(struct websocket *ws);
void websocket_check_deadlines(struct websocket *ws);

/* Closes the connection gracefully: finishes the current message, and then sends a close frame with the code "going
 * away". */
void websocket_close(struct websocket *ws);
/* Resets the connection immediately. The kernel discards any unsent data. */
void websocket_abort(struct websocket *ws, const char *reason);

#endif
