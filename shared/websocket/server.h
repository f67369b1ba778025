/* A WebSocket server on a libuv loop. It sends the same messages to all its clients, on any path, and ignores theirs.
 * A client that is too slow (backlog.h) is dropped, and the others do not notice. */
#ifndef OC_SHARED_WEBSOCKET_SERVER_H
#define OC_SHARED_WEBSOCKET_SERVER_H

#include "shared/websocket/backlog.h"

#include <uv.h>

struct websocket_server;

enum websocket_server_event {
    WEBSOCKET_JOINED,
    WEBSOCKET_LEFT,
    WEBSOCKET_TOO_SLOW, /* instead of WEBSOCKET_LEFT */
    WEBSOCKET_REFUSED,  /* the server is full */
    WEBSOCKET_SERVER_EVENT_COUNT
};

/* Both callbacks may be NULL. */
struct websocket_server_options {
    uint32_t clients_max;       /* half as many more connections may be in their handshake */
    backlog_filter_fn may_send; /* asked right before a message begins to go out to a client */
    void (*on_event)(void *ctx, enum websocket_server_event event, const char *address, const char *reason);
    void *ctx;
};

/* The server lives until the process ends. Returns NULL if out of memory. */
struct websocket_server *websocket_server_new(uv_loop_t *loop, const struct websocket_server_options *options);
/* Takes over the fd, even on failure. Returns 0 or -errno. */
int websocket_server_add_listener(struct websocket_server *s, int listen_fd);

/* Copies the message once, and sends it before the loop sleeps again. may_send gets the tag. Returns 0 or -ENOMEM. */
int websocket_server_broadcast(struct websocket_server *s, const uint8_t *payload, size_t len, uint64_t tag);

/* Accepts no more clients, and asks all to leave. */
void websocket_server_stop(struct websocket_server *s);
uint32_t websocket_server_client_count(const struct websocket_server *s);

#endif
