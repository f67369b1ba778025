/* A WebSocket server on a libuv loop. It broadcasts the same messages to all clients, on any path, and ignores the
 * messages that clients send. A client that is too slow (see backlog.h) is disconnected without affecting the
 * others. */
#ifndef OC_SHARED_WEBSOCKET_SERVER_H
#define OC_SHARED_WEBSOCKET_SERVER_H

#include "shared/websocket/backlog.h"

#include <uv.h>

struct websocket_server;

enum websocket_server_event {
    WEBSOCKET_JOINED,
    WEBSOCKET_LEFT,
    WEBSOCKET_TOO_SLOW, /* A slow client was disconnected. WEBSOCKET_LEFT is not reported in addition. */
    WEBSOCKET_REFUSED,  /* A client was rejected because clients_max was reached. */
    WEBSOCKET_SERVER_EVENT_COUNT
};

/* The options of websocket_server_new. The callbacks may_send and on_event may be NULL. */
struct websocket_server_options {
    uint32_t clients_max; /* The client limit. Up to clients_max / 2 further connections may be in their handshake. */
    /* Called just before a message is sent to a client. If it returns false, that client skips the message. */
    backlog_filter_fn may_send;
    void (*on_event)(void *ctx, enum websocket_server_event event, const char *address, const char *reason);
    void *ctx;
};

/* Creates a server, which exists until the process exits. Returns NULL if out of memory. */
struct websocket_server *websocket_server_new(uv_loop_t *loop, const struct websocket_server_options *options);
/* Accepts clients on a listening socket, and takes ownership of the fd even on failure. Returns 0 or -errno. */
int websocket_server_add_listener(struct websocket_server *s, int listen_fd);

/* Queues one copy of the message for all clients. Sending starts before the loop next blocks. `tag` is passed to
 * may_send. Returns 0 or -ENOMEM. */
int websocket_server_broadcast(struct websocket_server *s, const uint8_t *payload, size_t len, uint64_t tag);

/* Stops accepting clients, and sends a close frame to every connected client. */
void websocket_server_stop(struct websocket_server *s);
uint32_t websocket_server_client_count(const struct websocket_server *s);

#endif
