#include "rpcd/status_reader/status_names.h"

#include "rpcd/status_reader/batcher_status.h"
#include "shared/proto/member_fault.h"
#include "shared/proto/messages_supervisor_consensus.h"
#include "shared/proto/ready_reason.h"
#include "shared/proto/wait_reason.h"
#include "shared/shm/page_contents.h"

#include <string.h>

#define VALUES_MAX 64
_Static_assert(READY_REASON_COUNT <= VALUES_MAX && WAIT_REASON_COUNT <= VALUES_MAX, "the search covers every value");

static const char *const roles[] = {
    [RAFT_ROLE_FOLLOWER] = "follower",
    [RAFT_ROLE_CANDIDATE] = "candidate",
    [RAFT_ROLE_LEADER] = "leader",
    [RAFT_ROLE_STOPPED] = "stopped",
};
static const char *const health_checks[] = {
    [HEALTH_OK] = "ok",
    [HEALTH_UNKNOWN] = "unknown",
    [HEALTH_NODE_UNREACHABLE] = "node_unreachable",
    [HEALTH_UNSAFE_LAG] = "unsafe_lag",
    [HEALTH_SAFE_LAG] = "safe_lag",
    [HEALTH_PEERS] = "peers",
    [HEALTH_SUPERVISOR_UNREACHABLE] = "supervisor_unreachable",
    [HEALTH_EL_PEERS] = "el_peers",
    [HEALTH_EL_PEERS_ERROR] = "el_peers_error",
    [HEALTH_BOOST_UNREACHABLE] = "boost_unreachable",
    [HEALTH_BOOST_PARTIAL] = "boost_partial",
    [HEALTH_BOOST_UNHEALTHY] = "boost_unhealthy",
    [HEALTH_EL_GONE] = "el_gone",
    [HEALTH_EL_LOST] = "el_lost",
    [HEALTH_WEDGED] = "wedged",
    [HEALTH_NODE_HANGS] = "node_hangs",
};
static const char *const eligibilities[] = {
    [ELIGIBILITY_NONE] = "none",      [ELIGIBILITY_BACKOFF] = "tried",
    [ELIGIBILITY_MAYBE] = "maybe",    [ELIGIBILITY_RECENTLY_FAILED] = "doubted",
    [ELIGIBILITY_DEGRADED] = "shaky", [ELIGIBILITY_FULL] = "full",
};
static const char *const vetoes[] = {
    [VETO_NONE] = "",
    [VETO_SINGLE_SEQUENCER] = "single_sequencer",
    [VETO_OTHER_CLUSTER] = "other_cluster",
};
static const char *const client_faults[] = {
    [CLIENT_FAULT_NONE] = "",
    [CLIENT_FAULT_WEDGED] = "wedged",
    [CLIENT_FAULT_NO_HEAD] = "no_head",
    [CLIENT_FAULT_TOO_LARGE] = "too_large",
    [CLIENT_FAULT_BLOCK_UNSEEN] = "unaware",
    [CLIENT_FAULT_STUCK] = "stuck",
    [CLIENT_FAULT_GAP] = "gap",
};
static const char *const engine_states[] = {[ENGINE_UNCHECKED] = "",
                                            [ENGINE_OK] = "ok",
                                            [ENGINE_UNREACHABLE] = "unreachable",
                                            [ENGINE_UNAUTHORIZED] = "unauthorized",
                                            [ENGINE_WRONG_API] = "wrong_api"};
static const char *const txpool_states[] = {
    [TXPOOL_UNCHECKED] = "", [TXPOOL_OK] = "ok", [TXPOOL_UNREACHABLE] = "unreachable", [TXPOOL_REJECTED] = "rejected"};
static const char *const endpoint_states[] = {[L1_ENDPOINT_NONE] = "none",
                                              [L1_ENDPOINT_UNREACHABLE] = "silent",
                                              [L1_ENDPOINT_OTHER_CHAIN] = "other_chain",
                                              [L1_ENDPOINT_OK] = "answers"};
static const char *const recovery_states[] = {
    [RECOVERY_CATCHING_UP] = "catching_up", [RECOVERY_STUCK] = "stuck",       [RECOVERY_LOST] = "lost",
    [RECOVERY_REFUSED] = "refused",         [RECOVERY_UNPROVEN] = "unproven", [RECOVERY_DIVERGED] = "diverged"};
