#include "consensus/recovery/unproven_reorg.h"

#include "consensus/rules/head_position.h"
#include "consensus/rules/l1_evidence.h"
#include "consensus/rules/safe_mark.h"
#include "shared/base/min_max.h"

/* What the counted members report for and against the consensus head. */
struct support {
    member_set on_head;
    bool is_confirmed;     /* Some member confirms the L1 origin of the consensus head. */
    uint64_t confirmed_l1; /* The highest L1 head among the members that confirm that origin. */
    bool is_origin_lost;   /* Some member has another L1 block in place of an indexed origin. */
    uint64_t stall_l1;
};

enum suspicion {
    SUSPICION_NONE,
    SUSPICION_WEAK,   /* A reorg is possible, but an op-node that lost data or is syncing looks the same. */
    SUSPICION_STRONG, /* The op-node has seen L1 contradict the committed chain. */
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

/* Returns whether the member's derivation has passed the start of the stall. While op-node derives from older L1
 * blocks, its unsafe head says nothing about a reorg of newer ones. */
static bool has_read_l1(const struct support *s, const struct member_report *m)
{
    return s->stall_l1 != 0 && m->derivation.current_l1 > s->stall_l1;
}

/* Returns whether L1 may have returned to the branch of the discarded blocks that the member's op-node is on. Normally
 * such an op-node is only slow: it stays on those blocks after a forced rewind while the chain grows, and adopting its
 * head at the next stall would discard good blocks. If L1 has returned, the op-node derives the old blocks from the
 * current L1, or the new branch has lost an origin or has no block yet. */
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

/* Returns whether the local sequencer has built the next block on another L1 block at the height of the indexed origin.
 * This counts even just after a restart of op-node, when a lower unsafe head alone could also mean lost data. */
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
    /* A confirmation refutes the reorg only if it is current, because a stuck view of L1 may predate the reorg. */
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
    /* If a quorum is on the consensus head, the stall has another cause, such as a halt. */
    if (member_reports_have_quorum(c->members, s.on_head))
        return weak;
    for (const struct member_report *m = c->members->of; m < c->members->of + c->members->count; m++) {
        if (!m->counts_for_quorum || !member_has_live_node(m) || m->head.number < marks.finalized)
            continue;
        const enum suspicion suspicion = suspect(c, &s, m, head_position_find(c, verdict, m));
        if (suspicion == SUSPICION_STRONG)
            return m->head;
        /* Below the safe mark, lost data is far more likely than a reorg. A weak suspicion counts there only if an
         * origin was replaced, or if some op-node has the consensus head, in which case lost data would not explain the
         * stall. */
        if (suspicion == SUSPICION_WEAK && m->head.number >= weak.number &&
            (m->head.number >= marks.safe || s.is_origin_lost || s.on_head != 0))
            weak = m->head;
    }
    return weak;
}
