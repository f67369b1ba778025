#include "consensus/rules/l1_evidence.h"

#include "shared/base/time_limits.h"

#include <stddef.h>

/* Returns whether the view contains the epoch's L1 origin. Confirming a later indexed origin implies that it does. */
static bool view_confirms(const struct block_index *index, const struct l1_view *view, const struct epoch *e)
{
    return view->confirmed.number >= e->origin.number && block_index_epoch_by_origin(index, &view->confirmed) != NULL;
}

/* Members poll L1 at different moments, so a view that lacks only the newest L1 block is not stuck. */
static bool is_stuck(const struct head_input *in, const struct l1_view *view)
{
    return view->head.number + 1 < in->members->l1_number;
}

/* Returns whether the member's endpoint lags by no more than the time between two checks. On a fast L1, a healthy
 * endpoint looks stuck during that time. If its confirmation were ignored, and the op-nodes' L1 provider jumped to a
 * fork, the cluster would discard good blocks before the next check. */
static bool is_between_checks(const struct head_input *in, const struct member_report *m)
{
    return m->endpoint_timestamp != 0 && m->endpoint_timestamp + LIMIT_L1_CHECK_LAG_S >= in->members->l1_timestamp;
}

/* Chooses which of the member's two views of L1 decides about epoch `e`. The endpoint is preferred if it confirms the
 * origin or reports a replaced origin, because op-node may poll L1 only every 12 s. */
static const struct l1_view *view_of(const struct head_input *in, const struct member_report *m, const struct epoch *e)
{
    const struct l1_view *endpoint = member_reports_endpoint(in->members, m);
    if (endpoint != NULL && view_confirms(in->block_index, endpoint, e) && is_between_checks(in, m))
        return endpoint;
    bool has_opinion = endpoint != NULL && !is_stuck(in, endpoint) &&
                       (view_confirms(in->block_index, endpoint, e) ||
                        block_index_epoch_by_origin(in->block_index, &endpoint->replaced) != NULL);
    return has_opinion ? endpoint : &m->facts.node_l1;
}

/* Returns the epoch that begins directly after `block`, or NULL if none does or if `block` is not indexed. */
static const struct epoch *epoch_above(const struct block_index *index, const struct block_id *block)
{
    const struct epoch *e = block_index_has(index, block) ? block_index_epoch_of(index, block->number + 1) : NULL;
    return e != NULL && e->is_start_known != 0 && e->first == block->number + 1 ? e : NULL;
}

/* Returns whether the member's op-node rewound to `block` from a block that is indexed, or older than the index. A
 * rewind from discarded blocks does not count, because it only followed an earlier rewind of the consensus head. */
static bool has_rewound_to(const struct block_index *index, const struct member_report *m, const struct block_id *block)
{
    return hash_is_known(block->hash) && block_id_equal(&m->rewound_to, block) &&
           (block_index_has(index, &m->rewound_from) || m->rewound_from.number < block_index_first(index));
}

/* Returns whether `m` is this node, and its op-node has rewound to just before epoch `e` and built a block with another
 * origin there. The node must not confirm the epoch's origin, and op-node's view of L1 must not be stuck. */
static bool has_rebuilt(const struct head_input *in, const struct member_report *m, const struct epoch *e)
{
    const struct rebuilt_block *block = &in->rebuilt;
    return m->is_self && e != NULL && e == epoch_above(in->block_index, &block->parent) &&
           hash_is_known(block->origin.hash) && !block_id_equal(&block->origin, &e->origin) &&
           has_rewound_to(in->block_index, m, &block->parent) &&
           !view_confirms(in->block_index, view_of(in, m, e), e) && !is_stuck(in, &m->facts.node_l1);
}

/* ---- Rule 1: by hash ---- */

