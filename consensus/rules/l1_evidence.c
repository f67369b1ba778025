#include "consensus/rules/l1_evidence.h"

#include "shared/base/time_limits.h"

#include <stddef.h>

static bool is_indexed_origin(const struct block_index *index, const struct block_id *l1_block)
{
    return block_index_epoch_by_origin(index, l1_block) != NULL;
}

/* Returns whether the view contains the epoch's L1 origin. Confirming a later indexed origin implies that it does. */
static bool view_confirms(const struct block_index *index, const struct l1_view *view, const struct epoch *e)
{
    return view->confirmed.number >= e->origin.number && is_indexed_origin(index, &view->confirmed);
}

/* Returns whether the view is at least two blocks behind the highest known L1 head. One block is tolerated, because
 * members poll L1 at different moments. */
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
    if (endpoint == NULL)
        return &m->facts.node_l1;
    const bool confirms = view_confirms(in->block_index, endpoint, e);
    if (confirms && is_between_checks(in, m))
        return endpoint;
    if (is_stuck(in, endpoint))
        return &m->facts.node_l1;
    if (confirms || is_indexed_origin(in->block_index, &endpoint->replaced))
        return endpoint;
    return &m->facts.node_l1;
}

static bool member_confirms(const struct head_input *in, const struct member_report *m, const struct epoch *e)
{
    return view_confirms(in->block_index, view_of(in, m, e), e);
}

/* Returns the epoch that begins directly after `block`, or NULL if none does or if `block` is not indexed. */
static const struct epoch *epoch_above(const struct block_index *index, const struct block_id *block)
{
    if (!block_index_has(index, block))
        return NULL;
    const struct epoch *e = block_index_epoch_of(index, block->number + 1);
    if (e == NULL || e->is_start_known == 0 || e->first != block->number + 1)
        return NULL;
    return e;
}

/* Returns whether the member's op-node rewound to `block` from a block that is indexed, or older than the index. A
 * rewind from discarded blocks does not count, because it only followed an earlier rewind of the consensus head. */
static bool has_rewound_to(const struct block_index *index, const struct member_report *m, const struct block_id *block)
{
    if (!hash_is_known(block->hash) || !block_id_equal(&m->rewound_to, block))
        return false;
    return block_index_has(index, &m->rewound_from) || m->rewound_from.number < block_index_first(index);
}

/* Returns whether `m` is this node, and its op-node has rewound to just before epoch `e` and built a block with another
 * origin there. The node must not confirm the epoch's origin, and op-node's view of L1 must not be stuck. */
static bool has_rebuilt(const struct head_input *in, const struct member_report *m, const struct epoch *e)
{
    const struct rebuilt_block *block = &in->rebuilt;
    if (!m->is_self || e == NULL || e != epoch_above(in->block_index, &block->parent))
        return false;
    const bool uses_other_origin = hash_is_known(block->origin.hash) && !block_id_equal(&block->origin, &e->origin);
    if (!uses_other_origin || !has_rewound_to(in->block_index, m, &block->parent))
        return false;
    return !member_confirms(in, m, e) && !is_stuck(in, &m->facts.node_l1);
}

/* ---- Rule 1: by hash ---- */

/* Returns whether the view shows that an L1 reorg begins exactly at the epoch's origin, and has `replacement_hash`
 * there. */
static bool view_attests(const struct head_input *in, const struct l1_view *view, const struct epoch *e,
                         const uint8_t replacement_hash[HASH_SIZE])
{
    const bool has_replacement =
        block_id_equal(&view->replaced, &e->origin) && memcmp(view->replacement_hash, replacement_hash, HASH_SIZE) == 0;
    if (!has_replacement || is_stuck(in, view))
        return false;
    return view->confirmed.number + 1 == e->origin.number && is_indexed_origin(in->block_index, &view->confirmed);
}

/* Fills in the verdict for the replaced origin that `claim` reports. The verdict is unchanged if `claim` reports none,
 * or if the last block before that origin's epoch is not indexed. */
