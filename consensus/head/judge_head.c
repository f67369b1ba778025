#include "consensus/head/judge_head.h"

#include "consensus/head/l1_evidence.h"
#include "shared/base/err.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

/* Each rule looks at what one member claims. It fills in the verdict with all members that claim the same. */
typedef void (*rule_fn)(const struct head_case *c, const struct member_head *claimant, struct head_verdict *v);

/* The members whose op-nodes answer, and that report this block at that offset of struct member_head. */
static member_set find_same(const struct member_heads *m, size_t offset, const struct block_id *block)
{
    member_set set = 0;
    for (unsigned i = 0; i < m->count; i++)
        if (m->of[i].answers && block_id_equal((const void *)((const char *)&m->of[i] + offset), block))
            set |= 1u << i;
    return hash_is_known(block->hash) ? set : 0;
}
#define SAME(members, field, block) find_same(members, offsetof(struct member_head, field), block)

/* All zero if the record does not have it. */
static struct block_id recorded(const struct chain_record *r, uint64_t number)
{
    struct block_id block = {0};
    const uint8_t *hash = chain_record_hash(r, number);
    if (hash != NULL) {
        block.number = number;
        memcpy(block.hash, hash, HASH_SIZE);
    }
    return block;
}

/* ---- blocks go ---- */

static enum rewind_reason find_why_discarded(const struct chain_record *r, const struct block_id *block)
{
    const enum rewind_reason gone = chain_record_gave_up(r, block);
    return gone != REWIND_NONE ? gone : chain_record_gave_up_unseen(r, block);
}

/* The cluster returns to discarded blocks only if no op-node can continue without them. */
static bool is_any_on_chain(const struct head_case *c)
{
    for (const struct member_head *a = c->members->of; a < c->members->of + c->members->count; a++)
        if (a->counts && a->answers && chain_record_has(c->record, &a->head))
            return true;
    return false;
}

/* L1 reorgs, the cluster rewinds, and one node builds new blocks and restarts. The others have not noticed the reorg,
 * and still call a discarded block safe. That counts only from an op-node that has read an L1 block which appeared
 * during the stall, because derivation would have found the reorg there. It is not enough in follow mode, where the
 * safe head stays until the replacements are batched, so the stall must also be long. */
static member_set find_up_to_date(const struct head_case *c)
{
    member_set set = 0;
    for (unsigned i = 0; i < c->members->count; i++)
        set |= (member_set)member_head_has_read_past(c->members, &c->members->of[i], c->stall_l1) << i;
    return set;
}

/* In follow mode, no stall is long enough: while the only op-node with the replacement blocks is down, they are never
 * batched, so the others keep their orphaned safe head. A replacement is therefore discarded only if a voter sees that
 * it is orphaned, or if every op-node contradicts it, which includes the one that built it. */
static bool may_discard_replacement(const struct head_case *c, uint64_t number, member_set contradicting)
{
    bool is_unanimous = true;
    for (unsigned i = 0; i < c->members->count; i++) {
        const struct member_head *m = &c->members->of[i];
        if (m->counts && l1_evidence_shows_orphaned(c, m, number))
            return true;
        /* L1 went back before the replacements were built. Both then have the same origins, so neither is orphaned,
         * and the batches decide. */
        if (m->counts && (contradicting >> i & 1) != 0 && chain_record_epoch_on(c->record, &m->origin) != NULL &&
            chain_record_gave_up(c->record, &m->derived) == REWIND_L1_REORG)
            return true;
        is_unanimous &= m->is_witness || m->is_placeholder || (contradicting >> i & 1) != 0;
    }
    return is_unanimous;
}

static void rule_derived(const struct head_case *c, const struct member_head *a, struct head_verdict *v)
{
    const struct block_id *head = chain_record_head(c->record), *safe = &a->derived;
    const struct block_id *theirs = safe->number <= head->number ? safe : &a->facts.ancestor;
    const struct block_id ours = recorded(c->record, safe->number <= head->number ? safe->number : head->number);
    if (ours.number == 0 || theirs->number != ours.number || block_id_equal(theirs, &ours))
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_DERIVED, .lost = ours, .found = *safe},
                               .reason = REWIND_MAJORITY,
                               .head = *safe,
                               .witnesses = SAME(c->members, derived, safe)};
    if (theirs != safe)
        v->witnesses &= SAME(c->members, facts.ancestor, theirs);
    if (find_why_discarded(c->record, safe) == REWIND_NONE)
        return;
    /* After a rewind below the index, newly derived blocks look discarded too. A dead node must not block those. */
    if (chain_record_gave_up(c->record, safe) != REWIND_NONE && !may_discard_replacement(c, ours.number, v->witnesses))
        v->witnesses = 0;
    v->witnesses &= is_any_on_chain(c) || !c->has_stood_still ? 0 : find_up_to_date(c);
}

static void rule_bad_hash(const struct head_case *c, const struct member_head *a, struct head_verdict *v)
{
    const struct block_id *bad = &a->facts.invalid, parent = recorded(c->record, bad->number - 1);
    if (chain_record_has(c->record, bad) && hash_is_known(parent.hash))
        *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_BAD_HASH, .lost = *bad},
                                   .reason = REWIND_BAD_HASH,
                                   .head = parent,
                                   .witnesses = SAME(c->members, facts.invalid, bad)};
}

