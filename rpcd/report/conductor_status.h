/* The result of conductor_status as a typed struct. conductorctl, the findings and the status page all read this, so
 * the JSON keys and the differences between releases are known only to decode_status.c.
 *
 * No string is NULL, and none contains control characters. A `…_name` beside an enum is the value as it was sent, which
 * may come from a later release. rpcd/methods/descriptions.toml describes the fields. */
#ifndef OC_RPCD_REPORT_CONDUCTOR_STATUS_H
#define OC_RPCD_REPORT_CONDUCTOR_STATUS_H

#include "shared/base/time_limits.h"
#include "shared/clients/client_kinds.h"
#include "shared/proto/reason_codes.h"
#include "shared/shm/page_contents.h"

#include <cjson/cJSON.h>

#define STATUS_NEVER UINT64_MAX
#define STATUS_PROCESSES_MAX 16

struct status_block {
    bool is_known;
    uint64_t number;
    const char *hash;
};

struct status_chain {
    bool is_known;
    uint64_t l1_id, l2_id;
    const char *genesis;
};

struct status_process {
    const char *name, *state_name;
    enum lifecycle_state state; /* LIFE_STATE_COUNT: unknown */
    uint64_t pid, incarnation, restarts, failures;
};

struct member_status {
    const char *id, *addr, *version, *refusal;
    enum reason_code refusal_reason;
    uint64_t suffrage, level;
    uint64_t contact_age_ms; /* or STATUS_NEVER */
    bool exists;             /* false: the stand-in for a name that is not a member */
    bool is_self, is_leader, is_voter, is_drained, is_awaited, is_forked, is_reachable;
    bool has_report;
    bool is_current; /* it is reachable, and its last status report is recent */

    /* From its last status report: */
    bool is_sequencing, is_behind, is_suspected;
    enum gossip_state gossip;
    enum ready_reason readiness;
    enum eligibility eligibility;
    uint32_t failing; /* HEALTH_BIT of each failing check */
    const char *readiness_name, *op_node_id;
    uint64_t failures, priority, disk_ms, l1_timestamp, timeouts, empty_blocks;
    uint64_t clock_ms; /* what its clock showed when this status was taken; 0: unknown */
    struct status_block unsafe_head;
    struct status_chain chain;
    struct {
        enum l1_endpoint state; /* L1_ENDPOINT_COUNT: not reported */
        uint64_t chain_id, lag, lag_s;
        int quota_code;
        struct status_block head;
    } l1;
};

struct status_halt {
    enum halt_kind kind; /* never HALT_PREPARED */
    uint64_t wall_ms;
    const char *reason, *by;
};

struct status_recovery {
    bool is_reported; /* since 0.3.0 */
    enum recovery_state state;
    enum node_tristate from_l1, from_member, from_retention;
    uint64_t current_l1, target_l1, eta_s;
    struct status_block head, l1_origin;
    const char *cost;
};

struct status_flashblocks {
    bool is_configured, is_down, lacks_source, is_silent;
    const char *text, *source, *addr;
    uint64_t port, clients, slow_clients, forwarded, discarded, silence_ms;
};

struct status_range {
    uint64_t first, last;
    const char *last_hash;
};

/* It points into itself and into the JSON, so it must not be copied. */
struct conductor_status {
    const cJSON *json;
    bool has_answered;
    bool can_forward;        /* it has conductor_onMember, halts and drains: since 0.2.0 */
    const char *missing_key; /* the first key that was absent, as in earlier releases; NULL: none */
    const char *invalid_key; /* the first key whose value had the wrong type; NULL: none */

    /* The conductor. */
    const char *node, *version, *readiness_name, *wait_name, *wait_text;
    enum ready_reason readiness;
    enum wait_reason wait; /* WAIT_REASON_COUNT: unknown */
    bool is_active, is_paused, is_stopped, is_overridden, has_unusable_certificate;
    uint64_t certificate_expires_s, rpc_certificate_expires_s;
    unsigned process_count;
    struct status_process processes[STATUS_PROCESSES_MAX];
    const struct status_process *op_node; /* NULL unless it is managed */
    struct status_flashblocks flashblocks;

