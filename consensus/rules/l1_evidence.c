#include "consensus/rules/l1_evidence.h"

#include "shared/base/time_limits.h"

#include <stddef.h>

static bool is_indexed_origin(const struct block_index *index, const struct block_id *l1_block)
{
    return block_index_epoch_by_origin(index, l1_block) != NULL;
}

/* Returns whether this view of the member `m` contains the L1 origin of epoch `e`. A view that contains a later origin
 * of the committed chain also contains the earlier ones. So does a view that contains the origin of a descendant of the
 * consensus head, which a member looks up while its op-node is on discarded blocks. */
static bool view_confirms(const struct block_index *index, const struct member_report *m, const struct l1_view *view,
                          const struct epoch *e)
{
    const bool has_descendant =
        block_id_equal(&view->confirmed, &m->origin) && block_id_equal(&m->facts.ancestor, block_index_head(index));
    return view->confirmed.number >= e->origin.number && (has_descendant || is_indexed_origin(index, &view->confirmed));
}

/* Returns whether this view of L1 is at least two blocks behind the highest L1 block known to the cluster. One block is
 * tolerated, because members poll L1 at different moments. */
static bool is_stuck(const struct head_input *in, const struct l1_view *view)
{
    return view->head.number + 1 < in->members->l1_number;
}

/* Returns whether the last known head of the member's --l1.rpc is so recent that the pause between healthd's queries
 * explains its lag. A fast L1 produces several blocks during that pause, so even a healthy endpoint seems to be behind
 * (is_stuck). If such an endpoint has an L1 origin, that must still count. Otherwise, if the op-nodes' L1 provider
 * switched to a wrong fork, the cluster would discard good blocks before the endpoint is queried again. */
static bool is_between_checks(const struct head_input *in, const struct member_report *m)
{
    return m->endpoint_timestamp != 0 && m->endpoint_timestamp + LIMIT_L1_CHECK_LAG_S >= in->members->l1_timestamp;
}

/* Chooses which of the member's views of L1 is used to judge whether the L1 origin of epoch `e` was reorged out: that
 * of its --l1.rpc endpoint, or that of its op-node. An up-to-date endpoint is preferred if it has that origin or
 * reports a reorged origin, because op-node may poll L1 only every 12 s. */