static void rule_refused(const struct head_case *c, const struct member_head *a, struct head_verdict *v)
{
    const struct block_id next = recorded(c->record, a->head.number + 1);
    if (!chain_record_has(c->record, &a->head) || !hash_is_known(next.hash))
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_REFUSED, .lost = next},
                               .reason = REWIND_INVALID,
                               .head = a->head,
                               .witnesses = SAME(c->members, head, &a->head)};
    for (unsigned i = 0; i < c->members->count; i++)
        if (!c->members->of[i].refuses)
            v->witnesses &= ~(1u << i);
}

/* ---- the chain went on without consensus ---- */

/* Taking discarded blocks back on top of the head loses nothing, but op-nodes get time to leave them first. An
 * operator's choice of a head that nobody has is undone at once. */
static void find_descendant(const struct head_case *c, const struct block_id *block, member_set have,
                            struct head_verdict *v)
{
    const struct block_id *head = chain_record_head(c->record);
    if (block->number <= head->number)
        return;
    const enum rewind_reason gone = find_why_discarded(c->record, block);
    if (gone != REWIND_NONE && (is_any_on_chain(c) || (gone != REWIND_OPERATOR && !c->has_stood_still)))
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_DESCENDS, .found = *block},
                               .reason = REWIND_MAJORITY,
                               .head = *block,
                               .witnesses = have & SAME(c->members, facts.ancestor, head)};
}

static void rule_higher_head(const struct head_case *c, const struct member_head *a, struct head_verdict *v)
{
    find_descendant(c, &a->head, SAME(c->members, head, &a->head), v);
}

static void rule_higher_safe_head(const struct head_case *c, const struct member_head *a, struct head_verdict *v)
{
    find_descendant(c, &a->derived, SAME(c->members, derived, &a->derived), v);
}

/* ---- an operator ---- */

static void judge_order(const struct head_case *c, struct head_verdict *v)
{
    const struct block_id *head = chain_record_head(c->record), *wanted = c->ordered;
    const struct block_id *other = NULL; /* what the wanted block has in place of the head */
    bool descends = head == NULL;
    *v = (struct head_verdict){.reason = REWIND_OPERATOR, .head = *wanted, .evidence.found = *wanted};
    for (unsigned i = 0; i < c->members->count; i++) {
        const struct member_head *a = &c->members->of[i];
        if (!a->is_heard || !block_id_equal(&a->head, wanted) || !hash_is_known(wanted->hash))
            continue;
        v->witnesses |= 1u << i;
        if (head == NULL || wanted->number <= head->number || a->facts.ancestor.number != head->number)
            continue;
        descends |= block_id_equal(&a->facts.ancestor, head);
        other = &a->facts.ancestor;
    }
    if (v->witnesses == 0) {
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

/* ---- the judge ---- */

static void judge_reports(const struct head_case *c, struct head_verdict *v)
{
    /* The first rule that a majority supports decides. */
    static const rule_fn RULES[] = {
        l1_evidence_by_hash, l1_evidence_by_sequencer, l1_evidence_below_record, rule_derived, rule_bad_hash,
        rule_refused,        rule_higher_head,         rule_higher_safe_head};
    for (size_t i = 0; i < sizeof RULES / sizeof RULES[0] && chain_record_head(c->record) != NULL; i++) {
        for (const struct member_head *a = c->members->of; a < c->members->of + c->members->count; a++) {
            v->witnesses = 0;
            RULES[i](c, a, v);
            if (member_heads_are_majority(c->members, v->witnesses))
                return;
        }
    }
    *v = (struct head_verdict){0};
}

/* The index has no hashes inside an adopted range. An op-node that stands there shows its ancestry by the block just
 * below the range, or by having rewound from the chain. */
static bool keeps_history(const struct head_case *c, const struct head_verdict *v)
{
    const struct block_range *adopted = chain_history_adoption_of(c->record, v->head.number);
    if (adopted == NULL || chain_history_contradicts(c->record, &v->head))
        return v->evidence.kind == EVIDENCE_DESCENDS;
    for (const struct member_head *a = c->members->of; a < c->members->of + c->members->count; a++)
        if (block_id_equal(&a->head, &v->head) && a->facts.ancestor.number + 1 == adopted->first)
            return chain_history_has(c->record, &a->facts.ancestor);
    return v->evidence.kind == EVIDENCE_WENT_BACK;
}

void judge_head(const struct head_case *c, struct head_verdict *v)
{
    unsigned count = 0;
    if (c->ordered != NULL)
        judge_order(c, v);
    else
        judge_reports(c, v);
    v->keeps_history = keeps_history(c, v);
    v->evidence.voters = c->members->voters;
    for (unsigned i = 0; i < c->members->count; i++)
        if ((v->witnesses >> i & 1) != 0 && (c->members->of[i].counts || c->ordered != NULL))
            v->evidence.witnesses[count++] = c->members->of[i].id;
}

bool head_verdict_is_by_l1(const struct head_verdict *v)
{
    return v->reason == REWIND_L1_REORG || v->evidence.kind == EVIDENCE_DERIVED;
}
