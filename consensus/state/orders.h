/* The orders of a cluster: its halt state, its drained members, whether the Go op-conductor is in charge, and its
 * replicas. Every orders entry in the log holds the complete state, so a snapshot needs only the newest such entry. */
#ifndef OC_CONSENSUS_STATE_ORDERS_H
#define OC_CONSENSUS_STATE_ORDERS_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"
#include "shared/proto/orders.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The phases of shadow mode (rules/shadow_switch.h). The values are stored, so they must not change. */
enum control_phase {
    CONTROL_UNSET,
    CONTROL_GO,
    CONTROL_TAKING_OVER,
    CONTROL_OWN,
    CONTROL_HANDING_BACK,
    CONTROL_PHASE_COUNT
};

struct control {
    uint64_t phase;     /* An enum control_phase. With CONTROL_UNSET, the whole struct is zero. */
    uint64_t serial;    /* The serial number of the orders entry that began the phase. */
    uint64_t go_number; /* The highest block that the Go cluster may have in its log. */
    /* After a hand-back, the Raft IDs of the members that have yet to resume their Go conductor, followed by zeros. */
    uint64_t paused_go_ids[CLUSTER_SERVERS_MAX];
};

/* These marks use a field that 0.6.0 stores and copies without looking at it, so a halt needs no new feature level, and
 * does not prevent a rollback. A halt without the first mark withholds its blocks, as all those of 0.6.0 do. */
#define ORDERS_POST_BLOCKS UINT64_MAX
#define ORDERS_HAVE_SUCCESSOR (UINT64_MAX - 1)

struct orders {
    uint64_t serial; /* The number of orders entries so far. */
    struct halt halt;
    /* In a halt by pausing, the Raft IDs of the members that had not been resumed when the halt was written.
     * In any halt, the last slot can hold one of the marks above. */
    uint64_t unresumed_ids[CLUSTER_SERVERS_MAX];
    /* The names of the drained members, with "" in unused slots. Names are used because a member that loses its disk
     * gets a new Raft ID, but keeps its name. */
    char drained[CLUSTER_SERVERS_MAX][SERVER_ID_SIZE];
    struct order_command last; /* The command that produced this state. */
    struct control control;
    /* The names of the replicas, followed by zeros. Each replica announces its role when it connects. The list keeps
     * that known while it is down, so that no rule waits for it even after the other members have restarted. */
    char replicas[CLUSTER_SERVERS_MAX][SERVER_ID_SIZE];
};

/* How much of struct orders is stored. Each layout extends the one before it, and needs a higher feature level. */
enum orders_layout { ORDERS_PLAIN, ORDERS_WITH_CONTROL, ORDERS_WITH_REPLICAS };

enum order_effect { ORDER_APPLIED, ORDER_REDUNDANT, ORDER_INVALID };

/* Applies a command to `o`, which changes only if the result is ORDER_APPLIED. */
enum order_effect orders_apply(struct orders *o, const struct order_command *order, uint64_t wall_ms);
void orders_enter_phase(struct orders *o, enum control_phase phase, const struct order_command *command);
/* Replaces control.paused_go_ids, and returns whether that has changed the orders. */
bool orders_set_paused_go(struct orders *o, const uint64_t ids[CLUSTER_SERVERS_MAX]);
/* Replaces the list of replicas with that of `wanted`, and returns whether that has changed the orders. */
bool orders_set_replicas(struct orders *o, const struct orders *wanted);
/* Returns whether op-batcher may load the unsafe blocks during the halt. */
bool orders_post_blocks(const struct orders *o);
/* Sets that for the halt which orders_apply() has just begun. */
void orders_begin_posting(struct orders *o);
/* Sets that for a halt that is in force, and returns whether that has changed the orders. */
bool orders_set_posting(struct orders *o, bool is_posting);
/* These read and record that another sequencer or cluster has continued the chain during the halt. */
bool orders_name_successor(const struct orders *o);
bool orders_set_successor(struct orders *o);
bool orders_list_replica(const struct orders *o, const char *name);
bool orders_is_drained(const struct orders *o, const char *name);
struct halt_drain_state orders_for_member(const struct orders *o, uint64_t raft_id, const char *name);

/* Returns the shortest layout that holds these orders. */
enum orders_layout orders_find_layout(const struct orders *o);
size_t orders_bytes(enum orders_layout layout);
/* Encodes the orders for a log entry. The layout is that of the struct, with little-endian integers. */
void orders_write(const struct orders *o, uint8_t *to);
/* Decodes the orders, and returns false if they are invalid. The bytes may come from another member. */
bool orders_read(const uint8_t *from, enum orders_layout layout, struct orders *ret);

#endif
