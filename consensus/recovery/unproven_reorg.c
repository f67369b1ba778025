#include "consensus/recovery/unproven_reorg.h"

#include "consensus/rules/head_position.h"
#include "consensus/rules/l1_evidence.h"
#include "consensus/rules/safe_mark.h"
#include "shared/base/min_max.h"

/* What the voters report for and against the consensus head. Only voters that count towards a quorum are included. */
struct support {
    member_set on_head;
    bool is_confirmed;     /* Some member still sees the consensus head's L1 origin on L1. */
    uint64_t confirmed_l1; /* The highest L1 head among the members that still see that origin. */
    bool is_origin_lost;   /* Some member reports that an L1 origin in the block index was reorged out. */
    uint64_t stall_l1;
};

enum suspicion {
    SUSPICION_NONE,
    SUSPICION_WEAK,   /* A reorg is possible, but an op-node that lost data or is syncing looks the same. */
    SUSPICION_STRONG, /* The op-node has seen L1 contradict the committed chain. */
};

static struct support find_support(const struct head_input *in)
{
    struct support s = {0};
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        const struct chain_facts *f = &m->facts;
        if (!m->counts_for_quorum)
            continue;
        if (m->is_node_up && block_id_equal(&m->head, block_index_head(in->block_index)))
            member_set_add(&s.on_head, i);
        if (block_index_epoch_by_origin(in->block_index, &f->node_l1.replaced) != NULL ||
            block_index_epoch_by_origin(in->block_index, &f->endpoint.replaced) != NULL ||
            l1_evidence_lacks_all_origins(in, m))
            s.is_origin_lost = true;
        if ((m->is_node_up || m->is_witness) && l1_evidence_confirms_head(in, m)) {
            const uint64_t l1_head = max_u64(f->node_l1.head.number, f->endpoint.head.number);
            s.is_confirmed = true;
            s.confirmed_l1 = max_u64(s.confirmed_l1, l1_head);
        }
    }
    return s;
}

static bool has_derived_other_branch(const struct head_input *in, const struct member_report *m)
{
    const bool is_above = m->derived.number > block_index_head(in->block_index)->number;
    const struct block_id *reported = is_above ? &m->facts.ancestor : &m->derived;
    return reported->number != 0 && block_index_history_contradicts(in->block_index, reported);
}

/* Returns whether the member's op-node has derived past the L1 block that was the L1 head when the stall began. While
 * op-node derives from older L1 blocks, its unsafe head says nothing about a reorg of newer ones. */
static bool has_derived_past_stall(const struct support *s, const struct member_report *m)
{
    return s->stall_l1 != 0 && m->derivation.current_l1 > s->stall_l1;
}

/* Returns whether this node's op-node has rewound, and then built a block whose L1 origin has the same number as the
 * committed block's origin but another hash. That is a sign of a reorg even just after a restart of op-node, when a
 * lower unsafe head alone could also mean lost data. */
static bool builds_on_other_fork(const struct head_input *in, const struct member_report *m)
{
    if (!m->is_self || !l1_evidence_lacks_next_origin(in, m))
        return false;
    const struct epoch *e = block_index_epoch_of(in->block_index, m->head.number + 1);
    return in->rebuilt.origin.number == e->origin.number && hash_is_known(in->rebuilt.origin.hash);
}

static bool is_rewound(enum head_position position)
{
    return position == POSITION_REWOUND || position == POSITION_REWOUND_BELOW_INDEX;
}

/* Returns whether the member's op-node has rewound, and there is also a sign of an L1 reorg. */
static bool has_rewound_with_reorg(const struct head_input *in, const struct support *s, const struct member_report *m,
                                   enum head_position position)
{
    if (!is_rewound(position))
        return false;
    const bool chose_other_origin =
        position == POSITION_REWOUND && m->is_self && hash_is_known(in->rebuilt.origin.hash);
    return s->is_origin_lost || chose_other_origin || m->facts.l1_reorg_number > m->origin.number;
}

static enum suspicion assess_member(const struct head_input *in, const struct support *s, const struct member_report *m,
                                    enum head_position position)
{
    /* Such an op-node is usually just slow to follow a rewind, and adopting its head would discard good blocks. */
    if (member_is_on_discarded(m, in->block_index))
        return SUSPICION_NONE;
    if (has_derived_other_branch(in, m))
        return SUSPICION_STRONG;
    /* A member that still sees the consensus head's origin on L1 refutes the reorg, but only if its L1 head is current.
     * An outdated view of L1 may predate the reorg. */
    const bool is_refuted = s->is_confirmed && s->confirmed_l1 + 1 >= in->members->l1_number;
    if (!is_refuted && (has_rewound_with_reorg(in, s, m, position) || builds_on_other_fork(in, m)))
        return SUSPICION_STRONG;
    /* An op-node above the consensus head has not rewound. Its blocks may come from an override, and an operator needs
     * the advice for another branch then, even if an --l1.rpc is wrong. */
    const bool is_ahead = m->head.number > block_index_head(in->block_index)->number;
    if (s->is_confirmed || is_ahead || !has_derived_past_stall(s, m))
        return SUSPICION_NONE;
    const bool fits_reorg = is_rewound(position) || position == POSITION_DIVERGED ||
                            m->head.number < block_index_first(in->block_index) ||
                            l1_evidence_lacks_next_origin(in, m) || l1_evidence_lacks_all_origins(in, m);
    return fits_reorg ? SUSPICION_WEAK : SUSPICION_NONE;
}

struct block_id unproven_reorg_find(const struct head_input *in, const struct head_verdict *verdict, uint64_t stall_l1)
{
    struct support s = find_support(in);
    const struct safe_marks marks = safe_marks_find(in->block_index, in->members);
    struct block_id weak = {0};
    s.stall_l1 = stall_l1;
    /* If a quorum is on the consensus head, the stall has another cause, such as a halt. */
    if (member_reports_have_quorum(in->members, s.on_head))
        return weak;
    for (const struct member_report *m = in->members->of; m < in->members->of + in->members->count; m++) {
        if (!m->counts_for_quorum || !member_has_live_node(m) || m->head.number < marks.finalized)
            continue;
        const enum suspicion suspicion = assess_member(in, &s, m, head_position_find(in, verdict, m));
        if (suspicion == SUSPICION_STRONG)
            return m->head;
        /* An op-node whose head is below the safe mark has far more likely lost data than followed a reorg. A weak
         * suspicion about such an op-node counts in only two cases: some member has seen an L1 origin reorged out, or
         * some op-node has the consensus head, so that lost data would not explain the stall. */
        const bool is_plausible = m->head.number >= marks.safe || s.is_origin_lost || s.on_head != 0;
        if (suspicion == SUSPICION_WEAK && is_plausible && m->head.number >= weak.number)
            weak = m->head;
    }
    return weak;
}
