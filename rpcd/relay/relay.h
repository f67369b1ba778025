/* Reads flashblocks from their source, and forwards them to the clients while this node leads. It never looks into
 * them, because their fields change with every fork. */
#ifndef OC_RPCD_RELAY_RELAY_H
#define OC_RPCD_RELAY_RELAY_H

#include "rpcd/relay/gate.h"
#include "rpcd/status/status.h"
#include "shared/outbound/subscription.h"
#include "shared/websocket/server.h"

/* Limits one kind of log line. Strangers must not be able to fill the log. */
struct log_budget {
    uint64_t renewal_ms;
    unsigned lines_left;
};

struct relay {
    struct status status; /* the pages that say who leads */
    struct gate gate;
    struct subscription source;
    struct websocket_server *server;
    struct page_relay page;
    struct log_budget source_log, client_logs[WEBSOCKET_SERVER_EVENT_COUNT];
};

/* `r` starts zeroed. Borrows the configuration. Returns 0 or -ENOMEM. */
int relay_start(struct relay *r, uv_loop_t *loop, const struct config_relay *config, uint32_t clients_max);

/* Brings the gate and r->page up to date. Call it in every turn of the loop. */
void relay_update(struct relay *r);

#endif
