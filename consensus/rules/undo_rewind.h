/* Decides which members may attest to a block that the cluster has discarded (validate_head_move.h). Adopting such a
 * block undoes a rewind, and discards the blocks that have replaced it. tests/model/undo_rewind.pml checks these rules.
 *
 * That a quorum reports a discarded block proves nothing, however long it does so. In follow mode, an op-node keeps an
 * orphaned safe head until the replacements are batched. If the only op-node with the replacements fails first, all
 * others report the discarded block as safe indefinitely, and they are unanimous once the failed member is removed.
 *
 * No rewind is undone while any member's op-node is on the committed chain. Apart from that, each attesting voter needs
 * evidence of its own, which depends on why the block was discarded:
 *
 * 1. For any reason: the member has seen its op-node derive the block from L1 after the rewind (struct rederivation).
 * 2. For an L1 reorg: L1 has returned to the block's branch. The member sees that the replacements are orphaned. If
 *    there are none, it sees that the L1 origin of its op-node's head is on L1 or in the block index. That origin does
 *    not speak against replacements, because L1 can return to the origins of a safe block without its batch. Neither
 *    sign says anything about blocks that were discarded as invalid, by derivation or by an operator, because those
 *    never lost their origins.
 *
 * That no op-node reports the head which an operator chose is no evidence. The one that has it may be restarting.
 *
 * Without evidence the chain stalls, and the recovery advice names the op-nodes' head (RECOVERY_DIVERGED). */
#ifndef OC_CONSENSUS_RULES_UNDO_REWIND_H
#define OC_CONSENSUS_RULES_UNDO_REWIND_H

#include "consensus/rules/validate_head_move.h"

/* Watches whether this node's op-node derives a discarded block anew. A safe head that merely stays on such a block, or
 * that was there when this process started, may predate the rewind. */
struct rederivation {
    struct block_id block; /* The discarded block that op-node has derived anew, or all zeros. */
    /* The highest known L1 block at the last rewind. Setting it to 0 makes the next update record it again. */
    uint64_t rewind_l1;
    /* op-node's derived head, its unsafe head and its last L1 reorg at the previous update. */
    struct block_id derived, head;
    uint64_t l1_reorg_number;
};

/* Call this function after each status report of this node. */
void rederivation_update(struct rederivation *r, const struct block_index *index, const struct member_reports *members);

/* Returns the members that may attest to `block`, which descends from the consensus head. These are all members unless
 * the block was discarded. */
member_set undo_rewind_allow_descendant(const struct head_input *in, const struct block_id *block);
/* Returns whether `block`, which descends from the consensus head, was discarded for an L1 reorg or may descend from
 * such a block. kona-node gossips a block whose commit has failed. If a reorg then orphans its ancestors, the block is
 * not among the discarded ones, but adopting it would restore them. */
bool undo_rewind_may_be_orphaned(const struct block_index *index, const struct block_id *block);
/* Returns the members that may attest to such a `block` as their unsafe head, because they see its origin on L1. */
member_set undo_rewind_allow_unsafe_head(const struct head_input *in, const struct block_id *block);
/* Like undo_rewind_allow_descendant(), for the safe block `safe`, whose branch contradicts the committed block at
 * height `replacement`. */
member_set undo_rewind_allow_safe_block(const struct head_input *in, const struct block_id *safe, uint64_t replacement);

#endif
