#include "supervisor/conductor/decide/conditions.h"

/* The consequences of each condition. OK in the readiness column means that the condition does not affect readiness,
 * and FULL in the eligibility column that it does not limit eligibility. */
/* clang-format off */
#define ROW(name, scope, readiness, cap, urgent) \
    [COND_##name] = {SCOPE_##scope, {READY_##readiness, ELIGIBILITY_##cap, urgent}}

static const struct {
    enum condition_scope scope;
    struct consequences consequences;
} table[COND_COUNT] = {
    /*  condition           scope     readiness           eligibility  urgent */
    ROW(DISK_HANGS,         OPERATOR, DISK_HANGS,         FULL,        false),
    ROW(STOPPED,            PEERS,    STOPPED,            NONE,        false),
    ROW(SPLIT_BRAIN,        PEERS,    SPLIT_BRAIN,        NONE,        false),
    ROW(REMOVED,            OPERATOR, NOT_MEMBER,         FULL,        false),
    ROW(PAUSED,             PEERS,    PAUSED,             NONE,        false),
    ROW(WITNESS,            HEALTH,   WITNESS,            NONE,        true),
    ROW(NODE_EXITED,        HEALTH,   NODE_DOWN,          NONE,        true),
    ROW(RPCD_DOWN,          HEALTH,   NO_RPC,             NONE,        true),
    ROW(RPCD_UNSTABLE,      HEALTH,   NO_RPC,             MAYBE,       true),
    ROW(UNCHECKED,          HEALTH,   UNKNOWN,            MAYBE,       false),
    ROW(OTHER_CHAIN,        HEALTH,   OTHER_CHAIN,        NONE,        true),
    ROW(SHARED_NODE,        HEALTH,   SHARED_NODE,        NONE,        true),
    ROW(CONDUCTOR_DISABLED, HEALTH,   CONDUCTOR_DISABLED, NONE,        true),
    ROW(CLIENT_CAN_FORK,    HEALTH,   CLIENT_CAN_FORK,    NONE,        true),
    ROW(NODE_UNRESPONSIVE,  HEALTH,   NODE_DOWN,          NONE,        false),
    ROW(EL_EXITED,          HEALTH,   UNHEALTHY,          NONE,        true),
    ROW(EL_UNRESPONSIVE,    HEALTH,   UNHEALTHY,          NONE,        false),
    ROW(EL_LOST_BLOCKS,     HEALTH,   UNHEALTHY,          MAYBE,       true),
    ROW(WEDGED,             HEALTH,   UNHEALTHY,          NONE,        false),
    ROW(FIRST_RESET,        HEALTH,   UNKNOWN,            NONE,        true),
    ROW(CHECK_FAILS,        HEALTH,   UNHEALTHY,          FULL,        false),
    ROW(NO_PEERS,           HEALTH,   UNHEALTHY,          FULL,        false),
    ROW(REWOUND,            HEALTH,   AWAITS_EVIDENCE,    MAYBE,       false),
    ROW(DIVERGED,           HEALTH,   OTHER_BRANCH,       MAYBE,       true),
    ROW(REJECTS_BLOCK,      HEALTH,   REJECTS_BLOCK,      NONE,        true),
    ROW(STALE_HEAD,         HEALTH,   UNHEALTHY,          FULL,        false),
    ROW(EL_SYNCING,         HEALTH,   EL_SYNCING,         NONE,        false),
    ROW(EL_SYNC_STALLS,     HEALTH,   EL_SYNCING,         MAYBE,       false),
    ROW(EL_AWAITS_REPLAY,   HEALTH,   EL_SYNCING,         FULL,        false),
    ROW(LAGGING,            HEALTH,   LAGGING,            MAYBE,       false),
    ROW(RESETTING,          HEALTH,   OK,                 MAYBE,       false),
    ROW(NO_HEAD,            HEALTH,   OK,                 MAYBE,       false),
    ROW(ORPHANED,           HEALTH,   OK,                 MAYBE,       false),
    ROW(DISK_SLOW,          HEALTH,   OK,                 MAYBE,       false),
    ROW(AHEAD,              HEALTH,   OK,                 FULL,        false),
    ROW(OFF_CHAIN,          HEALTH,   OK,                 FULL,        false),
    ROW(DRAINED,            PEERS,    DRAINED,            NONE,        false),
    ROW(HALTED,             RANK,     OK,                 FULL,        false),
    ROW(COMMITS_HALTED,     RANK,     OK,                 FULL,        false),
    ROW(MANUAL,             RANK,     OK,                 FULL,        false),
    ROW(HELD_DOWN,          RANK,     HELD_DOWN,          BACKOFF,     false),
    ROW(LATE,               RANK,     OK,                 MAYBE,       true),
    ROW(TIMED_OUT,          RANK,     OK,                 BACKOFF,     true),
    ROW(REJECTED,           RANK,     OK,                 BACKOFF,     true),
    ROW(WITHDRAWING,        RANK,     OK,                 MAYBE,       false),
    ROW(WITHDRAWN,          RANK,     OK,                 NONE,        true),
    ROW(FAILING_OVER,       PEERS,    OK,                 MAYBE,       false),
    ROW(LEAVING,            PEERS,    OK,                 NONE,        false),
    ROW(NO_CONSENSUS,       OPERATOR, NO_CONSENSUS,       FULL,        false),
    ROW(NOT_MEMBER,         OPERATOR, NOT_MEMBER,         FULL,        false),
    ROW(NO_LEADER,          OPERATOR, NO_LEADER,          FULL,        false),
    ROW(MAY_BE_WEDGED,      PEERS,    UNKNOWN,            FULL,        false),
    ROW(REPLICA,            RANK,     REPLICA,            NONE,        true),
};
#undef ROW
/* clang-format on */

_Static_assert(COND_COUNT <= 64, "a set of conditions is one word");

struct consequences conditions_evaluate(uint64_t conditions, enum condition_scope scope, enum eligibility health_floor)
{
    struct consequences all = {READY_OK, ELIGIBILITY_FULL, false};

    for (; conditions != 0; conditions &= conditions - 1) { /* Each iteration removes the lowest set bit. */
        const int i = __builtin_ctzll(conditions);
        const struct consequences *row = &table[i].consequences;
        if (table[i].scope > scope)
            continue;

        enum eligibility cap = row->eligibility;
        if (table[i].scope == SCOPE_HEALTH && cap < health_floor)
            cap = health_floor;
        if (cap < all.eligibility)
            all.eligibility = cap;
        if (all.readiness == READY_OK)
            all.readiness = row->readiness;
        if (row->is_urgent)
            all.is_urgent = true;
    }
    return all;
}
