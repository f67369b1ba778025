/* The standing orders of a cluster: a halt, and the members that are drained. Each entry has all of them, so the
 * newest one is the state, and a snapshot needs only that. Pure. */
#ifndef OC_CONSENSUS_STATE_ORDERS_H
#define OC_CONSENSUS_STATE_ORDERS_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

struct orders {
    uint64_t serial; /* counts the entries; 0: there was none */
    struct halt halt;
    uint64_t unresumed_ids[CLUSTER_SERVERS_MAX]; /* of a halt by pauses: raft ids, see halt_drain_state */
    /* By name, so that it holds for a member that comes back with an empty disk. "": free. */
    char drained[CLUSTER_SERVERS_MAX][SERVER_ID_SIZE];
    struct order_command last; /* what has led to this state */
};

enum order_effect { ORDER_APPLIED, ORDER_REDUNDANT, ORDER_INVALID };

/* Changes `o` only with ORDER_APPLIED. */
enum order_effect orders_apply(struct orders *o, const struct order_command *order, uint64_t wall_ms);
bool orders_is_drained(const struct orders *o, const char *name);
struct halt_drain_state orders_for_member(const struct orders *o, uint64_t raft_id, const char *name);

/* An entry has the struct as it is, little-endian. */
void orders_write(const struct orders *o, uint8_t *to);
/* Checks every field, because the bytes may come from another member. */
bool orders_read(const uint8_t *from, struct orders *ret);

#endif
