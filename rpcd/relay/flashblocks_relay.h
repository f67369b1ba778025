/* Reads flashblocks from their source, and forwards them to the clients while this node leads. The relay never parses a
 * flashblock, because the fields change with every hard fork. */
#ifndef OC_RPCD_RELAY_FLASHBLOCKS_RELAY_H
#define OC_RPCD_RELAY_FLASHBLOCKS_RELAY_H

#include "rpcd/relay/flashblocks_gate.h"
#include "rpcd/status/status.h"
#include "shared/outbound/subscription.h"
#include "shared/websocket/server.h"

/* A rate limit for one kind of log line, so that unauthenticated clients cannot flood the log. */
struct log_budget {
    uint64_t renewal_ms;
    unsigned lines_left;
};

struct relay {
    struct status status; /* The shared pages from which the relay reads who leads. */
    struct gate gate;
    struct subscription source;
    struct websocket_server *server;
    struct page_relay page;
    struct log_budget source_log, client_logs[WEBSOCKET_SERVER_EVENT_COUNT];
};

/* Creates the WebSocket server and starts connecting to the source. `r` must be zeroed, and `config` is borrowed.
 * Returns 0 or -ENOMEM. */
int relay_start(struct relay *r, uv_loop_t *loop, const struct config_relay *config, uint32_t clients_max);

/* Updates the decision whether to forward flashblocks (r->gate) and the state to publish (r->page). This must be called
 * in every iteration of the event loop. */
void relay_update(struct relay *r);

#endif
