#include "consensus/rules/validate_head_move.h"

#include "consensus/rules/l1_evidence.h"
#include "shared/base/err.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

/* A rule takes the head move that one member's report suggests, and fills in the verdict with every member that attests
 * to the same move. If the report suggests no move, the rule leaves the verdict unchanged. */
typedef void (*rule_fn)(const struct head_input *c, const struct member_report *claimant, struct head_verdict *v);

/* Returns the members whose op-node is up, and whose report has `block` in the field at `offset`. A block with an
 * unknown hash matches no member. */
static member_set find_same(const struct member_reports *m, size_t offset, const struct block_id *block)
{
    member_set set = 0;
    for (unsigned i = 0; i < m->count; i++)
        if (m->of[i].is_node_up && block_id_equal((const void *)((const char *)&m->of[i] + offset), block))
            set |= 1u << i;
    return hash_is_known(block->hash) ? set : 0;
}
#define SAME(members, field, block) find_same(members, offsetof(struct member_report, field), block)

/* Returns the indexed block at this height, or all zeros if there is none. */
static struct block_id recorded(const struct block_index *r, uint64_t number)
{
    struct block_id block = {0};
    const uint8_t *hash = block_index_hash(r, number);
    if (hash != NULL) {
        block.number = number;
        memcpy(block.hash, hash, HASH_SIZE);
    }
    return block;
}

/* ---- Rules that discard blocks ---- */

static enum rewind_reason find_why_discarded(const struct block_index *r, const struct block_id *block)
{
    const enum rewind_reason gone = block_index_discard_reason(r, block);
    return gone != REWIND_NONE ? gone : block_index_discard_reason_by_height(r, block);
}

/* Returns whether a counted op-node is on an indexed block. Such an op-node can continue the committed chain, so the
 * cluster must not return to discarded blocks. */
static bool is_any_on_chain(const struct head_input *c)
{
    for (const struct member_report *a = c->members->of; a < c->members->of + c->members->count; a++)
        if (a->counts_for_quorum && a->is_node_up && block_index_has(c->block_index, &a->head))
            return true;
    return false;
}

/* Returns the members whose op-node has derived from an L1 block that appeared during the stall. Only those may attest
 * that a discarded block is safe, because their derivation would have noticed an L1 reorg.
 *
 * Without this check, the following sequence discards good blocks. L1 reorgs, the cluster rewinds, and one node builds
 * replacement blocks and restarts. The other op-nodes have not noticed the reorg, and still report a discarded block
 * as safe. In follow mode, the old safe head even stays until the replacements are batched, so the caller also
 * requires a long stall.
 */
static member_set find_up_to_date(const struct head_input *c)
{
    member_set set = 0;
    for (unsigned i = 0; i < c->members->count; i++)
        set |= (member_set)member_has_derived_past(c->members, &c->members->of[i], c->stall_l1) << i;
    return set;
}

/* Returns whether the replacement block at height `number` may be discarded in favour of a block that was discarded
 * earlier. `contradicting` holds the members that report the earlier block as safe.
 *
 * In follow mode, a long stall is not enough. While the only op-node with the replacement blocks is down, those blocks
 * are never batched, so the other op-nodes keep their orphaned safe head. A replacement is therefore discarded only if
 * a voter sees that it is orphaned, or if every op-node contradicts it, including the one that built it.
 */
static bool may_discard_replacement(const struct head_input *c, uint64_t number, member_set contradicting)
{
    bool is_unanimous = true;
    for (unsigned i = 0; i < c->members->count; i++) {
        const struct member_report *m = &c->members->of[i];
        if (m->counts_for_quorum && l1_evidence_shows_orphaned(c, m, number))
            return true;
        /* If L1 returned to its old branch before the replacements were built, both L2 branches have the same L1
         * origins. Neither branch is orphaned, so the branch that was batched wins. */
        if (m->counts_for_quorum && (contradicting >> i & 1) != 0 &&
            block_index_epoch_by_origin(c->block_index, &m->origin) != NULL &&
            block_index_discard_reason(c->block_index, &m->derived) == REWIND_L1_REORG)
            return true;
        is_unanimous &= m->is_witness || m->is_placeholder || (contradicting >> i & 1) != 0;
    }
    return is_unanimous;
}

