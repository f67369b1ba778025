#include "consensus/rules/undo_rewind.h"

#include "consensus/rules/l1_evidence.h"

#define ALL_MEMBERS UINT32_MAX

static enum rewind_reason find_discard_reason(const struct block_index *index, const struct block_id *block)
{
    const enum rewind_reason discard_reason = block_index_discard_reason(index, block);
    return discard_reason != REWIND_NONE ? discard_reason : block_index_discard_reason_by_height(index, block);
}

/* ---- What this node observes ---- */

/* Returns whether the change of op-node's derived head shows what L1 derives now. An op-node whose L1 endpoint is late
 * may still read a batch from the abandoned fork just after the rewind. Such an op-node already has the batch's blocks,
 * and has no L1 head above those that were known at the rewind. */
static bool is_derived_anew(const struct rederivation *r, const struct block_index *index,
                            const struct member_report *self)
{
    /* A reset lowers the safe head along its branch without deriving anything. */
    const bool has_stepped_back =
        self->derived.number < r->derived.number && find_discard_reason(index, &r->derived) != REWIND_NONE;
    if (!hash_is_known(r->derived.hash) || has_stepped_back)
        return false;
    const bool has_moved_head = block_id_equal(&self->head, &self->derived) && !block_id_equal(&self->head, &r->head);
    return has_moved_head || hash_is_known(r->block.hash) || self->facts.node_l1.head.number > r->rewind_l1;
}

void rederivation_update(struct rederivation *r, const struct block_index *index, const struct member_reports *members)
{
    const struct member_report *self = member_reports_self(members);
    if (r->rewind_l1 == 0 || !hash_is_known(r->derived.hash))
        r->rewind_l1 = members->l1_number;
    if (self == NULL || !member_has_live_node(self) || !hash_is_known(self->derived.hash))
        return;
    /* A new reorg may have removed the batch. */
    if (self->facts.l1_reorg_number != 0 && self->facts.l1_reorg_number != r->l1_reorg_number)
        r->block = (struct block_id){0};
    if (!block_id_equal(&self->derived, &r->derived))
        r->block = is_derived_anew(r, index, self) ? self->derived : (struct block_id){0};
    /* A derivation counts only if the block was already discarded, and only until that rewind is undone. */
    if (find_discard_reason(index, &r->block) == REWIND_NONE)
        r->block = (struct block_id){0};
    r->derived = self->derived;
    r->head = self->head;
    r->l1_reorg_number = self->facts.l1_reorg_number;
}

/* ---- Who may attest ---- */

/* A replica does not count, because it cannot continue the committed chain. If its L1 endpoint were stuck, the voters
 * could otherwise never return to blocks that L1 has restored. */
static bool is_any_on_chain(const struct head_input *in)
{
    for (const struct member_report *m = in->members->of; m < in->members->of + in->members->count; m++)
        if (!m->is_replica && member_has_live_node(m) && block_index_has(in->block_index, &m->head))
            return true;
    return false;
}

/* Returns the members with evidence of their own for the discarded `block`. `replacement` is the height of a committed
 * block that adopting `block` would discard, or 0 if there is none. */
static member_set find_evidence(const struct head_input *in, const struct block_id *block, enum rewind_reason reason,
                                uint64_t replacement)
{
    member_set set = 0;
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        const bool has_l1_returned =
            replacement != 0 ? l1_evidence_shows_orphaned(in, m, replacement) : l1_evidence_has_own_origin(in, m);
        if (block_id_equal(&m->branch.rederived, block) || (reason == REWIND_L1_REORG && has_l1_returned))
            member_set_add(&set, i);
    }
    return set;
}

member_set undo_rewind_allow_descendant(const struct head_input *in, const struct block_id *block)
{
    const enum rewind_reason reason = find_discard_reason(in->block_index, block);
    if (reason == REWIND_NONE)
        return ALL_MEMBERS;
    if (is_any_on_chain(in))
        return 0;
    return find_evidence(in, block, reason, 0);
}

bool undo_rewind_may_be_orphaned(const struct block_index *index, const struct block_id *block)
{
    enum rewind_reason reason = find_discard_reason(index, block);
    if (reason == REWIND_NONE) {
        struct block_id child = {.number = block_index_head(index)->number + 1};
        const uint8_t *hash = block_index_discarded_hash(index, child.number);
        if (hash != NULL)
            memcpy(child.hash, hash, HASH_SIZE);
        reason = find_discard_reason(index, &child);
    }
    return reason == REWIND_L1_REORG;
}

member_set undo_rewind_allow_unsafe_head(const struct head_input *in, const struct block_id *block)
{
    if (!undo_rewind_may_be_orphaned(in->block_index, block))
        return ALL_MEMBERS;
    return find_evidence(in, block, REWIND_L1_REORG, 0);
}

member_set undo_rewind_allow_safe_block(const struct head_input *in, const struct block_id *safe, uint64_t replacement)
{
    const enum rewind_reason reason = find_discard_reason(in->block_index, safe);
    if (reason == REWIND_NONE)
        return ALL_MEMBERS;
    if (is_any_on_chain(in))
        return 0;
    /* L1 may have changed again since a member gained its evidence. An op-node that derives notices that when it reads
     * the next L1 block, so it must have read one that appeared after the last commit. */
    member_set set = find_evidence(in, safe, reason, replacement);
    for (unsigned i = 0; i < in->members->count; i++)
        if (!member_has_derived_past(in->members, &in->members->of[i], in->stall_l1))
            member_set_remove(&set, i);
    return set;
}
