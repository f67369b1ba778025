/* The readiness reasons, with their names and texts. */
#ifndef OC_SHARED_PROTO_READY_REASON_H
#define OC_SHARED_PROTO_READY_REASON_H

#include <stdbool.h>
#include <stdint.h>

/* The readiness reason: why a node could not start to sequence immediately. */
enum ready_reason {
    READY_OK,
    READY_UNKNOWN,
    READY_NODE_DOWN,
    READY_CONDUCTOR_DISABLED,
    READY_UNHEALTHY,
    READY_EL_SYNCING,
    READY_LAGGING,
    READY_PAUSED,
    READY_STOPPED,
    READY_HELD_DOWN,
    READY_WITNESS, /* The node is a witness, and has no op-node. */
    /* The next three reasons appear only in the node's own shared page, and are never sent to peers. */
    READY_NO_CONSENSUS, /* The consensus worker is down. */
    READY_NOT_MEMBER,   /* The node is not in its own Raft configuration. */
    READY_NO_LEADER,    /* The node has had no contact with a leader for a while. */
    /* The reasons from here on are sent to peers. An earlier release that lacks one reads it as READY_UNKNOWN. */
    READY_SPLIT_BRAIN,     /* The cluster is new, and a sequencer outside the cluster builds the same chain. */
    READY_NO_RPC,          /* rpcd is down, unstable or cut off from consensus, so op-node cannot commit. */
    READY_AWAITS_EVIDENCE, /* op-node has rewound, and consensus waits for evidence of an L1 reorg. */
    READY_OTHER_BRANCH,    /* op-node has diverged from the committed chain. */
    READY_REJECTS_BLOCK,   /* op-node has received the next committed block, and rejects it. */
    READY_OTHER_CHAIN,     /* op-node follows another chain. */
    READY_SHARED_NODE,     /* Another member uses the same op-node. */
    READY_DRAINED,         /* The node is drained, but otherwise ready. */
    /* This reason is not sent, because it would mask those that evidence depends on. The receiver derives it with
     * status_report_readiness. */
    READY_DISK_HANGS,
    READY_REPLICA, /* The node is a replica, and follows the chain. */
    /* The node lacks entries that were committed long ago. This reason is not sent either: see ready_consider_log_lag.
     */
    READY_LOG_LAGS,
    READY_CLIENT_CAN_FORK, /* The client is unmanaged, and gossips blocks whose commit has failed. */
    READY_REASON_COUNT
};

struct ready_reason_texts {
    const char *name;     /* The name in JSON, such as "node_down". */
    const char *state;    /* The label on the status page, such as "op-node down". */
    const char *sentence; /* The full explanation, such as "op-node is down or unreachable". */
};

/* Returns the texts of a reason, or those of READY_UNKNOWN if this release does not have that reason. */
const struct ready_reason_texts *ready_reason_texts(uint32_t reason);

/* Returns the readiness reason of a node with this log lag. READY_LOG_LAGS replaces only the reasons with which the
 * node would pass GET /ready. Commands need the others, for example to see that a node is paused. */
enum ready_reason ready_consider_log_lag(enum ready_reason reason, uint64_t log_lag_ms);

/* Decides whether a node passes GET /ready, as `conductorctl wait-ready` also requires: it must be ready, a witness or
 * a healthy replica, and know a leader. `name` is the name of the node's readiness reason. Returns NULL if the node
 * passes, and otherwise the name of the reason why it does not. */
const char *ready_find_blocking_reason(const char *name, bool knows_leader);

#endif