static void find_by_hash(const struct head_input *in, const struct l1_view *claim, struct head_verdict *v)
{
    const struct epoch *e = block_index_epoch_by_origin(in->block_index, &claim->replaced);
    const uint8_t *last_good =
        e != NULL && e->is_start_known != 0 ? block_index_hash(in->block_index, e->first - 1) : NULL;
    bool is_current = false;
    if (last_good == NULL || !hash_is_known(claim->replacement_hash) ||
        memcmp(claim->replacement_hash, claim->replaced.hash, HASH_SIZE) == 0)
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_L1_HASH, .lost = e->origin, .found = e->origin},
                               .reason = REWIND_L1_REORG,
                               .head.number = e->first - 1};
    memcpy(v->head.hash, last_good, HASH_SIZE);
    memcpy(v->evidence.found.hash, claim->replacement_hash, HASH_SIZE);
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct l1_view *view = view_of(in, &in->members->of[i], e);
        if (has_rebuilt(in, &in->members->of[i], e) && block_id_equal(&in->rebuilt.origin, &v->evidence.found))
            v->attesting_voters |= 1u << i;
        if (!block_id_equal(&view->replaced, &e->origin) ||
            memcmp(view->replacement_hash, claim->replacement_hash, HASH_SIZE) != 0 ||
            view->confirmed.number + 1 != e->origin.number ||
            block_index_epoch_by_origin(in->block_index, &view->confirmed) == NULL || is_stuck(in, view))
            continue;
        v->attesting_voters |= 1u << i;
        is_current |= in->members->of[i].counts_for_quorum && view->head.number >= in->members->l1_number;
    }
    v->must_wait = !is_current;
}

/* Tries the claimant's evidence again without the claimant's own report. An endpoint that reports too high an L1 head
 * makes all other views look stuck. If the other voters form a quorum for the same evidence, that endpoint is not
 * needed. */
static void find_without_claimant(const struct head_input *in, const struct member_report *claimant,
                                  struct head_verdict *v)
{
    const struct l1_view *claim = member_reports_endpoint(in->members, claimant);
    if (claim == NULL || claim->head.number < in->members->l1_number || !hash_is_known(claim->replacement_hash))
        return;
    struct member_reports others = *in->members;
    struct head_input without = *in;
    ptrdiff_t position = claimant - in->members->of;
    others.of[position].is_recent = false;
    member_reports_evaluate(&others, in->block_index);
    without.members = &others;
    find_by_hash(&without, claim, v);
    v->attesting_voters &= ~(1u << position);
}

void l1_evidence_by_hash(const struct head_input *in, const struct member_report *claimant, struct head_verdict *v)
{
    find_by_hash(in, &claimant->facts.endpoint, v);
    if (!member_reports_have_quorum(in->members, v->attesting_voters))
        find_by_hash(in, &claimant->facts.node_l1, v);
    if (!member_reports_have_quorum(in->members, v->attesting_voters))
        find_without_claimant(in, claimant, v);
}

/* ---- Rule 2: by the sequencer ---- */

/* Returns whether the views share an L1 block at height `number` or above: their heads are equal, or parent and
 * child. */
static bool share_head(const struct l1_view *a, const struct l1_view *b, uint64_t number)
{
    const struct l1_view *low = a->head.number < b->head.number ? a : b, *high = low == a ? b : a;
    bool is_parent =
        low->head.number + 1 == high->head.number && memcmp(low->head.hash, high->parent_hash, HASH_SIZE) == 0;
    return low->head.number >= number && hash_is_known(low->head.hash) &&
           (is_parent || block_id_equal(&a->head, &b->head));
}

void l1_evidence_by_sequencer(const struct head_input *in, const struct member_report *claimant, struct head_verdict *v)
{
    const struct rebuilt_block *block = &in->rebuilt;
    const struct l1_view *own_view = &claimant->facts.node_l1;
    const struct epoch *e = epoch_above(in->block_index, &block->parent);
    if (!has_rebuilt(in, claimant, e))
        return;
    bool has_other = block->origin.number == e->origin.number;
    /* The other hash alone is not proof. Without an observed L1 reorg or a repeated rewind, op-node may have its L1
     * head from the canonical branch, and the new origin from a wrong fork. */
    bool is_named = has_other && (claimant->facts.l1_reorg_number >= e->origin.number || block->is_repeated);
    *v = (struct head_verdict){.evidence = {.kind = is_named ? EVIDENCE_NEW_ORIGIN : EVIDENCE_REWOUND,
                                            .lost = e->origin,
                                            .found = is_named ? block->origin : own_view->head},
                               .reason = REWIND_L1_REORG,
                               .head = block->parent};
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        const struct l1_view *endpoint = member_reports_endpoint(in->members, m);
        bool shares = share_head(own_view, &m->facts.node_l1, e->origin.number) ||
                      (endpoint != NULL && share_head(own_view, endpoint, e->origin.number));
        const struct l1_view *view = view_of(in, m, e);
        bool confirms = view_confirms(in->block_index, view, e);
        v->must_wait |= m->counts_for_quorum && confirms && view->head.number > own_view->head.number;
        bool has_left = has_rewound_to(in->block_index, m, &block->parent) &&
                        (has_other || m->facts.l1_reorg_number >= e->origin.number);
        if (shares && !confirms && (is_named || has_left))
            v->attesting_voters |= 1u << i;
    }
}

