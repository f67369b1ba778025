/* A WebSocket client on a libuv loop. It only listens, and it connects again whenever its connection ends. */
#ifndef OC_SHARED_WEBSOCKET_CLIENT_H
#define OC_SHARED_WEBSOCKET_CLIENT_H

#include "shared/websocket/dial.h"

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

enum websocket_client_event { WEBSOCKET_CONNECTED, WEBSOCKET_DIAL_FAILED, WEBSOCKET_DISCONNECTED };

struct websocket_client_options {
    struct websocket_target target; /* its strings are borrowed */
    size_t message_max_bytes;       /* a larger message ends the connection */
    void (*on_message)(void *ctx, const uint8_t *payload, size_t len);
    void (*on_event)(void *ctx, enum websocket_client_event event, const char *reason);
    void *ctx;
};

/* The fields are private. */
struct websocket_client {
    struct websocket_client_options options;
    struct websocket *connection; /* NULL: it waits or dials */
    const char *trust_problem;    /* with SSL_CERT_FILE or SSL_CERT_DIR; NULL: none */
    uint64_t connected_ms;
    uint64_t retry_delay_ms;
    uv_timer_t timer;
    uv_work_t work;
    struct websocket_dialed dialed; /* belongs to the thread while that dials */
};

/* The client runs until the process ends. Call curl_global_init first. */
void websocket_client_start(struct websocket_client *c, uv_loop_t *loop,
                            const struct websocket_client_options *options);

/* Whether no message waits to be read, whole or in part. */
bool websocket_client_is_drained(const struct websocket_client *c);

#endif
