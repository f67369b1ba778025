/* When op-node is restarted or reset, because it will not recover by itself. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_RESTART_POLICY_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_RESTART_POLICY_H

#include "supervisor/conductor/observe/facts.h"

enum restart_kind {
    RESTART_BY_KILL,
    RESTART_BY_DUMP_AND_KILL, /* kill it after it has written a goroutine dump */
    RESTART_DERIVATION_ONLY,  /* for an op-node that is not managed: reset its derivation pipeline */
};

struct restart_decision {
    const char *why;     /* a literal; NULL: op-node is left alone */
    bool finds_own_head; /* the next process must not wait for a block: see CLIENT_SYNC_OWN_HEAD_ARGUMENT */
    enum restart_kind kind;
};

/* The last remedy for a trouble. If that has not helped, another one right away would not either. */
struct last_restart {
    enum client_fault fault;
    struct block_id block; /* see client_report */
    uint64_t at_ns;
};

/* The recent restarts of an op-node that hung. */
struct hang_restarts {
    unsigned count;
    uint64_t last_ns;
};

struct restart_decision restart_policy_for_fault(const struct facts *f, const struct last_restart *last);
struct restart_decision restart_policy_for_hang(const struct facts *f, const struct hang_restarts *restarts);
struct hang_restarts restart_policy_count_hang(struct hang_restarts before, uint64_t now_ns);
/* Whether op-node must be gone before it may hear that a commit has failed. */
bool restart_policy_kills_on_failed_commit(const struct facts *f);

#endif
