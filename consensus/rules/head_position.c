#include "consensus/rules/head_position.h"

#include "consensus/rules/l1_evidence.h"

/* Classifies an unsafe head at a height that the verdict discards. The head is orphaned only if the index contains it
 * or its ancestor. A member that is catching up has an outdated index, and its op-node may already be on the
 * replacement blocks. */
static enum head_position classify_discarded_height(const struct block_index *index, const struct member_report *m)
{
    return block_index_has(index, &m->head) || block_index_has(index, &m->facts.ancestor) ? POSITION_ON_ORPHANED
                                                                                          : POSITION_ON_CHAIN;
}

enum head_position head_position_find(const struct head_input *in, const struct head_verdict *v,
                                      const struct member_report *m)
{
    enum rewind_reason discard_reason = block_index_discard_reason(in->block_index, &m->head);
    bool contradicts_index =
        block_index_hash(in->block_index, m->head.number) != NULL && !block_index_has(in->block_index, &m->head);
    if (!hash_is_known(m->head.hash) || m->is_on_other_chain)
        return POSITION_ON_CHAIN;
    /* With EVIDENCE_DERIVED, the fork point is unknown. An op-node has left the orphaned blocks if it has derived a
     * block outside the index at or above the verdict's height, or if its unsafe head contradicts the index. */
    bool has_derived = m->derived.number >= v->head.number && !block_index_has(in->block_index, &m->derived);
    if (v->evidence.kind == EVIDENCE_DERIVED && (has_derived || contradicts_index))
        return POSITION_BELOW_ORPHANED;
    if (v->evidence.kind == EVIDENCE_DERIVED)
        return m->head.number >= v->evidence.lost.number ? classify_discarded_height(in->block_index, m)
                                                         : POSITION_ON_CHAIN;
    if (discard_reason == REWIND_L1_REORG || discard_reason == REWIND_MAJORITY)
        return POSITION_ON_DISCARDED;
    if (discard_reason != REWIND_NONE || contradicts_index)
        return POSITION_DIVERGED;
    if (head_verdict_is_by_l1(v))
        return m->head.number <= v->head.number ? POSITION_BELOW_ORPHANED
                                                : classify_discarded_height(in->block_index, m);
    if (!l1_evidence_may_explain_rewind(in, m))
        return POSITION_ON_CHAIN;
    return l1_evidence_is_below_index(in->block_index, &m->head) ? POSITION_REWOUND_BELOW_INDEX : POSITION_REWOUND;
}
