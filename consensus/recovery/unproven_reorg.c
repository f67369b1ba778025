#include "consensus/recovery/unproven_reorg.h"

#include "consensus/head/l1_evidence.h"
#include "consensus/head/placement.h"
#include "consensus/head/safe_mark.h"

/* What the members say for and against the consensus head. */
struct support {
    member_set on_head;
    bool is_confirmed;     /* some member has seen the head's origin on L1 … */
    uint64_t confirmed_l1; /* … and this is the highest L1 head among those */
    bool is_origin_lost;   /* some member has seen another L1 block in place of an origin */
    uint64_t stall_l1;
};

enum suspicion {
    SUSPICION_NONE,
    SUSPICION_WEAK,   /* an op-node that lost data, or is syncing, looks the same */
    SUSPICION_STRONG, /* the op-node has seen L1 contradict the chain */
};

static struct support find_support(const struct head_case *c)
{
    struct support s = {0};
    for (unsigned i = 0; i < c->members->count; i++) {
        const struct member_head *m = &c->members->of[i];
        const struct chain_facts *f = &m->facts;
        if (!m->counts)
            continue;
        s.on_head |= (member_set)(m->answers && block_id_equal(&m->head, chain_record_head(c->record))) << i;
        s.is_origin_lost |= chain_record_epoch_on(c->record, &f->node_l1.lost) != NULL ||
                            chain_record_epoch_on(c->record, &f->endpoint.lost) != NULL;
        if ((m->answers || m->is_witness) && l1_evidence_confirms_head(c, m)) {
            s.is_confirmed = true;
            s.confirmed_l1 =
                limit_longer(s.confirmed_l1, limit_longer(f->node_l1.head.number, f->endpoint.head.number));
        }
    }
    return s;
}

static bool has_derived_another(const struct head_case *c, const struct member_head *m)
{
    const bool is_above = m->derived.number > chain_record_head(c->record)->number;
    const struct block_id *theirs = is_above ? &m->facts.ancestor : &m->derived;
    return theirs->number != 0 && chain_history_contradicts(c->record, theirs);
}

/* While an op-node derives from old L1 blocks, its head says nothing about the newer ones. */
static bool has_read_l1(const struct support *s, const struct member_head *m)
{
    return s->stall_l1 != 0 && m->derivation.current_l1 > s->stall_l1;
}

/* After a forced rewind, a slow op-node stays on the discarded blocks while the chain grows again. At the next stall
 * it contradicts the chain, but adopting its head would discard the good blocks. It is right only if L1 has returned
 * to the old branch. Then the new branch has lost an origin or has no block yet, or today's L1 yields the old one. */
static bool may_have_returned(const struct head_case *c, const struct support *s, const struct member_head *m,
                              enum placement placement)
{
    const bool is_derived =
        has_derived_another(c, m) || chain_record_gave_up(c->record, &m->derived) == REWIND_L1_REORG;
    const bool is_current = member_head_has_read_past(c->members, m, s->stall_l1);
    const bool is_new_branch_void =
        s->is_origin_lost || block_id_equal(&m->facts.ancestor, chain_record_head(c->record));
    return c->has_stood_still &&
           ((is_derived && is_current) || (placement == PLACED_DEAD && !s->is_confirmed && is_new_branch_void));
}

/* Its sequencer has built the next block on another L1 block of the same height. This counts even if op-node has just
 * restarted, when a lower head alone could also mean lost data. */
static bool builds_on_other_fork(const struct head_case *c, const struct member_head *m)
{
    const struct epoch *e = chain_record_epoch_of(c->record, m->head.number + 1);
    return m->is_self && l1_evidence_lacks_next_origin(c, m) && c->rebuilt.origin.number == e->origin.number &&
           hash_is_known(c->rebuilt.origin.hash);
}

static enum suspicion suspect(const struct head_case *c, const struct support *s, const struct member_head *m,
                              enum placement placement)
{
    const bool went_back = placement == PLACED_IN_DOUBT || placement == PLACED_TOO_DEEP;
    const bool chose_other_origin = placement == PLACED_IN_DOUBT && m->is_self && hash_is_known(c->rebuilt.origin.hash);
    const bool saw_reorg = s->is_origin_lost || chose_other_origin || m->facts.l1_broke_at > m->origin.number;
    /* A confirmation from a stuck endpoint may be older than the reorg. */
    const bool is_contradicted = s->is_confirmed && s->confirmed_l1 + 1 >= c->members->l1_number;
    if (member_head_is_discarded(m, c->record))
        return may_have_returned(c, s, m, placement) ? SUSPICION_STRONG : SUSPICION_NONE;
    if (has_derived_another(c, m) || (((went_back && saw_reorg) || builds_on_other_fork(c, m)) && !is_contradicted))
        return SUSPICION_STRONG;
    const bool may_be_right = went_back || placement == PLACED_ELSEWHERE ||
                              m->head.number < chain_record_first(c->record) || l1_evidence_lacks_next_origin(c, m);
    return may_be_right && !s->is_confirmed && has_read_l1(s, m) ? SUSPICION_WEAK : SUSPICION_NONE;
}

struct block_id unproven_reorg_find(const struct head_case *c, const struct head_verdict *verdict, uint64_t stall_l1)
{
    struct support s = find_support(c);
    const struct safe_marks marks = safe_marks_find(c->record, c->members);
    struct block_id weak = {0};
    s.stall_l1 = stall_l1;
    if (member_heads_are_majority(c->members, s.on_head)) /* the stall has another cause, such as a halt */
        return weak;
    for (const struct member_head *m = c->members->of; m < c->members->of + c->members->count; m++) {
        if (!m->counts || !member_head_is_live(m) || m->head.number < marks.finalized)
            continue;
        const enum suspicion suspicion = suspect(c, &s, m, placement_find(c, verdict, m));
        if (suspicion == SUSPICION_STRONG)
            return m->head;
        /* Below the safe mark, lost data is far more likely. But that stalls the chain only if it hit every op-node. */
        if (suspicion == SUSPICION_WEAK && m->head.number >= weak.number &&
            (m->head.number >= marks.safe || s.is_origin_lost || s.on_head != 0))
            weak = m->head;
    }
    return weak;
}
