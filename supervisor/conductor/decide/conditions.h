/* The conditions are everything that can be wrong with a node. The table in conditions.c gives each condition its
 * consequences: a readiness reason, a cap on the node's eligibility, and whether a leadership transfer is urgent.
 * assessment.c and assess_leader.c find the conditions that hold. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_CONDITIONS_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_CONDITIONS_H

#include "shared/proto/ready_reason.h"
#include "shared/proto/status_report.h"

/* Everything that can be wrong with a node. The order matters: if several conditions hold, the node reports the
 * readiness reason of the first one that has such a reason. */
enum condition {
    /* This comes first, because tools take a node that is stopped, paused, drained or a witness for a working voter. */
    COND_DISK_HANGS,
    COND_STOPPED,
    COND_SPLIT_BRAIN,
    COND_REMOVED, /* Consensus reports why this node is not a member, such as a removal or lost storage. */
    COND_PAUSED,
    COND_WITNESS,
    COND_NODE_EXITED,
    COND_RPCD_DOWN,
    COND_RPCD_UNSTABLE,
    COND_UNCHECKED, /* op-node has no health check that is still valid. */
    COND_OTHER_CHAIN,
    COND_SHARED_NODE,
    COND_CONDUCTOR_DISABLED,
    COND_CLIENT_CAN_FORK, /* The client gossips refused blocks, and the conductor cannot kill it in time. */
    COND_NODE_UNRESPONSIVE,
    COND_EL_EXITED,
    COND_EL_UNRESPONSIVE,
    COND_EL_LOST_BLOCKS,
    COND_WEDGED,      /* op-node is stuck on a block: it retries its commit, or does not answer admin_stopSequencer. */
    COND_FIRST_RESET, /* The client has just started, and cannot sequence yet (QUIRK_RESTARTS_RESET). */
    COND_CHECK_FAILS,
    COND_NO_PEERS, /* op-node fails its peer check, and has not a single P2P peer. */
    COND_REWOUND,  /* op-node rewound its unsafe head, and consensus waits for evidence of an L1 reorg. */
    COND_DIVERGED,
    COND_REJECTS_BLOCK,
    COND_STALE_HEAD,
    COND_EL_SYNCING,
    COND_EL_SYNC_STALLS, /* It syncs, but the chain stands, and a replay can bring the blocks that it lacks. */
    COND_EL_AWAITS_REPLAY,
    COND_LAGGING,
    COND_RESETTING,
    COND_NO_HEAD, /* op-node needs a replay, because it has no head, or a head that its execution client lacks. */
    COND_ORPHANED,
    COND_DISK_SLOW, /* A write takes longer than a transfer may. */
    COND_AHEAD,     /* op-node's unsafe head is above the consensus head. */
    COND_OFF_CHAIN, /* op-node has rewound, has diverged, or is affected by an L1 reorg (enum head_position). */
    COND_DRAINED,
    COND_HALTED,         /* The chain is halted, by an ordered halt or by pausing all members. */
    COND_COMMITS_HALTED, /* The chain is under an ordered halt, so consensus accepts no block. */
    COND_MANUAL,         /* The conductor is paused or stopped, so an operator controls the sequencer. */
    COND_HELD_DOWN,      /* This node's attempt in the current round has committed no block. */
    COND_LATE,           /* This leader is late with a block, and yields to a voter that can build immediately. */
    COND_TIMED_OUT,      /* This leader is so late with a block that it yields to any voter that might build one. */
    COND_REJECTED,       /* op-node rejects sequencer starts, or consensus rejects op-node's block timestamps. */
    COND_WITHDRAWING,    /* This leader is paused or drained, but may still be sequencing. */
    COND_WITHDRAWN,      /* This leader is paused or drained, and has stopped committing blocks. */
    COND_FAILING_OVER,   /* This leader is in the middle of an automatic transfer. */
    COND_LEAVING,        /* This node is giving up leadership, and must not be chosen as a transfer target. */
    COND_NO_CONSENSUS,
    COND_NOT_MEMBER,
    COND_NO_LEADER,
    /* The conductor has not run for long enough to rule out COND_WEDGED. This must not limit eligibility. If all
     * conductors restart, the healthy nodes would delay their campaigns, and one that is stuck could win. */
    COND_MAY_BE_WEDGED,
    COND_REPLICA, /* This comes last, so that a replica reports any fault instead of its role. */
    COND_COUNT
};

#define COND(name) (UINT64_C(1) << COND_##name)
/* A set of conditions is a bit mask. This is the set with only the named condition if `holds`, or else the empty
 * set. */
#define COND_IF(name, holds) ((holds) ? COND(name) : UINT64_C(0))

/* The purposes for which conditions are evaluated. Each scope includes the conditions of the scopes before it. */
enum condition_scope {
    SCOPE_HEALTH,   /* The health of this node's processes. */
    SCOPE_RANK,     /* The rank that this node gives itself. */
    SCOPE_PEERS,    /* The status report that other members receive. */
    SCOPE_OPERATOR, /* The status that operators see. */
};

struct consequences {
    enum ready_reason readiness;
    enum eligibility eligibility;
    bool is_urgent; /* No further block is expected, so a leadership transfer need not wait for one. */
};

/* Combines the consequences of those `conditions` that belong to `scope`: the first readiness reason, the lowest
 * eligibility, and urgency if any is urgent. The conditions of SCOPE_HEALTH do not lower the eligibility below
 * `health_floor`. */
struct consequences conditions_evaluate(uint64_t conditions, enum condition_scope scope, enum eligibility health_floor);

#endif