static const char *const gossip_states[] = {
    [GOSSIP_UNKNOWN] = "unknown", [GOSSIP_RECEIVED] = "received", [GOSSIP_MISSING] = "missing"};
static const char *const attempt_results[ATTEMPT_RESULT_COUNT] = {
    [ATTEMPT_NONE] = "none",       [ATTEMPT_SLOW] = "slow",         [ATTEMPT_UNPUBLISHED] = "unpublished",
    [ATTEMPT_STALLED] = "stalled", [ATTEMPT_REJECTED] = "rejected", [ATTEMPT_EXITED] = "exited"};
static const char *const shadow_modes[SHADOW_MODE_COUNT] = {[SHADOW_OFF] = "off",
                                                            [SHADOW_UNCONFIRMED] = "unconfirmed",
                                                            [SHADOW_ON] = "on",
                                                            [SHADOW_RESUMING] = "resuming",
                                                            [SHADOW_STARTING] = "starting",
                                                            [SHADOW_TAKING_OVER] = "taking_over",
                                                            [SHADOW_FIRST_BLOCK] = "first_block",
                                                            [SHADOW_HANDING_BACK] = "handing_back",
                                                            [SHADOW_GIVING_HEAD] = "giving_head"};
static const char *const go_states[GO_STATE_COUNT] = {
    [GO_NOT_CONFIGURED] = "none", [GO_UNREACHABLE] = "unreachable", [GO_PAUSED] = "paused", [GO_ACTIVE] = "active"};
static const char *const fork_readiness[FORK_READINESS_COUNT] = {
    [FORK_READY] = "ready", [FORK_NOT_READY] = "not_ready", [FORK_UNCHECKED] = "unchecked"};
static const char *const posting_states[POSTING_STATE_COUNT] = {
    [POSTING_UNKNOWN] = "unknown",         [POSTING_RUNNING] = "running",
    [POSTING_STARTING] = "starting",       [POSTING_IDLE] = "idle",
    [POSTING_STOPPED] = "stopped",         [POSTING_WITHHELD] = "withheld",
    [POSTING_NOT_RUNNING] = "not_running", [POSTING_NOT_LOADING] = "not_loading",
    [POSTING_NOT_LANDING] = "not_landing", [POSTING_NO_FUNDS] = "no_funds",
};
static const char *const batcher_reasons[BATCHER_REASON_COUNT] = {
    [ASSIGNED_NEVER] = "never",
    [ASSIGNED_FIRST] = "first",
    [ASSIGNED_HOLDER_GONE] = "holder_gone",
    [ASSIGNED_HOLDER_LEFT] = "holder_left",
    [ASSIGNED_NO_SOURCE] = "no_source",
    [ASSIGNED_FAILING] = "failing",
    [ASSIGNED_BY_OPERATOR] = "by_operator",
    [ASSIGNED_BY_HAND] = "by_hand",
    [VACANT_STOPPED] = "stopped",
    [VACANT_WITHHELD] = "withheld",
    [VACANT_UNMANAGED] = "unmanaged",
    [VACANT_NO_CANDIDATE] = "no_candidate",
};
static const char *const batcher_fitness[FITNESS_COUNT] = {
    [FITNESS_UNREPORTED] = "unreported", [FITNESS_NO_COMMAND] = "no_command",       [FITNESS_LEAVING] = "leaving",
    [FITNESS_NO_SOURCE] = "no_source",   [FITNESS_SOURCE_BEHIND] = "source_behind", [FITNESS_FULL] = "full",
};
static const char *const batcher_processes[BATCHER_STATE_COUNT] = {
    [BATCHER_OFF] = "off",         [BATCHER_WAITING] = "waiting",         [BATCHER_STARTING] = "starting",
    [BATCHER_RUNNING] = "running", [BATCHER_NOT_LOADING] = "not_loading", [BATCHER_NOT_LANDING] = "not_landing",
    [BATCHER_FAILING] = "failing",
};
static const char *const batcher_refusals[BATCHER_REFUSAL_COUNT] = {
    [BATCHER_REFUSED_NOTHING] = "",
    [BATCHER_REFUSED_TOKEN] = "token",
    [BATCHER_REFUSED_PERMISSION] = "permission",
    [BATCHER_REFUSED_PLAINTEXT] = "plaintext",
    [BATCHER_REFUSED_WITNESS] = "witness",
};
static const char *const unmanaged_states[UNMANAGED_STATE_COUNT] = {
    [UNMANAGED_NONE] = "none",
    [UNMANAGED_WORKING] = "working",
    [UNMANAGED_NOT_LOADING] = "not_loading",
    [UNMANAGED_SILENT] = "silent",
};
static const char *const member_faults[MEMBER_FAULT_COUNT] = {
    [MEMBER_WORKS] = "none",
    [MEMBER_UNREACHABLE] = "unreachable",
    [MEMBER_DISK_HANGS] = "disk_hangs",
    [MEMBER_LOG_LAGS] = "log_lags",
};
static const char *const funds[FUNDS_COUNT] = {
    [FUNDS_ENOUGH] = "enough",
    [FUNDS_LOW] = "low",
    [FUNDS_EMPTY] = "empty",
};

