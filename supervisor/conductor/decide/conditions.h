/* Everything that can be wrong with a node, and what follows from it. One table (conditions.c) gives each condition its
 * readiness reason, its cap on the node's ability, and its urgency. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_CONDITIONS_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_CONDITIONS_H

#include "shared/proto/message_bodies.h"

/* The first condition that has a readiness reason determines the reported one. */
enum condition {
    COND_STOPPED,
    COND_SPLIT_BRAIN,
    COND_REMOVED,
    COND_PAUSED,
    COND_WITNESS,
    COND_NODE_EXITED,
    COND_RPCD_DOWN,
    COND_RPCD_UNSTABLE,
    COND_UNCHECKED,
    COND_OTHER_CHAIN,
    COND_SHARED_NODE,
    COND_CONDUCTOR_DISABLED,
    COND_NODE_UNRESPONSIVE,
    COND_EL_EXITED,
    COND_EL_UNRESPONSIVE,
    COND_EL_LOST_BLOCKS,
    COND_WEDGED,
    COND_CHECK_FAILS,
    COND_REWOUND, /* op-node rewound its unsafe head, and consensus waits for evidence of an L1 reorg */
    COND_DIVERGED,
    COND_REJECTS_BLOCK,
    COND_STALE_HEAD,
    COND_EL_SYNCING,
    COND_EL_AWAITS_REPLAY,
    COND_LAGGING,
    COND_RESETTING,
    COND_NO_HEAD, /* op-node needs blocks to find a head that its execution client has */
    COND_ORPHANED,
    COND_DISK_HANGS,
    COND_AHEAD,     /* op-node is above the consensus head */
    COND_OFF_CHAIN, /* see enum placement */
    COND_DRAINED,
    COND_HALTED,         /* by an order or by pausing all members */
    COND_COMMITS_HALTED, /* by an order, so consensus accepts no block */
    COND_MANUAL,         /* paused or stopped: an operator controls the sequencer */
    COND_BACKOFF,
    COND_HELD_DOWN,   /* it has failed as leader in this stall */
    COND_LATE,        /* the soft deadline has passed */
    COND_TIMED_OUT,   /* the hard deadline has passed */
    COND_REJECTED,    /* op-node rejects starts, or consensus rejects the timestamps of its blocks */
    COND_WITHDRAWING, /* a paused or drained leader that may still be sequencing */
    COND_WITHDRAWN,   /* one that is not */
    COND_FAILING_OVER,
    COND_LEAVING, /* leadership must not come straight back */
    COND_NO_CONSENSUS,
    COND_NOT_MEMBER,
    COND_NO_LEADER,
    COND_COUNT
};

#define COND(name) (UINT64_C(1) << COND_##name)
/* The set with that condition, or the empty set. */
#define COND_IF(name, holds) ((uint64_t)(bool)(holds) << COND_##name)

/* Who looks at a condition. Each scope includes the ones before it. */
enum condition_scope {
    SCOPE_HEALTH,   /* the state of this node's processes */
    SCOPE_RANK,     /* how it ranks itself */
    SCOPE_PEERS,    /* what it tells other members */
    SCOPE_OPERATOR, /* what its status shows */
};

struct consequences {
    enum ready_reason readiness;
    enum eligibility eligibility;
    bool is_urgent; /* no further block will come, so a transfer does not wait for one */
};

/* health_floor limits how far the conditions of SCOPE_HEALTH lower the ability. */
struct consequences conditions_evaluate(uint64_t conditions, enum condition_scope scope, enum eligibility health_floor);

#endif
