/* The table of all RPC methods. rpcd serves them, and conductorctl calls them. */
#ifndef OC_RPCD_RPC_METHOD_TABLE_H
#define OC_RPCD_RPC_METHOD_TABLE_H

#include "rpcd/access/token.h"

#include <stdbool.h>
#include <stddef.h>

enum method_kind {
    KIND_OWN,
    KIND_LEADER, /* The method makes a change that only the leader can make. */
    KIND_PROXY,  /* The method is proxied to op-node or the execution client. */
};

/* The RPC methods. Each row is X(id, name, parameters, kind, required permission, handler in rpcd/methods/). The
 * letters for parameters are s (string), b (bool), u (unsigned integer), e (payload envelope) and j (any JSON).
 * Parameters after a "?" are optional. */
#define METHOD_LIST(X)                                                                                                 \
    X(LEADER, "conductor_leader", "", KIND_OWN, READ, answer_leader)                                                   \
    X(LEADER_WITH_ID, "conductor_leaderWithID", "", KIND_OWN, READ, answer_leader_with_id)                             \
    X(LEADER_OVERRIDDEN, "conductor_leaderOverridden", "", KIND_OWN, READ, answer_mode_query)                          \
    X(ACTIVE, "conductor_active", "", KIND_OWN, READ, answer_mode_query)                                               \
    X(PAUSED, "conductor_paused", "", KIND_OWN, READ, answer_mode_query)                                               \
    X(STOPPED, "conductor_stopped", "", KIND_OWN, READ, answer_mode_query)                                             \
    X(SEQUENCER_HEALTHY, "conductor_sequencerHealthy", "", KIND_OWN, READ, answer_healthy)                             \
    X(CLUSTER_MEMBERSHIP, "conductor_clusterMembership", "", KIND_OWN, READ, answer_membership)                        \
    X(STATUS, "conductor_status", "", KIND_OWN, READ, answer_status)                                                   \
    X(EVENTS, "conductor_events", "?uu", KIND_OWN, READ, answer_events)                                                \
    X(HISTORY, "conductor_history", "?uu", KIND_OWN, READ, answer_events)                                              \
    X(CLUSTER_HISTORY, "conductor_clusterHistory", "?jju", KIND_OWN, READ, answer_cluster_history)                     \
    X(NODE_LOGS, "conductor_nodeLogs", "?uu", KIND_OWN, READ, answer_node_logs)                                        \
    X(HEALTH_STATUS, "health_status", "", KIND_OWN, READ, answer_version)                                              \
    X(RPC_MODULES, "rpc_modules", "", KIND_OWN, READ, answer_modules)                                                  \
    X(DISCOVER, "rpc.discover", "", KIND_OWN, READ, answer_discover)                                                   \
    X(SETTINGS, "conductor_settings", "", KIND_OWN, READ, ask_settings)                                                \
    X(RELOAD, "conductor_reload", "", KIND_OWN, OPERATE, ask_settings)                                                 \
    X(ON_MEMBER, "conductor_onMember", "ss?j", KIND_OWN, READ, run_on_member)                                          \
    X(OVERRIDE_LEADER, "conductor_overrideLeader", "?b", KIND_OWN, OPERATE, ask_supervisor)                            \
    X(PAUSE, "conductor_pause", "", KIND_OWN, OPERATE, ask_supervisor)                                                 \
    X(RESUME, "conductor_resume", "?b", KIND_OWN, OPERATE, ask_supervisor)                                             \
    X(STOP, "conductor_stop", "", KIND_OWN, OPERATE, ask_supervisor)                                                   \
    X(TRANSFER_LEADER, "conductor_transferLeader", "?s", KIND_LEADER, OPERATE, ask_supervisor)                         \
    X(TRANSFER_LEADER_TO, "conductor_transferLeaderToServer", "ss?s", KIND_LEADER, OPERATE, ask_supervisor)            \
    X(HALT, "conductor_halt", "?sb", KIND_LEADER, OPERATE, submit_order)                                               \
    X(END_HALT, "conductor_endHalt", "?b", KIND_LEADER, OPERATE, submit_order)                                         \
    X(DRAIN, "conductor_drain", "s?b", KIND_LEADER, OPERATE, submit_order)                                             \
    X(UNDRAIN, "conductor_undrain", "s", KIND_LEADER, OPERATE, submit_order)                                           \
    X(TAKE_OVER, "conductor_takeOver", "", KIND_LEADER, OPERATE, switch_control)                                       \
    X(HAND_BACK, "conductor_handBack", "?b", KIND_LEADER, OPERATE, switch_control)                                     \
    X(MIGRATE, "conductor_migrate", "?u", KIND_OWN, OPERATE, ask_supervisor)                                           \
    X(ABORT_MIGRATION, "conductor_abortMigration", "", KIND_OWN, OPERATE, ask_supervisor)                              \
    X(START_NODE, "conductor_startNode", "", KIND_OWN, OPERATE, ask_supervisor)                                        \
    X(STOP_NODE, "conductor_stopNode", "", KIND_OWN, OPERATE, ask_supervisor)                                          \
    X(RESTART_NODE, "conductor_restartNode", "", KIND_OWN, OPERATE, ask_supervisor)                                    \
    X(RESTART_WORKER, "conductor_restartWorker", "s", KIND_OWN, OPERATE, ask_supervisor)                               \
    X(NOTE_DEPLOY, "conductor_noteDeploy", "s", KIND_OWN, OPERATE, ask_supervisor)                                     \
    X(MOVE_BATCHER, "conductor_moveBatcher", "?s", KIND_LEADER, OPERATE, ask_supervisor)                               \
    X(RESTART_BATCHER, "conductor_restartBatcher", "", KIND_LEADER, OPERATE, ask_supervisor)                           \
    X(FLUSH_BATCHER, "conductor_flushBatcher", "", KIND_LEADER, OPERATE, ask_supervisor)                               \
    X(STOP_BATCHER, "conductor_stopBatcher", "", KIND_LEADER, OPERATE, submit_order)                                   \
    X(START_BATCHER, "conductor_startBatcher", "", KIND_LEADER, OPERATE, submit_order)                                 \
    X(TAKE_BATCHER, "conductor_takeBatcher", "", KIND_OWN, OPERATE, ask_supervisor)                                    \
    X(ADD_VOTER, "conductor_addServerAsVoter", "ss?u", KIND_LEADER, OPERATE, change_member)                            \
    X(ADD_NONVOTER, "conductor_addServerAsNonvoter", "ss?u", KIND_LEADER, OPERATE, change_member)                      \
    X(REMOVE_SERVER, "conductor_removeServer", "s?ub", KIND_LEADER, OPERATE, change_member)                            \
    X(DEMOTE_VOTER, "conductor_demoteVoter", "su?b", KIND_LEADER, OPERATE, change_member)                              \
    X(LATEST_PAYLOAD, "conductor_latestUnsafePayload", "", KIND_OWN, READ, answer_latest_payload)                      \
    X(ADOPT_HEAD, "conductor_adoptHead", "us?b", KIND_LEADER, OPERATE, adopt_head)                                     \
    X(ACCEPT_LOSS, "conductor_acceptLoss", "", KIND_OWN, OPERATE, accept_loss)                                         \
    X(DISCARD_COST, "conductor_discardCost", "s?su", KIND_OWN, READ, answer_discard_cost)                              \
    X(DISCARDED_PAYLOAD, "conductor_discardedPayload", "u?s", KIND_OWN, READ, answer_discarded_payload)                \
    X(COMMIT, "conductor_commitUnsafePayload", "e", KIND_OWN, NODE, commit_payload)                                    \
    X(BLOCK_BY_NUMBER, "eth_getBlockByNumber", "jb", KIND_PROXY, READ, ask_execution)                                  \
    X(SET_MAX_DA_SIZE, "miner_setMaxDASize", "jj", KIND_PROXY, BATCHER, ask_execution)                                 \
    X(SYNC_STATUS, "optimism_syncStatus", "", KIND_PROXY, READ, ask_node)                                              \
    X(OUTPUT_AT_BLOCK, "optimism_outputAtBlock", "s", KIND_PROXY, READ, ask_node)                                      \
    X(ROLLUP_CONFIG, "optimism_rollupConfig", "", KIND_PROXY, READ, ask_node)                                          \
    X(SEQUENCER_ACTIVE, "admin_sequencerActive", "", KIND_PROXY, READ, ask_sequencer_active)

enum method_id {
#define X(id, name, params, kind, access, handler) METHOD_##id,
    METHOD_LIST(X)
#undef X
        METHOD_COUNT
};

#define METHOD_PARAMS_MAX 3

struct method {
    enum method_id id;
    const char *name, *params;
    enum method_kind kind;
    enum access access;
};

/* Returns the method with this name, or NULL if there is none. */
const struct method *method_find(const char *name);
const struct method *method_get(enum method_id id);
/* Returns whether the Go op-conductor also has the method. */
bool method_is_from_go(const struct method *m);
/* Returns how many parameters a remote caller may pass if the conductor has no tokens, or -1 if the method is closed to
 * such a caller. */
int method_count_open_params(const struct method *m);
/* Returns whether conductor_onMember may forward the method to another member. */
bool method_is_forwardable(const struct method *m);

#endif