static void find_by_hash(const struct head_input *in, const struct l1_view *claim, struct head_verdict *v)
{
    const struct epoch *e = block_index_epoch_by_origin(in->block_index, &claim->replaced);
    if (e == NULL || e->is_start_known == 0)
        return;
    const uint8_t *last_good = block_index_hash(in->block_index, e->first - 1);
    const bool has_other_hash =
        hash_is_known(claim->replacement_hash) && memcmp(claim->replacement_hash, claim->replaced.hash, HASH_SIZE) != 0;
    if (last_good == NULL || !has_other_hash)
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_L1_HASH, .lost = e->origin, .found = e->origin},
                               .reason = REWIND_L1_REORG,
                               .head.number = e->first - 1};
    memcpy(v->head.hash, last_good, HASH_SIZE);
    memcpy(v->evidence.found.hash, claim->replacement_hash, HASH_SIZE);
    bool has_newest_l1_head = false;
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        const struct l1_view *view = view_of(in, m, e);
        if (has_rebuilt(in, m, e) && block_id_equal(&in->rebuilt.origin, &v->evidence.found))
            member_set_add(&v->attesting_voters, i);
        if (!view_attests(in, view, e, claim->replacement_hash))
            continue;
        member_set_add(&v->attesting_voters, i);
        if (m->counts_for_quorum && view->head.number >= in->members->l1_number)
            has_newest_l1_head = true;
    }
    v->must_wait = !has_newest_l1_head;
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
    const unsigned position = (unsigned)(claimant - in->members->of);
    others.of[position].is_recent = false;
    member_reports_evaluate(&others, in->block_index);
    without.members = &others;
    find_by_hash(&without, claim, v);
    member_set_remove(&v->attesting_voters, position);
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
    const bool is_a_lower = a->head.number < b->head.number;
    const struct l1_view *low = is_a_lower ? a : b, *high = is_a_lower ? b : a;
    if (low->head.number < number || !hash_is_known(low->head.hash))
        return false;
    const bool is_parent =
        low->head.number + 1 == high->head.number && memcmp(low->head.hash, high->parent_hash, HASH_SIZE) == 0;
    return is_parent || block_id_equal(&a->head, &b->head);
}

static bool either_view_shares_head(const struct head_input *in, const struct member_report *m,
                                    const struct l1_view *other, uint64_t number)
{
    const struct l1_view *endpoint = member_reports_endpoint(in->members, m);
    return share_head(other, &m->facts.node_l1, number) || (endpoint != NULL && share_head(other, endpoint, number));
}

/* Returns whether the member's op-node has seen one L1 head contradict another, at L1 height `number` or above. */
static bool saw_l1_reorg(const struct member_report *m, uint64_t number)
{
    return m->facts.l1_reorg_number >= number;
}

void l1_evidence_by_sequencer(const struct head_input *in, const struct member_report *claimant, struct head_verdict *v)
{
    const struct rebuilt_block *block = &in->rebuilt;
    const struct l1_view *own_view = &claimant->facts.node_l1;
    const struct epoch *e = epoch_above(in->block_index, &block->parent);
    if (!has_rebuilt(in, claimant, e))
        return;
    const bool names_other_hash = block->origin.number == e->origin.number;
    /* A block that names another hash for the origin is not proof by itself. Without an observed L1 reorg or a repeated
     * rewind, op-node may have its L1 head from the canonical branch, and the new origin from a wrong fork. */
    const bool is_block_proof = names_other_hash && (saw_l1_reorg(claimant, e->origin.number) || block->is_repeated);
    *v = (struct head_verdict){.evidence = {.kind = is_block_proof ? EVIDENCE_NEW_ORIGIN : EVIDENCE_REWOUND,
                                            .lost = e->origin,
                                            .found = is_block_proof ? block->origin : own_view->head},
                               .reason = REWIND_L1_REORG,
                               .head = block->parent};
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        const struct l1_view *view = view_of(in, m, e);
        if (view_confirms(in->block_index, view, e)) {
            /* A voter that confirms the origin on a higher L1 head suggests that the sequencer is on a stale fork. */
            if (m->counts_for_quorum && view->head.number > own_view->head.number)
                v->must_wait = true;
            continue;
        }
        if (!either_view_shares_head(in, m, own_view, e->origin.number))
            continue;
        /* If the sequencer's block is no proof, the member must have rewound to the same block. If that block does not
         * even name another hash for the origin, the member must also have seen an L1 reorg (cases b and c in
         * l1_evidence.h). */
        const bool is_rewind_proof = has_rewound_to(in->block_index, m, &block->parent) &&
                                     (names_other_hash || saw_l1_reorg(m, e->origin.number));
        if (is_block_proof || is_rewind_proof)
            member_set_add(&v->attesting_voters, i);
    }
}