static const struct l1_view *view_of(const struct head_input *in, const struct member_report *m, const struct epoch *e)
{
    const struct l1_view *endpoint = member_reports_endpoint(in->members, m);
    if (endpoint == NULL)
        return &m->facts.node_l1;
    const bool confirms = view_confirms(in->block_index, m, endpoint, e);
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
    return view_confirms(in->block_index, m, view_of(in, m, e), e);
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

/* Returns whether the member's op-node rewound to `block`, coming from a block that is in the block index or older than
 * the index. A rewind from discarded blocks does not count, because op-node then merely followed an earlier rewind of
 * the consensus head. */
static bool has_rewound_to(const struct block_index *index, const struct member_report *m, const struct block_id *block)
{
    if (!hash_is_known(block->hash) || !block_id_equal(&m->rewound_to, block))
        return false;
    return block_index_has(index, &m->rewound_from) || m->rewound_from.number < block_index_first(index);
}

/* Returns whether `m` is this node, and its op-node has rewound to just before epoch `e` and then replaced the first
 * block of `e` with a block that has another L1 origin. In addition, this node must not see the origin of `e` on L1,
 * and op-node's L1 head must be up to date. */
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

/* Returns whether the view shows an L1 reorg that begins exactly at the origin of epoch `e`, and has the block
 * `replacement_hash` in place of that origin. */
static bool view_attests(const struct head_input *in, const struct l1_view *view, const struct epoch *e,
                         const uint8_t replacement_hash[HASH_SIZE])
{
    const bool has_replacement =
        block_id_equal(&view->replaced, &e->origin) && memcmp(view->replacement_hash, replacement_hash, HASH_SIZE) == 0;
    if (!has_replacement || is_stuck(in, view))
        return false;
    return view->confirmed.number + 1 == e->origin.number && is_indexed_origin(in->block_index, &view->confirmed);
}

/* Fills in a verdict that rewinds to just before the reorged L1 origin that the view `claim` reports, and lists the
 * members that see the same reorg. The verdict is unchanged if `claim` reports no reorged origin, or if the block to
 * rewind to is not indexed. */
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

/* Fills in a verdict for the L1 reorg that the --l1.rpc of the member `claimant` reports, using only the other members'
 * reports. An endpoint that reports too high an L1 head makes all other views of L1 look outdated, so that no other
 * member can attest. Without that endpoint's report, the other voters may form a quorum for the same reorg. */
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

/* Returns whether two views of L1 are known to agree up to height `number`. Both heads must be at that height or above,
 * and be either equal or parent and child. */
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
    /* The sequencer has built a block in place of the first block of epoch `e`. Even if the new block's L1 origin has
     * the same height as the old origin but another hash, that alone proves no L1 reorg: op-node may have its L1 head
     * from the canonical branch, and the new origin from a wrong fork. op-node must also have seen a reorg, or have
     * made the same rewind on two different L1 heads. */
    const bool is_block_proof = names_other_hash && (saw_l1_reorg(claimant, e->origin.number) || block->is_repeated);
    *v = (struct head_verdict){.evidence = {.kind = is_block_proof ? EVIDENCE_NEW_ORIGIN : EVIDENCE_REWOUND,
                                            .lost = e->origin,
                                            .found = is_block_proof ? block->origin : own_view->head},
                               .reason = REWIND_L1_REORG,
                               .head = block->parent};
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        const struct l1_view *view = view_of(in, m, e);
        if (view_confirms(in->block_index, m, view, e)) {
            /* This member's view of L1 contains the origin that the sequencer has abandoned. If the member also has a
             * higher L1 head than the sequencer, the sequencer may be on an outdated L1 fork. */
            if (m->counts_for_quorum && view->head.number > own_view->head.number)
                v->must_wait = true;
            continue;
        }
        if (!either_view_shares_head(in, m, own_view, e->origin.number))
            continue;
        /* Unless the block that the sequencer built after its rewind proves the reorg, a member attests only if its
         * op-node also rewound to that block's parent. If that block's L1 origin is not at the height of the old
         * origin, the member must also have seen an L1 reorg (cases b and c in l1_evidence.h). */
        const bool is_rewind_proof = has_rewound_to(in->block_index, m, &block->parent) &&
                                     (names_other_hash || saw_l1_reorg(m, e->origin.number));
        /* The leader alone sees a reorg if its source returns from a wrong fork. That must not vouch for the origin
         * which the source then serves from a second one. */
        const bool supports_block = block->is_repeated || saw_l1_reorg(m, e->origin.number);
        if ((is_block_proof && supports_block) || is_rewind_proof)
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

bool l1_evidence_lacks_all_origins(const struct head_input *in, const struct member_report *m)
{
    /* This state has two causes. The other one is a wrong chain ID. */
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
        /* The candidate for the new consensus head is the unsafe head of the member `claimant`. A member attests only
         * if its op-node rewound to that block, and has not advanced to an indexed block since. If it has, its rewind
         * is outdated, and may predate the blocks that the index now holds. */
        if (!has_rewound_to(in->block_index, m, &claimant->head) || block_index_has(in->block_index, &m->head))
            continue;
        if (!share_head(own_view, &m->facts.node_l1, next_origin) || confirms_any_origin(in, m))
            continue;
        if (saw_l1_reorg(m, next_origin) || l1_evidence_lacks_all_origins(in, m))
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
    if (orphaned == NULL || orphaned->first > number || is_stuck(in, view))
        return false;
    /* A second reorg may orphan only the later replacements. That is no sign that L1 has returned to its old branch. */
    const struct block_id below = {.number = orphaned->first - 1};
    return block_index_discarded_hash(in->block_index, below.number) == NULL &&
           block_index_discard_reason_by_height(in->block_index, &below) == REWIND_NONE;
}

/* Returns the up-to-date view in which the member looks up the L1 origin of its unsafe head, or NULL. op-node may not
 * have noticed a reorg that the member's --l1.rpc has proven, so its view is no fallback. */
static const struct l1_view *view_of_own_origin(const struct head_input *in, const struct member_report *m)
{
    const struct l1_view *view =
        m->facts.endpoint_state == L1_ENDPOINT_NONE ? &m->facts.node_l1 : member_reports_endpoint(in->members, m);
    return view != NULL && hash_is_known(m->origin.hash) && !is_stuck(in, view) ? view : NULL;
}

bool l1_evidence_has_own_origin(const struct head_input *in, const struct member_report *m)
{
    if (is_indexed_origin(in->block_index, &m->origin))
        return true;
    const struct l1_view *view = view_of_own_origin(in, m);
    return view != NULL && block_id_equal(&view->confirmed, &m->origin);
}

bool l1_evidence_has_lost_own_origin(const struct head_input *in, const struct member_report *m)
{
    const struct l1_view *view = view_of_own_origin(in, m);
    return view != NULL && block_id_equal(&view->replaced, &m->origin) &&
           !is_indexed_origin(in->block_index, &m->origin);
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
