#include "consensus/head/placement.h"

#include "consensus/head/l1_evidence.h"

/* A member that is catching up with the log judges by an old record. Its op-node may be on the blocks that have taken
 * the place of the lost ones. */
static enum placement place_above_verdict(const struct chain_record *r, const struct member_head *m)
{
    return chain_record_has(r, &m->head) || chain_record_has(r, &m->facts.ancestor) ? PLACED_DOOMED : PLACED_ON_CHAIN;
}

enum placement placement_find(const struct head_case *c, const struct head_verdict *v, const struct member_head *m)
{
    enum rewind_reason gone = chain_record_gave_up(c->record, &m->head);
    bool is_other = chain_record_hash(c->record, m->head.number) != NULL && !chain_record_has(c->record, &m->head);
    if (!hash_is_known(m->head.hash) || m->is_foreign)
        return PLACED_ON_CHAIN;
    /* The derived block is all that the verdict knows. An op-node that has come as far has left the others. */
    bool has_derived = m->derived.number >= v->head.number && !chain_record_has(c->record, &m->derived);
    if (v->evidence.kind == EVIDENCE_DERIVED && (has_derived || is_other))
        return PLACED_LEFT;
    if (v->evidence.kind == EVIDENCE_DERIVED)
        return m->head.number >= v->evidence.lost.number ? place_above_verdict(c->record, m) : PLACED_ON_CHAIN;
    if (gone == REWIND_L1_REORG || gone == REWIND_MAJORITY)
        return PLACED_DEAD;
    if (gone != REWIND_NONE || is_other)
        return PLACED_ELSEWHERE;
    if (head_verdict_is_by_l1(v))
        return m->head.number <= v->head.number ? PLACED_LEFT : place_above_verdict(c->record, m);
    if (!l1_evidence_may_explain(c, m))
        return PLACED_ON_CHAIN;
    return l1_evidence_is_below_record(c->record, &m->head) ? PLACED_TOO_DEEP : PLACED_IN_DOUBT;
}
