/* Decides whether a running leader transfers leadership, to whom, and when. Raft itself replaces only a leader that
 * crashes or loses its quorum. The functions have no side effects, and docs/reference/failover.md states the policy for
 * operators.
 *
 * Whether  The leader transfers if another voter outranks it (rank_candidates.h). A fault that lowers every node's rank
 *          equally therefore causes no transfer. A failed attempt lowers only the leader's own rank, until the
 *          round ends (failover_round.h), so it causes a transfer even if all nodes share the cause. During a halt the
 * leader stays unless it is drained. A paused or stopped leader stays while its sequencer may be running, until its
 *          next block is long overdue (hard_deadline_ns). If it created the cluster alone and has not been resumed, it
 *          also stays as long as no other node has ever led.
 * To whom  The target is the best such voter by rank_find_best(). A voter whose op-node is on blocks outside the
 *          committed chain qualifies only after the chain has stalled for LIMIT_NO_BLOCK_MS.
 *          If the leader cannot sequence or has failed, and no voter outranks it, it transfers to a voter that
 *          reaches a possible sequencer which the leader does not reach. That voter passes leadership on.
 * When     The transfer is immediate if no further block is expected, or if the leader has an urgent condition
 *          (conditions.c). Otherwise it is planned for the end of a block. Before a planned transfer, a leader that is
 *          able to build blocks also waits for the failover delay. That delay depends on the criterion on which the
 *          leader is outranked, and is zero for some (the table in failover.c). If the other voters share the fault,
 *          the delay lets it show on them as well. Before the sequencer has started, the delay is usually skipped.
 *
 * Grace periods (find_grace_period()) and the backoff after a failed transfer can delay even an immediate transfer. The
 * grace period while all voters are at --sequencer.max-safe-lag has no limit.
 *
 * The transfer itself is that of section 3.10 of the Raft dissertation, except that a leader may step down if the
 * target does not take over (TRANSFER_OR_STEP_DOWN). The policy cannot endanger committed blocks, because it only
 * chooses who leads. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_FAILOVER_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_FAILOVER_H

#include "supervisor/conductor/decide/assessment.h"

enum transfer_kind {
    TRANSFER_PLANNED,      /* The transfer waits for the end of the current block. */
    TRANSFER_URGENT,       /* The transfer is immediate. */
    TRANSFER_OR_STEP_DOWN, /* The transfer is immediate, and the leader steps down if the target does not take over. */
    TRANSFER_INDIRECT,     /* Like TRANSFER_OR_STEP_DOWN, but the target only passes leadership on. */
};

struct failover {
    /* The criteria on which `target` ranks higher than this leader, as CRITERION_BIT()s, or 0 if no transfer is
     * needed. */
    unsigned outranked;
    const struct page_server *target;
    enum transfer_kind kind;
    const char *why;  /* The reason for the transfer, as text for the log message. */
    struct wait wait; /* What the transfer must wait for. It is all zero if the transfer is due. */
};

struct failover failover_decide(const struct situation *s, const struct assessment *a);
/* Returns the best other voter, even if it ranks no higher than this node, for a transfer that an operator or a
 * shutdown requests. Returns NULL if no other voter might be able to build. */
const struct page_server *failover_find_any_target(const struct situation *s, const struct assessment *a);

static inline bool failover_is_due(const struct failover *decision)
{
    return decision->outranked != 0 && decision->wait.reason == WAIT_NONE;
}

#endif