/* ---- Rule 3: below the index ---- */

bool l1_evidence_is_below_index(const struct block_index *index, const struct block_id *block)
{
    const struct block_id *head = block_index_head(index);
    if (head == NULL || block->number >= head->number)
        return false;
    const struct epoch *e = block_index_epoch_of(index, block->number + 1);
    return e == NULL || !hash_is_known(e->origin.hash);
}

static bool confirms_any_origin(const struct head_input *in, const struct member_report *m)
{
    return is_indexed_origin(in->block_index, &m->facts.endpoint.confirmed) ||
           is_indexed_origin(in->block_index, &m->facts.node_l1.confirmed);
}

/* L1_ENDPOINT_OTHER_CHAIN together with the right chain ID means that the endpoint has none of the indexed origins. */
static bool endpoint_lacks_all_origins(const struct head_input *in, const struct member_report *m)
{
    return m->facts.endpoint_state == L1_ENDPOINT_OTHER_CHAIN && m->facts.endpoint_id == in->members->chain.l1_id;
}

void l1_evidence_below_index(const struct head_input *in, const struct member_report *claimant, struct head_verdict *v)
{
    const struct l1_view *own_view = &claimant->facts.node_l1;
    const uint64_t next_origin = claimant->origin.number + 1;
    if (!l1_evidence_is_below_index(in->block_index, &claimant->head) || is_stuck(in, own_view))
        return;
    *v = (struct head_verdict){
        .evidence = {.kind = EVIDENCE_REWOUND, .lost.number = next_origin, .found = own_view->head},
        .reason = REWIND_L1_REORG,
        .head = claimant->head};
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        /* A member whose op-node is on an indexed block again does not attest. Its rewind may predate a restart of the
         * index. */
        if (!has_rewound_to(in->block_index, m, &claimant->head) || block_index_has(in->block_index, &m->head))
            continue;
        if (!share_head(own_view, &m->facts.node_l1, next_origin) || confirms_any_origin(in, m))
            continue;
        if (saw_l1_reorg(m, next_origin) || endpoint_lacks_all_origins(in, m))
            member_set_add(&v->attesting_voters, i);
    }
}

/* ---- Queries for the other rules and for recovery advice ---- */

bool l1_evidence_confirms_head(const struct head_input *in, const struct member_report *m)
{
    const struct block_id *head = block_index_head(in->block_index);
    const struct epoch *e = head != NULL ? block_index_epoch_of(in->block_index, head->number) : NULL;
    return e != NULL && hash_is_known(e->origin.hash) && member_confirms(in, m, e);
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
    const bool builds_on_origin = m->is_self && block_id_equal(&in->rebuilt.origin, &e->origin);
    return !builds_on_origin && !member_confirms(in, m, e);
}

bool l1_evidence_may_explain_rewind(const struct head_input *in, const struct member_report *m)
{
    return has_rewound_to(in->block_index, m, &m->head) &&
           (l1_evidence_is_below_index(in->block_index, &m->head) || l1_evidence_lacks_next_origin(in, m));
}