static void rule_derived(const struct head_input *c, const struct member_report *a, struct head_verdict *v)
{
    const struct block_id *head = block_index_head(c->block_index), *safe = &a->derived;
    const struct block_id *theirs = safe->number <= head->number ? safe : &a->facts.ancestor;
    const struct block_id ours = recorded(c->block_index, safe->number <= head->number ? safe->number : head->number);
    if (ours.number == 0 || theirs->number != ours.number || block_id_equal(theirs, &ours))
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_DERIVED, .lost = ours, .found = *safe},
                               .reason = REWIND_MAJORITY,
                               .head = *safe,
                               .attesting_voters = SAME(c->members, derived, safe)};
    if (theirs != safe)
        v->attesting_voters &= SAME(c->members, facts.ancestor, theirs);
    if (find_why_discarded(c->block_index, safe) == REWIND_NONE)
        return;
    /* The stricter test applies only to a block that is known by hash to be discarded. After a rewind below the index,
     * newly derived blocks also match by height, and one unreachable member must not prevent their adoption. */
    if (block_index_discard_reason(c->block_index, safe) != REWIND_NONE &&
        !may_discard_replacement(c, ours.number, v->attesting_voters))
        v->attesting_voters = 0;
    v->attesting_voters &= is_any_on_chain(c) || !c->is_long_stall ? 0 : find_up_to_date(c);
}

static void rule_bad_hash(const struct head_input *c, const struct member_report *a, struct head_verdict *v)
{
    const struct block_id *bad = &a->facts.invalid, parent = recorded(c->block_index, bad->number - 1);
    if (block_index_has(c->block_index, bad) && hash_is_known(parent.hash))
        *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_BAD_HASH, .lost = *bad},
                                   .reason = REWIND_BAD_HASH,
                                   .head = parent,
                                   .attesting_voters = SAME(c->members, facts.invalid, bad)};
}

static void rule_refused(const struct head_input *c, const struct member_report *a, struct head_verdict *v)
{
    const struct block_id next = recorded(c->block_index, a->head.number + 1);
    if (!block_index_has(c->block_index, &a->head) || !hash_is_known(next.hash))
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_REFUSED, .lost = next},
                               .reason = REWIND_INVALID,
                               .head = a->head,
                               .attesting_voters = SAME(c->members, head, &a->head)};
    for (unsigned i = 0; i < c->members->count; i++)
        if (!c->members->of[i].rejects_next_block)
            v->attesting_voters &= ~(1u << i);
}

/* ---- Rules that adopt a descendant ---- */

/* Proposes to adopt `block`, which the members in `have` report, if it descends from the consensus head. Adopting a
 * discarded block loses nothing, but would undo a rewind, so op-nodes first get a long stall in which to leave it. No
 * stall is needed if an operator discarded the block: the operator chose a head that no op-node is on. */
static void find_descendant(const struct head_input *c, const struct block_id *block, member_set have,
                            struct head_verdict *v)
{
    const struct block_id *head = block_index_head(c->block_index);
    if (block->number <= head->number)
        return;
    const enum rewind_reason gone = find_why_discarded(c->block_index, block);
    if (gone != REWIND_NONE && (is_any_on_chain(c) || (gone != REWIND_OPERATOR && !c->is_long_stall)))
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_DESCENDS, .found = *block},
                               .reason = REWIND_MAJORITY,
                               .head = *block,
                               .attesting_voters = have & SAME(c->members, facts.ancestor, head)};
}

static void rule_higher_head(const struct head_input *c, const struct member_report *a, struct head_verdict *v)
{
    find_descendant(c, &a->head, SAME(c->members, head, &a->head), v);
}

static void rule_higher_safe_head(const struct head_input *c, const struct member_report *a, struct head_verdict *v)
{
    find_descendant(c, &a->derived, SAME(c->members, derived, &a->derived), v);
}

/* ---- An operator's adopt-head ---- */

