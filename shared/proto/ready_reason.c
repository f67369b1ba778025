#include "shared/proto/ready_reason.h"

#include "shared/proto/replication_report.h"

#include <string.h>

const struct ready_reason_texts *ready_reason_texts(uint32_t reason)
{
    static const struct ready_reason_texts table[READY_REASON_COUNT] = {
        [READY_OK] = {"ready", "ready", "ready"},
        [READY_UNKNOWN] = {"unknown", "unknown", "health unknown"},
        [READY_NODE_DOWN] = {"node_down", "op-node down", "op-node is down or unreachable"},
        [READY_CONDUCTOR_DISABLED] = {"conductor_disabled", "conductor not enabled",
                                      "op-node runs without --conductor.enabled"},
        [READY_UNHEALTHY] = {"unhealthy", "unhealthy", "unhealthy"},
        [READY_EL_SYNCING] = {"el_syncing", "syncing", "execution client is syncing"},
        [READY_LAGGING] = {"lagging", "lagging", "unsafe head too far behind"},
        [READY_PAUSED] = {"paused", "paused", "paused"},
        [READY_STOPPED] = {"stopped", "stopped", "stopped"},
        [READY_HELD_DOWN] = {"held_down", "in hold-down", "in hold-down after a recent failover"},
        [READY_WITNESS] = {"witness", "witness", "a witness does not sequence"},
        [READY_REPLICA] = {"replica", "follows the chain", "a replica that follows the chain"},
        [READY_NO_CONSENSUS] = {"no_consensus", "consensus down", "the consensus worker is down"},
        [READY_NOT_MEMBER] = {"not_a_member", "not a member", "not a member of a cluster"},
        [READY_NO_LEADER] = {"no_leader", "no leader", "no leader is reachable"},
        [READY_SPLIT_BRAIN] =
            {"another_sequencer", "blocked by another sequencer",
             "possible split brain: this cluster is new, and another sequencer is building the same chain"},
        [READY_AWAITS_EVIDENCE] = {"comparing_with_l1", "checking for L1 reorg",
                                   "op-node rewound its unsafe head; waiting for evidence of an L1 reorg"},
        [READY_OTHER_BRANCH] = {"other_branch", "on another branch", "op-node has diverged from the committed chain"},
        [READY_REJECTS_BLOCK] = {"refuses_block", "rejects a block",
                                 "op-node or its execution client rejects the next committed block"},
        [READY_OTHER_CHAIN] = {"other_chain", "on another chain", "op-node follows another chain"},
        [READY_SHARED_NODE] = {"shared_node", "shares its op-node", "another member has the same op-node"},
        [READY_CLIENT_CAN_FORK] = {"client_can_fork", "client can fork",
                                   "an unmanaged kona-node sequences only with --node.accept-unsafe-reorgs"},
        [READY_DRAINED] = {"drained", "drained", "drained by an operator"},
        [READY_DISK_HANGS] = {"disk_hangs", "disk hangs", "a write to the Raft log does not finish"},
        [READY_LOG_LAGS] = {"log_lags", "Raft log lags", "the Raft log lags behind the leader's"},
        [READY_NO_RPC] = {"no_rpc", "rpcd down", "rpcd is down, keeps exiting or cannot reach consensus"},
    };
    return &table[reason < READY_REASON_COUNT ? reason : READY_UNKNOWN];
}

enum ready_reason ready_consider_log_lag(enum ready_reason reason, uint64_t log_lag_ms)
{
    const bool would_pass = reason == READY_OK || reason == READY_WITNESS || reason == READY_REPLICA;
    return would_pass && replication_lags(log_lag_ms) ? READY_LOG_LAGS : reason;
}

const char *ready_find_blocking_reason(const char *name, bool knows_leader)
{
    if (strcmp(name, ready_reason_texts(READY_OK)->name) != 0 &&
        strcmp(name, ready_reason_texts(READY_WITNESS)->name) != 0 &&
        strcmp(name, ready_reason_texts(READY_REPLICA)->name) != 0)
        return name;
    return knows_leader ? NULL : ready_reason_texts(READY_NO_LEADER)->name;
}
