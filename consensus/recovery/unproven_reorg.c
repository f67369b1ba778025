#include "consensus/recovery/unproven_reorg.h"

#include "consensus/rules/head_position.h"
#include "consensus/rules/l1_evidence.h"
#include "consensus/rules/safe_mark.h"
#include "shared/base/min_max.h"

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

static struct support find_support(const struct head_input *c)
{
    struct support s = {0};
    for (unsigned i = 0; i < c->members->count; i++) {
        const struct member_report *m = &c->members->of[i];
        const struct chain_facts *f = &m->facts;
        if (!m->counts_for_quorum)
            continue;
        s.on_head |= (member_set)(m->is_node_up && block_id_equal(&m->head, block_index_head(c->block_index))) << i;
        s.is_origin_lost |= block_index_epoch_by_origin(c->block_index, &f->node_l1.replaced) != NULL ||
                            block_index_epoch_by_origin(c->block_index, &f->endpoint.replaced) != NULL;
        if ((m->is_node_up || m->is_witness) && l1_evidence_confirms_head(c, m)) {
            s.is_confirmed = true;
            s.confirmed_l1 = max_u64(s.confirmed_l1, max_u64(f->node_l1.head.number, f->endpoint.head.number));
        }
    }
    return s;
}

static bool has_derived_another(const struct head_input *c, const struct member_report *m)
{
    const bool is_above = m->derived.number > block_index_head(c->block_index)->number;
    const struct block_id *theirs = is_above ? &m->facts.ancestor : &m->derived;
    return theirs->number != 0 && block_index_history_contradicts(c->block_index, theirs);
}

/* While an op-node derives from old L1 blocks, its head says nothing about the newer ones. */
static bool has_read_l1(const struct support *s, const struct member_report *m)
{
    return s->stall_l1 != 0 && m->derivation.current_l1 > s->stall_l1;
}

/* After a forced rewind, a slow op-node stays on the discarded blocks while the chain grows again. At the next stall
 * it contradicts the chain, but adopting its head would discard the good blocks. It is right only if L1 has returned
 * to the old branch. Then the new branch has lost an origin or has no block yet, or today's L1 yields the old one. */
static bool may_have_returned(const struct head_input *c, const struct support *s, const struct member_report *m,
                              enum head_position placement)
{
    const bool is_derived =
        has_derived_another(c, m) || block_index_discard_reason(c->block_index, &m->derived) == REWIND_L1_REORG;
    const bool is_current = member_has_derived_past(c->members, m, s->stall_l1);
    const bool is_new_branch_void =
        s->is_origin_lost || block_id_equal(&m->facts.ancestor, block_index_head(c->block_index));
    return c->is_long_stall && ((is_derived && is_current) ||
                                (placement == POSITION_ON_DISCARDED && !s->is_confirmed && is_new_branch_void));
}

/* Its sequencer has built the next block on another L1 block of the same height. This counts even if op-node has just
 * restarted, when a lower head alone could also mean lost data. */
static bool builds_on_other_fork(const struct head_input *c, const struct member_report *m)
{
    const struct epoch *e = block_index_epoch_of(c->block_index, m->head.number + 1);
    return m->is_self && l1_evidence_lacks_next_origin(c, m) && c->rebuilt.origin.number == e->origin.number &&
           hash_is_known(c->rebuilt.origin.hash);
}

static enum suspicion suspect(const struct head_input *c, const struct support *s, const struct member_report *m,
                              enum head_position placement)
{
    const bool went_back = placement == POSITION_REWOUND || placement == POSITION_REWOUND_BELOW_INDEX;
    const bool chose_other_origin =
        placement == POSITION_REWOUND && m->is_self && hash_is_known(c->rebuilt.origin.hash);
    const bool saw_reorg = s->is_origin_lost || chose_other_origin || m->facts.l1_reorg_number > m->origin.number;
    /* A confirmation from a stuck endpoint may be older than the reorg. */
    const bool is_contradicted = s->is_confirmed && s->confirmed_l1 + 1 >= c->members->l1_number;
    if (member_is_on_discarded(m, c->block_index))
        return may_have_returned(c, s, m, placement) ? SUSPICION_STRONG : SUSPICION_NONE;
    if (has_derived_another(c, m) || (((went_back && saw_reorg) || builds_on_other_fork(c, m)) && !is_contradicted))
        return SUSPICION_STRONG;
    const bool may_be_right = went_back || placement == POSITION_DIVERGED ||
                              m->head.number < block_index_first(c->block_index) || l1_evidence_lacks_next_origin(c, m);
    return may_be_right && !s->is_confirmed && has_read_l1(s, m) ? SUSPICION_WEAK : SUSPICION_NONE;
}

struct block_id unproven_reorg_find(const struct head_input *c, const struct head_verdict *verdict, uint64_t stall_l1)
{
    struct support s = find_support(c);
    const struct safe_marks marks = safe_marks_find(c->block_index, c->members);
    struct block_id weak = {0};
    s.stall_l1 = stall_l1;
    if (member_reports_have_quorum(c->members, s.on_head)) /* the stall has another cause, such as a halt */
        return weak;
    for (const struct member_report *m = c->members->of; m < c->members->of + c->members->count; m++) {
        if (!m->counts_for_quorum || !member_has_live_node(m) || m->head.number < marks.finalized)
            continue;
        const enum suspicion suspicion = suspect(c, &s, m, head_position_find(c, verdict, m));
        if (suspicion == SUSPICION_STRONG)
            return m->head;
        /* Below the safe mark, lost data is far more likely. But that stalls the chain only if it hit every op-node. */
        if (suspicion == SUSPICION_WEAK && m->head.number >= weak.number &&
            (m->head.number >= marks.safe || s.is_origin_lost || s.on_head != 0))
            weak = m->head;
    }
    return weak;
}