static void judge_order(const struct head_input *c, struct head_verdict *v)
{
    const struct block_id *head = block_index_head(c->block_index), *wanted = c->requested_head;
    /* The requested block's ancestor at the height of the consensus head, if known. */
    const struct block_id *other = NULL;
    bool descends = head == NULL;
    *v = (struct head_verdict){.reason = REWIND_OPERATOR, .head = *wanted, .evidence.found = *wanted};
    for (unsigned i = 0; i < c->members->count; i++) {
        const struct member_report *a = &c->members->of[i];
        if (!a->is_recent || !block_id_equal(&a->head, wanted) || !hash_is_known(wanted->hash))
            continue;
        v->attesting_voters |= 1u << i;
        if (head == NULL || wanted->number <= head->number || a->facts.ancestor.number != head->number)
            continue;
        descends |= block_id_equal(&a->facts.ancestor, head);
        other = &a->facts.ancestor;
    }
    if (v->attesting_voters == 0) {
        v->rc = OC_EUNKNOWN;
        snprintf(v->text, sizeof v->text,
                 "no member reports block %" PRIu64 " with that hash as its op-node's unsafe head. It must stay the "
                 "head until it is adopted: see conductorctl status",
                 wanted->number);
    } else if (descends || c->is_forced) {
        v->evidence.kind = descends ? EVIDENCE_DESCENDS : EVIDENCE_OPERATOR;
        if (!descends && (other != NULL || wanted->number <= head->number))
            v->evidence.lost = *head;
    } else if (wanted->number > head->number) {
        v->rc = OC_ECONFLICT;
        v->must_wait = other == NULL;
        snprintf(v->text, sizeof v->text,
                 "block %" PRIu64 " %s the unsafe head, %" PRIu64
                 ": acknowledged blocks %s be discarded. To discard them, use --force",
                 wanted->number, other != NULL ? "does not build on" : "is not known to build on", head->number,
                 other != NULL ? "would" : "might");
    } else {
        v->rc = OC_ECONFLICT;
        snprintf(v->text, sizeof v->text, "block %" PRIu64 " is not above the unsafe head, %" PRIu64, wanted->number,
                 head->number);
    }
}

/* ---- Entry points ---- */

static void judge_reports(const struct head_input *c, struct head_verdict *v)
{
    /* The first rule that a quorum supports decides. */
    static const rule_fn RULES[] = {
        l1_evidence_by_hash, l1_evidence_by_sequencer, l1_evidence_below_index, rule_derived, rule_bad_hash,
        rule_refused,        rule_higher_head,         rule_higher_safe_head};
    for (size_t i = 0; i < sizeof RULES / sizeof RULES[0] && block_index_head(c->block_index) != NULL; i++) {
        for (const struct member_report *a = c->members->of; a < c->members->of + c->members->count; a++) {
            v->attesting_voters = 0;
            RULES[i](c, a, v);
            if (member_reports_have_quorum(c->members, v->attesting_voters))
                return;
        }
    }
    *v = (struct head_verdict){0};
}

/* Returns whether the new head is known to descend from the indexed blocks below it. The index has no hashes inside an
 * adopted range. For a new head there, the proof is its ancestor just below the range, or else that op-nodes reached
 * the new head by rewinding from the committed chain. */
static bool keeps_history(const struct head_input *c, const struct head_verdict *v)
{
    const struct block_range *adopted = block_index_adopted_range_of(c->block_index, v->head.number);
    if (adopted == NULL || block_index_history_contradicts(c->block_index, &v->head))
        return v->evidence.kind == EVIDENCE_DESCENDS;
    for (const struct member_report *a = c->members->of; a < c->members->of + c->members->count; a++)
        if (block_id_equal(&a->head, &v->head) && a->facts.ancestor.number + 1 == adopted->first)
            return block_index_history_has(c->block_index, &a->facts.ancestor);
    return v->evidence.kind == EVIDENCE_REWOUND;
}

void validate_head_move(const struct head_input *c, struct head_verdict *v)
{
    unsigned count = 0;
    if (c->requested_head != NULL)
        judge_order(c, v);
    else
        judge_reports(c, v);
    v->keeps_history = keeps_history(c, v);
    v->evidence.voters = c->members->voters;
    for (unsigned i = 0; i < c->members->count; i++)
        if ((v->attesting_voters >> i & 1) != 0 && (c->members->of[i].counts_for_quorum || c->requested_head != NULL))
            v->evidence.attesting_voters[count++] = c->members->of[i].id;
}

bool head_verdict_is_by_l1(const struct head_verdict *v)
{
    return v->reason == REWIND_L1_REORG || v->evidence.kind == EVIDENCE_DERIVED;
}
