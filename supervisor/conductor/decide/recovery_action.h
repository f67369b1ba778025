/* Chooses how to return op-node to the committed chain: by replay, by a reset, or by waiting for evidence of an L1
 * reorg. recovery_action.c lists the cases. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_RECOVERY_ACTION_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_RECOVERY_ACTION_H

#include "supervisor/conductor/observe/facts.h"

enum recovery_method {
    RECOVER_BY_REPLAY, /* Replay the committed blocks that op-node lacks, if any. This is the normal case. */
    /* Stop the sequencer, then replay. The replayed blocks may be orphaned. A running sequencer would rewind from them
     * so quickly that no health check would see the rewind, which is needed as evidence of the L1 reorg. */
    RECOVER_BY_STOP_AND_REPLAY,
    /* Start no sequencer, and replay no blocks to catch up. If recovery_action.may_rewind is set, an older block may
     * still be replayed in order to rewind op-node. */
    RECOVER_BY_WAITING,
    /* Start the sequencer on op-node's current head, without a replay. Consensus rejects the resulting block, but the
     * block's L1 origin can be evidence of an L1 reorg, and the start makes op-node check L1 again. */
    RECOVER_BY_OWN_HEAD_START,
    RECOVER_BY_COUNT
};

struct recovery_action_input {
    uint64_t now_ns;
    enum head_position position;
    /* When op-node was first found on the orphaned blocks, or when this node last won or lost leadership if that is
     * later. */
    uint64_t orphaned_ns;
    uint64_t rewound_ns;
    bool leads;
    bool sequences;
    bool is_at_rewind_target; /* op-node has rewound below the consensus head, and has not moved since. */
    /* If op-node rewound a second time, that would be better evidence of an L1 reorg than its last rewind, for example
     * because its L1 head has reorged since (position_is_rewind_outdated()). */
    bool is_rewind_outdated;
    bool has_new_l1_head; /* op-node's L1 head has changed since the last RECOVER_BY_OWN_HEAD_START. */
    bool is_alone_ahead;  /* op-node is one uncommitted block ahead, and no other member has that block. */
    /* op-node is above the consensus head, on blocks that do not descend from that head. */
    bool is_ahead_on_other_branch;
    bool is_rederived;           /* op-node has derived its head from L1 after consensus discarded that block. */
    bool would_rewind_safe_head; /* op-node's safe head is above the block to which a replay would rewind op-node. */
    uint32_t client_kind;
};

struct recovery_action {
    enum recovery_method method;
    enum ready_reason reason; /* The readiness reason: READY_OK, READY_AWAITS_EVIDENCE or READY_OTHER_BRANCH. */
    bool must_reset;          /* op-node's head is orphaned, so its derivation pipeline must be reset. */
    /* op-node may be rewound by replaying an older block, which works for a client with QUIRK_ACCEPTS_ANY_BLOCK. If
     * op-node is on orphaned blocks, it is sent the newest block that is not orphaned. */
    bool may_rewind;
    bool must_stop; /* A leader must stop its sequencer, which would otherwise keep building on the wrong blocks. */
};

struct recovery_action recovery_action_choose(const struct recovery_action_input *in);
struct recovery_action recovery_action_of(const struct facts *f);

static inline bool recovery_method_replays(enum recovery_method method)
{
    return method == RECOVER_BY_REPLAY || method == RECOVER_BY_STOP_AND_REPLAY;
}

#endif