    /* Its op-node. */
    bool is_healthy;
    enum health_reason health; /* HEALTH_REASON_COUNT: a check of a later release fails */
    enum node_tristate sequencer_active, conductor_enabled, el_syncing;
    const char *health_name, *health_text;
    struct status_block node_head, safe_head;
    uint64_t safe_lag_s, safe_interval_s, l1_lag_s, block_time_ms;
    struct {
        enum client_kind kind; /* CLIENT_AUTO: a witness, an earlier release, or op-node has never answered */
        enum client_fault fault;
        enum engine_state engine;
        bool is_managed, has_engine;
        uint64_t gas_limit, block_bytes;
        struct status_block block;
    } client;
    struct {
        const char *name;
        uint64_t time_s; /* 0: there is none */
        bool is_active;
    } unknown_fork;

    /* Raft. */
    bool is_consensus_down, has_leader, is_leader, has_lease, is_transferring;
    enum reason_code non_member_reason; /* REASON_NONE: it is a member */
    const char *role_name, *leader_id, *leader_addr, *cluster_id, *non_member_text;
    uint64_t term, lost_index, membership_version, level, highest_level, election_timeout_ms, disk_ms;
    unsigned member_count, voters, reachable_voters, quorum;
    struct member_status members[CLUSTER_SERVERS_MAX], no_member;
    const struct member_status *self, *leader; /* never NULL: see member_find */

    /* The replicated state. */
    struct status_halt halt;
    struct status_chain chain;
    struct status_block consensus_head, refused_block, majority_head, unproven, last_good;
    uint64_t head_unchanged_ms, safe_mark, finalized_mark, state_mismatches, commits, commits_failed, last_commit_us;
    struct status_recovery recovery;
    struct {
        bool is_reported, is_capped;
        uint64_t blocks, bytes, limit_bytes, damaged;
    } retained;
    unsigned discarded_count;
    struct status_range discarded[QUARANTINES_MAX];

    struct {
        uint64_t age_ms;
        const char *from, *reason; /* reason is "" if there was none */
    } unreadable_commit;

    /* Not from the JSON: why conductorctl could not reach the leader through this node. */
    struct {
        bool is_rejected;
        enum reason_code reason;
        char text[512];
    } forward_error;
};

#define FOR_EACH_MEMBER(m, status)                                                                                     \
    for (const struct member_status *(m) = (status)->members; (m) < (status)->members + (status)->member_count; (m)++)

/* Borrows `json`, and replaces control characters in its strings. NULL gives a status without has_answered. */
void conductor_status_decode(const cJSON *json, struct conductor_status *ret);
/* The same for the result of conductor_clusterMembership, which has only the members' names, addresses and suffrage. */
void conductor_status_decode_membership(const cJSON *json, struct conductor_status *ret);

/* Explains why no leader is known, as a phrase that follows the node's name. Returns NULL if one is known. */
const char *conductor_status_explain_no_leader(const struct conductor_status *s);
/* Returns the name of a node that is known to sequence now, or NULL. */
const char *conductor_status_find_sequencer(const struct conductor_status *s);

/* Never returns NULL: for an unknown name, `exists` and all other flags of the result are false. */
const struct member_status *member_find(const struct conductor_status *s, const char *id);
/* The one definition of "reachable" for everything that operators see. */
static inline bool member_counts_as_reachable(bool is_connected, uint64_t contact_age_ms)
{
    return is_connected && contact_age_ms <= LIMIT_UNREACHABLE_MS;
}
/* Whether it is a voter that could take over now. */
bool member_is_ready(const struct member_status *m);
/* "voter", "standby" or "joining". */
const char *member_suffrage(const struct member_status *m);
/* For a member that is not current: "unreachable for 9 s", "not reporting its status", … */
#define MEMBER_ABSENCE_SIZE 64
void member_describe_absence(const struct member_status *m, char ret[MEMBER_ABSENCE_SIZE]);
/* How far its clock is ahead of that of the node that answered; 0 if unknown. */
int64_t member_clock_ahead_ms(const struct conductor_status *s, const struct member_status *m);
static inline bool member_op_node_hangs(const struct member_status *m)
{
    return (m->failing & HEALTH_BIT(HEALTH_NODE_HANGS)) != 0;
}
/* From this offset on, clocks are reported as skewed. */
#define MEMBER_CLOCK_SKEW_MS 500

#endif