#define PICK(names, value) ((value) < sizeof(names) / sizeof((names)[0]) ? (names)[value] : NULL)

static const char *find_name(enum status_enum type, uint64_t value)
{
    switch (type) {
    case NAMES_OF_ROLE:
        return PICK(roles, value);
    case NAMES_OF_READINESS:
        return value < READY_REASON_COUNT ? ready_reason_texts((uint32_t)value)->name : NULL;
    case NAMES_OF_WAIT:
        return value < WAIT_REASON_COUNT ? wait_reason_texts(value)->name : NULL;
    case NAMES_OF_HEALTH:
        return PICK(health_checks, value);
    case NAMES_OF_ELIGIBILITY:
        return PICK(eligibilities, value);
    case NAMES_OF_ENDPOINT:
        return PICK(endpoint_states, value);
    case NAMES_OF_CLIENT_FAULT:
        return PICK(client_faults, value);
    case NAMES_OF_ENGINE:
        return PICK(engine_states, value);
    case NAMES_OF_TXPOOL:
        return PICK(txpool_states, value);
    case NAMES_OF_RECOVERY:
        return PICK(recovery_states, value);
    case NAMES_OF_VETO:
        return PICK(vetoes, value);
    case NAMES_OF_GOSSIP:
        return PICK(gossip_states, value);
    case NAMES_OF_ATTEMPT:
        return PICK(attempt_results, value);
    case NAMES_OF_SHADOW_MODE:
        return PICK(shadow_modes, value);
    case NAMES_OF_GO_STATE:
        return PICK(go_states, value);
    case NAMES_OF_FORK_READINESS:
        return PICK(fork_readiness, value);
    case NAMES_OF_MEMBER_FAULT:
        return PICK(member_faults, value);
    case NAMES_OF_POSTING:
        return PICK(posting_states, value);
    case NAMES_OF_BATCHER_REASON:
        return PICK(batcher_reasons, value);
    case NAMES_OF_BATCHER_FITNESS:
        return PICK(batcher_fitness, value);
    case NAMES_OF_BATCHER_PROCESS:
        return PICK(batcher_processes, value);
    case NAMES_OF_BATCHER_REFUSAL:
        return PICK(batcher_refusals, value);
    case NAMES_OF_UNMANAGED:
        return PICK(unmanaged_states, value);
    case NAMES_OF_FUNDS:
        return PICK(funds, value);
    case NAMES_OF_LIFECYCLE:
        return value < LIFE_STATE_COUNT ? lifecycle_state_name((enum lifecycle_state)value) : NULL;
    }
    return NULL;
}

const char *status_name_of(enum status_enum type, uint64_t value)
{
    const char *name = find_name(type, value);
    return name != NULL ? name : "unknown";
}

unsigned status_value_of(enum status_enum type, const char *name, unsigned fallback)
{
    for (unsigned value = 0; value < VALUES_MAX; value++) {
        const char *known = find_name(type, value);
        if (known != NULL && strcmp(known, name) == 0)
            return value;
    }
    return fallback;
}
