#include "consensus/rules/head_position.h"

#include "consensus/rules/l1_evidence.h"
#include "consensus/rules/undo_rewind.h"

/* Classifies an op-node whose unsafe head is at or above the height of an orphaned block that consensus has not
 * discarded yet. The orphaned blocks are thus still in the block index, and the op-node counts as being on them only if
 * the index contains its unsafe head or that head's reported ancestor. Height alone is not enough: if this node is
 * still catching up on the log, the op-node may already be on the blocks that replaced the orphaned ones. */
static enum head_position classify_discarded_height(const struct block_index *index, const struct member_report *m)
{
    if (block_index_has(index, &m->head) || block_index_has(index, &m->facts.ancestor))
        return POSITION_ON_ORPHANED;
    return POSITION_ON_CHAIN;
}

static bool contradicts_index(const struct block_index *index, const struct block_id *block)
{
    return block_index_hash(index, block->number) != NULL && !block_index_has(index, block);
}

/* Classifies an op-node after a quorum has derived a safe block, `v->head`, that is not on the committed chain
 * (EVIDENCE_DERIVED). The fork point is unknown. The op-node has left the orphaned blocks if it too has derived an
 * unindexed block at that height or above, or if its unsafe head contradicts the block index. */
static enum head_position classify_by_derived(const struct block_index *index, const struct head_verdict *v,
                                              const struct member_report *m)
{
    const bool has_derived = m->derived.number >= v->head.number && !block_index_has(index, &m->derived);
    if (has_derived || contradicts_index(index, &m->head))
        return POSITION_BELOW_ORPHANED;
    if (m->head.number >= v->evidence.lost.number)
        return classify_discarded_height(index, m);
    return POSITION_ON_CHAIN;
}

/* Returns whether the member's op-node is on discarded blocks that L1 may contradict, so that op-node leaves them once
 * it checks L1. An operator also rewinds for an L1 reorg that no quorum can confirm, and the log does not say so. The
 * operator's blocks therefore count unless the committed chain has their L1 origin. */
static bool may_be_orphaned(const struct head_input *in, const struct member_report *m)
{
    const struct block_index *index = in->block_index;
    enum rewind_reason reason = block_index_discard_reason(index, &m->head);
    if (reason == REWIND_L1_REORG || reason == REWIND_MAJORITY)
        return true;
    /* When a rewind is partly undone, the block index also forgets the higher blocks, so that a quorum can bring them
     * back. But suppose that L1 returns to the origin of block 13, and that a further reorg orphans block 14 again. An
     * op-node in follow mode stays on block 14. If it looked merely ahead, nothing would make it leave that block. */
    const struct block_id *head = block_index_head(index);
    const bool is_above_head = head != NULL && m->head.number > head->number;
    if (is_above_head && block_id_equal(&m->head, &in->discarded_head))
        return true;
    /* Suppose that kona-node returns to the discarded blocks while it is being started. It gossips a child of them,
     * although that commit fails, and all op-nodes follow. The index does not know the child, and no quorum will adopt
     * it, so only its L1 origin shows that they must leave it. */
    if (is_above_head && l1_evidence_has_lost_own_origin(in, m) && undo_rewind_may_be_orphaned(index, &m->head))
        return true;
    /* A rewind to below the block index leaves only the heights of some discarded blocks. A follower's op-node may be
     * ahead merely because it has got new blocks before this node has applied them, and a leader's by the
     * block that it is committing. */
    const bool is_ahead = in->is_leader && head != NULL && m->head.number > head->number + 1;
    if (reason == REWIND_NONE && (contradicts_index(index, &m->head) || is_ahead))
        reason = block_index_discard_reason_by_height(index, &m->head);
    return (reason == REWIND_OPERATOR || reason == REWIND_L1_REORG) && hash_is_known(m->origin.hash) &&
           block_index_epoch_by_origin(index, &m->origin) == NULL;
}

enum head_position head_position_find(const struct head_input *in, const struct head_verdict *v,
                                      const struct member_report *m)
{
    const struct block_index *index = in->block_index;
    if (!hash_is_known(m->head.hash) || m->is_on_other_chain)
        return POSITION_ON_CHAIN;
    if (v->evidence.kind == EVIDENCE_DERIVED)
        return classify_by_derived(index, v, m);
    if (may_be_orphaned(in, m))
        return POSITION_ON_DISCARDED;
    if (block_index_discard_reason(index, &m->head) != REWIND_NONE || contradicts_index(index, &m->head))
        return POSITION_DIVERGED;
    if (head_verdict_is_by_l1(v))
        return m->head.number <= v->head.number ? POSITION_BELOW_ORPHANED : classify_discarded_height(index, m);
    if (!l1_evidence_may_explain_rewind(in, m))
        return POSITION_ON_CHAIN;
    return l1_evidence_is_below_index(index, &m->head) ? POSITION_REWOUND_BELOW_INDEX : POSITION_REWOUND;
}
