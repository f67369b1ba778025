/* Decides whether the consensus head may move without a commit: a rewind, which discards blocks, or an adoption, which
 * skips heights. The main inputs are the block index and the members' status reports. These functions have no side
 * effects.
 *
 * Acknowledged blocks may have been gossiped, so discarding them is an unsafe reorg. That requires an operator's
 * adopt-head, or matching evidence from a quorum of the configured voters. An unreachable member, a stall or a lower
 * head alone is never evidence: a crash that loses blocks causes the same symptoms, and needs a replay instead.
 *
 * The rules are tried in this order, and the first that a quorum supports decides:
 *
 *   evidence             what each attesting voter reports                  the new head
 *   L1_HASH, NEW_ORIGIN  an L1 origin was reorged out (l1_evidence.h)       the block before the orphaned ones
 *     and REWOUND
 *   FAILED_COMMIT        the same other child of the head's parent          that parent
 *   DERIVED              the same safe block, on another branch             that safe block
 *   BAD_HASH             a committed block's hash does not match its body   the parent of that block
 *   REFUSED              its op-node rejects the block after its own head   that op-node's head
 *   DESCENDS             the same descendant of the consensus head          that descendant; nothing is discarded
 *
 * Evidence from L1 counts only if it is newer than the blocks that it condemns (evidence_age.h).
 *
 * REFUSED does not prove that the block is invalid, because it only means that op-nodes which are still deriving have
 * not imported a replayed block in time. The leader therefore acts on it only with --raft.drop-refused-blocks.
 *
 * FAILED_COMMIT discards no acknowledged block. It applies only if the member that proposed the consensus head knows
 * that no commit call for it has succeeded (acknowledgements.h), and no op-node has that block.
 *
 * After a rewind, slow op-nodes still report the discarded blocks, which look like DERIVED or DESCENDS evidence.
 * Following them would undo the rewind and discard the replacement blocks. Yet L1 can really return to its old branch.
 * undo_rewind.h has the further conditions that those two rules apply to a discarded block.
 *
 * An operator's adopt-head needs no quorum of reports, but some member must report the block as its unsafe head. If
 * there is a consensus head, the block must be known to descend from it, unless the operator passes --force or the
 * recovery advice recommends that block (recovery_advice.h).
 *
 * A verdict only permits a move. The leader chooses whether and when to propose it (rewind/move_head.c). A move is a
 * new log entry, so a rewind never truncates the Raft log. From feature level 3 on, that entry stores the evidence.
 */
#ifndef OC_CONSENSUS_RULES_VALIDATE_HEAD_MOVE_H
#define OC_CONSENSUS_RULES_VALIDATE_HEAD_MOVE_H

#include "consensus/rules/evidence_age.h"

/* A block that the local sequencer built in place of an acknowledged block after op-node rewound. Its commit is
 * rejected, but its L1 origin reveals which L1 branch op-node follows. */
struct rebuilt_block {
    struct block_id parent, origin; /* The block's parent and L1 origin, or all zero if there is no such block. */
    bool is_repeated;               /* op-node has rewound to `parent` more than once, with different L1 heads. */
};

struct head_input {
    const struct block_index *block_index;
    const struct member_reports *members;
    const struct evidence_ages *ages; /* NULL if all evidence is newer than the committed chain. */
    struct rebuilt_block rebuilt;
    struct block_id discarded_head; /* The last head of this node's op-node that was POSITION_ON_DISCARDED. */
    uint64_t last_index;            /* The index of this node's last log entry. */
    uint64_t stall_l1; /* The highest L1 head of any op-node at the start of the stall, or 0 without a stall. */
    const struct block_id *requested_head; /* The head that an operator wants adopted, or NULL. */
    bool is_leader;                        /* This node leads, and has applied all committed entries. */
    bool is_forced; /* The request may discard blocks, because it has --force or follows the recovery advice. */
};

struct head_verdict {
    struct evidence evidence; /* The kind is EVIDENCE_NONE if the head must not move. */
    enum rewind_reason reason;
    struct block_id head; /* The new consensus head. */
    /* The new head descends from the lower blocks in the block index, so the index can keep those blocks. */
    bool keeps_history;
    member_set attesting_voters;
    /* The caller must not act on the verdict yet. For evidence of an L1 reorg, this means that the attesting voters
     * lack the newest L1 head, so they may be on an abandoned L1 fork. For a failed commit, it means that the
     * proposer has not applied the whole log, whose last entries may acknowledge the block. For a rejected adopt-head,
     * it means that the requested block's ancestry is not known yet, so a retry may succeed. */
    bool must_wait;
    int rc; /* The error code if an operator's adopt-head is rejected, otherwise 0. `text` explains it. */
    char text[TEXT_SIZE];
};

/* Finds the head move that the evidence or the operator's request permits. EVIDENCE_REFUSED does not prove that the
 * block is invalid, so the caller may act on it only with --raft.drop-refused-blocks. */
void validate_head_move(const struct head_input *in, struct head_verdict *ret_verdict);

/* Returns whether the verdict discards blocks that L1 contradicts. op-nodes rewind from such blocks by themselves. */
bool head_verdict_is_by_l1(const struct head_verdict *v);

#endif
