/* The orders of a cluster: its halt state and its drained members. Every orders entry in the log holds the complete
 * state, so a snapshot needs only the newest such entry. */
#ifndef OC_CONSENSUS_STATE_ORDERS_H
#define OC_CONSENSUS_STATE_ORDERS_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"
#include "shared/proto/orders.h"

#include <stdbool.h>
#include <stdint.h>

struct orders {
    uint64_t serial; /* The number of orders entries so far. */
    struct halt halt;
    /* In a halt by pausing, the Raft IDs of the members that had not been resumed when the halt was written. */
    uint64_t unresumed_ids[CLUSTER_SERVERS_MAX];
    /* The names of the drained members, with "" in unused slots. Names are used because a member that loses its disk
     * gets a new Raft ID, but keeps its name. */
    char drained[CLUSTER_SERVERS_MAX][SERVER_ID_SIZE];
    struct order_command last; /* The command that produced this state. */
};

enum order_effect { ORDER_APPLIED, ORDER_REDUNDANT, ORDER_INVALID };

/* Applies a command to `o`, which changes only if the result is ORDER_APPLIED. */
enum order_effect orders_apply(struct orders *o, const struct order_command *order, uint64_t wall_ms);
bool orders_is_drained(const struct orders *o, const char *name);
struct halt_drain_state orders_for_member(const struct orders *o, uint64_t raft_id, const char *name);

/* Encodes the orders for a log entry. The layout is that of the struct, with little-endian integers. */
void orders_write(const struct orders *o, uint8_t *to);
/* Decodes the orders, and returns false if they are invalid. The bytes may come from another member. */
bool orders_read(const uint8_t *from, struct orders *ret);

#endif
