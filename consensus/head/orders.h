/* The standing orders of a cluster: a halt, and the members that are drained. Each entry has all of them, so the
 * newest one is the state, and a snapshot needs only that. Pure. */
#ifndef OC_CONSENSUS_HEAD_ORDERS_H
#define OC_CONSENSUS_HEAD_ORDERS_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

struct standing_orders {
    uint64_t serial; /* counts the entries; 0: there was none */
    struct halt halt;
    uint64_t counted_on[CLUSTER_SERVERS_MAX]; /* of a halt by pauses: raft ids, see own_orders */
    /* By name, so that it holds for a member that comes back with an empty disk. "": free. */
    char drained[CLUSTER_SERVERS_MAX][SERVER_ID_SIZE];
    struct order last; /* what has led to this state */
};

enum order_effect { ORDER_CHANGES, ORDER_IS_NEEDLESS, ORDER_DOES_NOT_FIT };

/* Changes `o` only with ORDER_CHANGES. */
enum order_effect orders_take(struct standing_orders *o, const struct order *order, uint64_t wall_ms);
bool orders_drain(const struct standing_orders *o, const char *name);
struct own_orders orders_for(const struct standing_orders *o, uint64_t raft_id, const char *name);

/* An entry has the struct as it is, little-endian. */
void orders_write(const struct standing_orders *o, uint8_t *to);
/* Checks every field, because the bytes may come from another member. */
bool orders_read(const uint8_t *from, struct standing_orders *ret);

#endif
