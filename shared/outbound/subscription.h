/* Receives the messages of a WebSocket server, and reconnects with backoff whenever the connection ends. */
#ifndef OC_SHARED_OUTBOUND_SUBSCRIPTION_H
#define OC_SHARED_OUTBOUND_SUBSCRIPTION_H

#include "shared/outbound/outbound.h"

#include <uv.h>

enum subscription_event { SUBSCRIPTION_CONNECTED, SUBSCRIPTION_CONNECT_FAILED, SUBSCRIPTION_DISCONNECTED };

struct subscription_options {
    struct outbound_endpoint endpoint;
    size_t message_max_bytes; /* A larger message ends the connection. */
    void (*on_message)(void *ctx, const uint8_t *payload, size_t len);
    void (*on_event)(void *ctx, enum subscription_event event, const char *reason);
    void *ctx;
};

/* The state of one subscription. Only subscription.c may access the fields. */
struct subscription {
    struct subscription_options options;
    struct outbound *client;
    struct stream *stream; /* NULL while waiting to reconnect. */
    bool is_connected;
    const char *trust_problem; /* The error from loading SSL_CERT_FILE or SSL_CERT_DIR, or NULL. */
    uint64_t connected_ms, pinged_ms, backoff_ms;
    uv_timer_t timer;
};

/* Starts a subscription, which runs until the process exits. Returns 0 or -ENOMEM. */
int subscription_start(struct subscription *s, uv_loop_t *loop, const struct subscription_options *options);

/* Returns whether no complete or partial message is waiting to be read. */
bool subscription_is_drained(const struct subscription *s);

#endif
