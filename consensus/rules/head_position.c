#include "consensus/rules/head_position.h"

#include "consensus/rules/l1_evidence.h"

/* Classifies an unsafe head at a height that the verdict discards. The head is orphaned only if the index contains it
 * or its ancestor. A member that is catching up has an outdated index, and its op-node may already be on the
 * replacement blocks. */
static enum head_position place_above_verdict(const struct block_index *r, const struct member_report *m)
{
    return block_index_has(r, &m->head) || block_index_has(r, &m->facts.ancestor) ? POSITION_ON_ORPHANED
                                                                                  : POSITION_ON_CHAIN;
}

enum head_position head_position_find(const struct head_input *c, const struct head_verdict *v,
                                      const struct member_report *m)
{
    enum rewind_reason gone = block_index_discard_reason(c->block_index, &m->head);
    bool is_other =
        block_index_hash(c->block_index, m->head.number) != NULL && !block_index_has(c->block_index, &m->head);
    if (!hash_is_known(m->head.hash) || m->is_on_other_chain)
        return POSITION_ON_CHAIN;
    /* With EVIDENCE_DERIVED, the fork point is unknown. An op-node has left the orphaned blocks if it has derived a
     * block outside the index at or above the verdict's height, or if its unsafe head contradicts the index. */
    bool has_derived = m->derived.number >= v->head.number && !block_index_has(c->block_index, &m->derived);
    if (v->evidence.kind == EVIDENCE_DERIVED && (has_derived || is_other))
        return POSITION_BELOW_ORPHANED;
    if (v->evidence.kind == EVIDENCE_DERIVED)
        return m->head.number >= v->evidence.lost.number ? place_above_verdict(c->block_index, m) : POSITION_ON_CHAIN;
    if (gone == REWIND_L1_REORG || gone == REWIND_MAJORITY)
        return POSITION_ON_DISCARDED;
    if (gone != REWIND_NONE || is_other)
        return POSITION_DIVERGED;
    if (head_verdict_is_by_l1(v))
        return m->head.number <= v->head.number ? POSITION_BELOW_ORPHANED : place_above_verdict(c->block_index, m);
    if (!l1_evidence_may_explain_rewind(c, m))
        return POSITION_ON_CHAIN;
    return l1_evidence_is_below_index(c->block_index, &m->head) ? POSITION_REWOUND_BELOW_INDEX : POSITION_REWOUND;
}
