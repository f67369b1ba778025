/* Decides when op-node must be restarted or reset because it will not recover by itself. ../restart_op_node.c executes
 * these decisions. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_RESTART_POLICY_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_RESTART_POLICY_H

#include "supervisor/conductor/observe/facts.h"

enum restart_kind {
    RESTART_BY_KILL,
    RESTART_BY_DUMP_AND_KILL, /* op-node is killed after it has written a goroutine dump. */
    RESTART_DERIVATION_ONLY,  /* An unmanaged op-node cannot be killed, so its derivation pipeline is reset instead. */
};

struct restart_decision {
    const char *why; /* The reason for the log, as a string literal, or NULL if op-node needs no restart. */
    /* The next op-node process must start from its execution client's head. With --syncmode=execution-layer it would
     * wait for a block instead, so that mode is overridden (CLIENT_SYNC_OWN_HEAD_ARGUMENT). */
    bool disables_el_sync;
    enum restart_kind kind;
};

/* The last restart or reset of op-node for a client fault. If the same fault recurs on the same block, that restart did
 * not help, so the next one waits for a backoff. */
struct last_restart {
    enum client_fault fault;
    struct block_id block; /* The block that healthd reported with the fault. */
    uint64_t at_ns;
};

/* The recent restarts of an op-node that hung. */
struct hang_restarts {
    unsigned count;
    uint64_t last_ns;
};

struct restart_decision restart_policy_for_fault(const struct facts *f, const struct last_restart *last);
struct restart_decision restart_policy_for_hang(const struct facts *f, const struct hang_restarts *restarts);
/* Call this if the node's attempt has stalled or it is repaired during a stall, until op-node has been restarted for
 * this reason in this round. */
struct restart_decision restart_policy_for_discarded(const struct facts *f);
struct hang_restarts restart_policy_count_hang(struct hang_restarts before, uint64_t now_ns);
/* Returns whether op-node must be killed before it receives the error of a failed commit, because it would gossip the
 * uncommitted block. */
bool restart_policy_kills_on_failed_commit(const struct facts *f);

#endif