/* ---- Rule 3: below the index ---- */

bool l1_evidence_is_below_index(const struct block_index *index, const struct block_id *block)
{
    const struct epoch *e = block_index_epoch_of(index, block->number + 1);
    return block_index_head(index) != NULL && block->number < block_index_head(index)->number &&
           (e == NULL || !hash_is_known(e->origin.hash));
}

void l1_evidence_below_index(const struct head_input *in, const struct member_report *claimant, struct head_verdict *v)
{
    const struct l1_view *own_view = &claimant->facts.node_l1;
    uint64_t next_origin = claimant->origin.number + 1;
    if (!l1_evidence_is_below_index(in->block_index, &claimant->head) || is_stuck(in, own_view))
        return;
    *v = (struct head_verdict){
        .evidence = {.kind = EVIDENCE_REWOUND, .lost.number = next_origin, .found = own_view->head},
        .reason = REWIND_L1_REORG,
        .head = claimant->head};
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        const struct chain_facts *f = &m->facts;
        bool has_no_origin = f->endpoint_state == L1_ENDPOINT_OTHER_CHAIN && f->endpoint_id == in->members->chain.l1_id;
        bool confirms = block_index_epoch_by_origin(in->block_index, &f->endpoint.confirmed) != NULL ||
                        block_index_epoch_by_origin(in->block_index, &f->node_l1.confirmed) != NULL;
        /* A member whose op-node is on an indexed block again does not attest. Its rewind may predate a restart of the
         * index. */
        if (has_rewound_to(in->block_index, m, &claimant->head) && !block_index_has(in->block_index, &m->head) &&
            share_head(own_view, &f->node_l1, next_origin) && !confirms &&
            (f->l1_reorg_number >= next_origin || has_no_origin))
            v->attesting_voters |= 1u << i;
    }
}

bool l1_evidence_confirms_head(const struct head_input *in, const struct member_report *m)
{
    const struct block_id *head = block_index_head(in->block_index);
    const struct epoch *e = head != NULL ? block_index_epoch_of(in->block_index, head->number) : NULL;
    return e != NULL && hash_is_known(e->origin.hash) && view_confirms(in->block_index, view_of(in, m, e), e);
}

bool l1_evidence_shows_orphaned(const struct head_input *in, const struct member_report *m, uint64_t number)
{
    const struct epoch *e = block_index_epoch_of(in->block_index, number);
    if (e == NULL)
        return false;
    const struct l1_view *view = view_of(in, m, e);
    const struct epoch *orphaned = block_index_epoch_by_origin(in->block_index, &view->replaced);
    return orphaned != NULL && orphaned->first <= number && !is_stuck(in, view);
}

bool l1_evidence_lacks_next_origin(const struct head_input *in, const struct member_report *m)
{
    const struct epoch *e = epoch_above(in->block_index, &m->head);
    if (e == NULL || !hash_is_known(e->origin.hash))
        return false;
    bool builds_on_it = m->is_self && block_id_equal(&in->rebuilt.origin, &e->origin);
    return !builds_on_it && !view_confirms(in->block_index, view_of(in, m, e), e);
}

bool l1_evidence_may_explain_rewind(const struct head_input *in, const struct member_report *m)
{
    return has_rewound_to(in->block_index, m, &m->head) &&
           (l1_evidence_is_below_index(in->block_index, &m->head) || l1_evidence_lacks_next_origin(in, m));
}
