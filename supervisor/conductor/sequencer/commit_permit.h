/* The commit permit tells consensus that the leader's op-node was seen on the consensus head in the current term.
 * Consensus enforces it in consensus/rules/accept_or_reject_commit.c.
 *
 * With the permit, op-node may replace committed blocks that were never acknowledged. It needs that when a commit times
 * out in op-node but succeeds in Raft: op-node drops the block without gossiping it, and builds another at the same
 * height. Without the permit, op-node can replace nothing. Once the supervisor has noticed that op-node restarted or
 * lost blocks, op-node therefore cannot overwrite blocks that it merely lacks. No permit allows replacing an
 * acknowledged block. In a new cluster, consensus accepts no block at all without the permit or a resume (see
 * fence/fence.h).
 *
 * The permit is granted when the conductor has started the sequencer on the consensus head, or has accepted one that
 * was already running there. It is also granted when a health check finds the sequencer running on the consensus head,
 * with the exceptions in find_permit() of decide/decide_input.c. It ends when op-node exits or stops sequencing, and
 * when the Raft term ends. It is suspended when op-node, its execution client or the consensus head rewinds, until
 * op-node is seen on the consensus head again.
 *
 * If op-node builds a block that conflicts with the committed chain, or that leaves a gap:
 *   1. Consensus rejects the commit and sends MSG_HEAD_EVENT. The permit enters PERMIT_RESTORING.
 *   2. Unless it is paused or stopped, the conductor replays the committed blocks from the lowest conflicting height.
 *      If an L1 reorg may have orphaned them, the replay waits for evidence (see decide/recovery_action.c). An op-node
 *      that is ahead of the consensus head needs an adoption of its head instead.
 *   3. The permit is granted again when the conductor starts the sequencer or accepts the running one, if that
 *      operation began after the last rejection. An earlier one could show the head that op-node had before it
 *      diverged. In PERMIT_RESTORING, a health check does not grant the permit.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_COMMIT_PERMIT_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_COMMIT_PERMIT_H

#include <stdint.h>

enum permit_state {
    PERMIT_NONE,
    PERMIT_HELD,
    PERMIT_SUSPENDED, /* op-node, its execution client or the consensus head has rewound. */
    PERMIT_RESTORING, /* Consensus rejected a commit, so op-node must be restored to the consensus head. */
    PERMIT_STATE_COUNT
};

enum permit_event {
    PERMIT_ON_HEAD,         /* op-node was seen on the consensus head. */
    PERMIT_NODE_REWOUND,    /* op-node or its execution client rewound its head. */
    PERMIT_COMMIT_REJECTED, /* Consensus rejected a block that conflicts with the committed chain or leaves a gap. */
    PERMIT_HEAD_REWOUND,    /* Consensus discarded blocks. */
    PERMIT_ENDED,           /* op-node is no longer sequencing, or may have been restarted. */
    PERMIT_NEW_TERM,        /* Leadership changed, or the consensus worker exited. */
    PERMIT_EVENT_COUNT
};

struct permit {
    enum permit_state state;
    uint64_t held_ns;           /* The last time at which the state was PERMIT_HELD, or 0 if it never was. */
    uint64_t last_rejection_ns; /* When consensus last rejected a commit. */
    /* When the state last became PERMIT_RESTORING because of a block that conflicts with the committed chain. Only a
     * sync status from after this time shows where op-node rewound to, and why. */
    uint64_t first_rejection_ns;
    /* The lowest block that op-node lacks, according to a rejected commit or a partial replay. */
    uint64_t first_missing;
};

enum permit_state permit_next(enum permit_state state, enum permit_event event);

#endif
