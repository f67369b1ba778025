#include "consensus/rules/validate_head_move.h"

#include "consensus/rules/l1_evidence.h"
#include "consensus/rules/undo_rewind.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

/* A rule looks in the report of one member, `claimant`, for a reason to move the consensus head. It fills in the
 * verdict with that move and with every member that attests to the same move. If the report suggests no move, the rule
 * leaves the verdict unchanged. */
typedef void (*rule_fn)(const struct head_input *in, const struct member_report *claimant, struct head_verdict *v);

/* Returns the members whose op-node is up, and whose report has `block` in the field at `offset`. A block with an
 * unknown hash matches no member. */
static member_set find_reporters(const struct member_reports *m, size_t offset, const struct block_id *block)
{
    member_set set = 0;
    for (unsigned i = 0; i < m->count; i++)
        if (m->of[i].is_node_up && block_id_equal((const void *)((const char *)&m->of[i] + offset), block))
            member_set_add(&set, i);
    return hash_is_known(block->hash) ? set : 0;
}
#define REPORTERS(members, field, block) find_reporters(members, offsetof(struct member_report, field), block)

/* Returns the indexed block at this height, or all zeros if there is none. */
static struct block_id indexed_block(const struct block_index *index, uint64_t number)
{
    struct block_id block = {0};
    const uint8_t *hash = block_index_hash(index, number);
    if (hash != NULL) {
        block.number = number;
        memcpy(block.hash, hash, HASH_SIZE);
    }
    return block;
}

/* ---- Rules that discard blocks ---- */

/* Returns whether the member's op-node has the consensus head, or may have it because its ancestry is not known yet. */
static bool may_have_head(const struct head_input *in, const struct member_report *m)
{
    const struct block_id *head = block_index_head(in->block_index);
    if (block_id_equal(&m->head, head) || block_id_equal(&m->facts.ancestor, head))
        return true;
    return member_has_live_node(m) && m->head.number > head->number && m->facts.ancestor.number != head->number;
}

/* Fills in a verdict that rewinds to the parent of the consensus head, if the member knows that the head's commit has
 * failed, and op-nodes have another child of that parent. The rules for descendants can then adopt their branch.
 *
 * This is how an override usually ends. The quorum is lost during a commit, op-node builds another block at that height
 * under the override, and the failed entry is committed when the quorum returns. */
static void rule_failed_commit(const struct head_input *in, const struct member_report *m, struct head_verdict *v)
{
    const struct block_id *head = block_index_head(in->block_index);
    const struct block_id parent = indexed_block(in->block_index, head->number - 1);
    const bool has_failed = m->is_recent && m->branch.failed_index != 0 && block_id_equal(&m->unacknowledged, head);
    if (!has_failed || !hash_is_known(parent.hash))
        return;
    /* A replica that missed the override's blocks is given the failed one. It must not keep the chain halted, because
     * no sequencer can continue from that block. */
    for (unsigned i = 0; i < in->members->count; i++)
        if (!in->members->of[i].is_replica && may_have_head(in, &in->members->of[i]))
            return;
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *other = &in->members->of[i];
        const struct block_id *sibling = &other->facts.ancestor;
        const member_set reporters = REPORTERS(in->members, facts.ancestor, sibling);
        if (sibling->number != head->number || memcmp(other->branch.ancestor_parent, parent.hash, HASH_SIZE) != 0 ||
            !member_reports_have_quorum(in->members, reporters))
            continue;
        *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_FAILED_COMMIT, .lost = *head, .found = *sibling},
                                   .reason = REWIND_MAJORITY,
                                   .head = parent,
                                   .attesting_voters = reporters,
                                   .must_wait = m->applied_index < in->last_index};
    }
}

/* Fills in a verdict that adopts the member's safe block, if that block is on another branch than the committed chain.
 * Every node derives the same blocks from L1, so committed blocks that conflict with a safe block can never become
 * safe. */
static void rule_derived(const struct head_input *in, const struct member_report *m, struct head_verdict *v)
{
    const struct block_id *head = block_index_head(in->block_index), *safe = &m->derived;
    /* The index has no block to compare with a safe block above the consensus head. In that case, the block that
     * op-node has at the height of the consensus head (`facts.ancestor`) is compared instead. */
    const bool is_above_head = safe->number > head->number;
    const struct block_id *reported = is_above_head ? &m->facts.ancestor : safe;
    const struct block_id indexed = indexed_block(in->block_index, min_u64(safe->number, head->number));
    if (indexed.number == 0 || reported->number != indexed.number || block_id_equal(reported, &indexed))
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_DERIVED, .lost = indexed, .found = *safe},
                               .reason = REWIND_MAJORITY,
                               .head = *safe,
                               .attesting_voters = REPORTERS(in->members, derived, safe)};
    if (is_above_head)
        v->attesting_voters &= REPORTERS(in->members, facts.ancestor, reported);
    v->attesting_voters &= undo_rewind_allow_safe_block(in, safe, indexed.number);
}

static void rule_bad_hash(const struct head_input *in, const struct member_report *m, struct head_verdict *v)
{
    const struct block_id *bad = &m->facts.invalid, parent = indexed_block(in->block_index, bad->number - 1);
    if (block_index_has(in->block_index, bad) && hash_is_known(parent.hash))
        *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_BAD_HASH, .lost = *bad},
                                   .reason = REWIND_BAD_HASH,
                                   .head = parent,
                                   .attesting_voters = REPORTERS(in->members, facts.invalid, bad)};
}

static void rule_refused(const struct head_input *in, const struct member_report *m, struct head_verdict *v)
{
    const struct block_id next = indexed_block(in->block_index, m->head.number + 1);
    if (!block_index_has(in->block_index, &m->head) || !hash_is_known(next.hash))
        return;
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_REFUSED, .lost = next},
                               .reason = REWIND_INVALID,
                               .head = m->head,
                               .attesting_voters = REPORTERS(in->members, head, &m->head)};
    for (unsigned i = 0; i < in->members->count; i++)
        if (!in->members->of[i].rejects_next_block)
            member_set_remove(&v->attesting_voters, i);
}

/* ---- Rules that adopt a descendant ---- */

/* Fills in a verdict that adopts `block`, if that block is above the consensus head. `reporters` are the members that
 * have the block. Such a member attests only if its op-node's chain also contains the consensus head. */
static void find_descendant(const struct head_input *in, const struct block_id *block, member_set reporters,
                            struct head_verdict *v)
{
    const struct block_id *head = block_index_head(in->block_index);
    if (block->number <= head->number)
        return;
    reporters &= undo_rewind_allow_descendant(in, block);
    *v = (struct head_verdict){.evidence = {.kind = EVIDENCE_DESCENDS, .found = *block},
                               .reason = REWIND_MAJORITY,
                               .head = *block,
                               .attesting_voters = reporters & REPORTERS(in->members, facts.ancestor, head)};
}

static void rule_higher_head(const struct head_input *in, const struct member_report *m, struct head_verdict *v)
{
    if (m->head.number <= block_index_head(in->block_index)->number)
        return;
    const member_set reporters = REPORTERS(in->members, head, &m->head) & undo_rewind_allow_unsafe_head(in, &m->head);
    find_descendant(in, &m->head, reporters, v);
}

static void rule_higher_safe_head(const struct head_input *in, const struct member_report *m, struct head_verdict *v)
{
    find_descendant(in, &m->derived, REPORTERS(in->members, derived, &m->derived), v);
}

/* ---- An operator's adopt-head ---- */

static void validate_request(const struct head_input *in, struct head_verdict *v)
{
    const struct block_id *head = block_index_head(in->block_index), *requested = in->requested_head;
    /* The requested block's ancestor at the height of the consensus head, if known. */
    const struct block_id *ancestor = NULL;
    bool descends = head == NULL;
    *v = (struct head_verdict){.reason = REWIND_OPERATOR, .head = *requested, .evidence.found = *requested};
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        if (!m->is_recent || !block_id_equal(&m->head, requested) || !hash_is_known(requested->hash))
            continue;
        member_set_add(&v->attesting_voters, i);
        if (head == NULL || requested->number <= head->number || m->facts.ancestor.number != head->number)
            continue;
        if (block_id_equal(&m->facts.ancestor, head))
            descends = true;
        ancestor = &m->facts.ancestor;
    }
    if (v->attesting_voters == 0) {
        v->rc = OC_EUNKNOWN;
        snprintf(v->text, sizeof v->text,
                 "no member reports block %" PRIu64 " with that hash as its op-node's unsafe head. It must stay the "
                 "head until it is adopted: see conductorctl status",
                 requested->number);
    } else if (descends) {
        v->evidence.kind = EVIDENCE_DESCENDS;
    } else if (in->is_forced) {
        v->evidence.kind = EVIDENCE_OPERATOR;
        /* The evidence names the old consensus head as lost only if that head is known not to be an ancestor of the
         * requested block. */
        if (ancestor != NULL || requested->number <= head->number)
            v->evidence.lost = *head;
    } else if (requested->number > head->number) {
        v->rc = OC_ECONFLICT;
        v->must_wait = ancestor == NULL;
        snprintf(v->text, sizeof v->text,
                 "block %" PRIu64 " %s the unsafe head, %" PRIu64
                 ": acknowledged blocks %s be discarded. To discard them, use --force",
                 requested->number, ancestor != NULL ? "does not build on" : "is not known to build on", head->number,
                 ancestor != NULL ? "would" : "might");
    } else {
        v->rc = OC_ECONFLICT;
        snprintf(v->text, sizeof v->text, "block %" PRIu64 " is not above the unsafe head, %" PRIu64, requested->number,
                 head->number);
    }
}

/* ---- Entry points ---- */

/* Removes the attesting voters whose view of L1 is older than the first block that the verdict condemns. The other
 * rules need no such check. Their evidence names the block, or is cleared by a rewind. */
static void remove_older_evidence(const struct head_input *in, struct head_verdict *v)
{
    if (in->ages == NULL || !head_verdict_is_by_l1(v))
        return;
    const uint64_t number = v->evidence.kind == EVIDENCE_DERIVED ? v->evidence.lost.number : v->head.number + 1;
    v->attesting_voters &= ~evidence_ages_find_older(in->ages, v->evidence.kind, number);
}

/* A verdict by hash waits for an attesting voter with the newest L1 head. op-nodes that poll L1 once per L1 block can
 * stay one head behind the leader for good, so that verdict must not hide the sequencer's proof of the same reorg. */
static void prefer_sequencer_to_waiting(const struct head_input *in, struct head_verdict *v)
{
    const struct member_report *self = member_reports_self(in->members);
    struct head_verdict other = {0};
    if (v->evidence.kind != EVIDENCE_L1_HASH || !v->must_wait || self == NULL)
        return;
    l1_evidence_by_sequencer(in, self, &other);
    remove_older_evidence(in, &other);
    if (!other.must_wait && block_id_equal(&other.head, &v->head) &&
        member_reports_have_quorum(in->members, other.attesting_voters))
        *v = other;
}

static void apply_rules(const struct head_input *in, struct head_verdict *v)
{
    /* The rules are tried in this order, and the first verdict that a quorum attests to is the result. */
    static const rule_fn RULES[] = {l1_evidence_by_hash,
                                    l1_evidence_by_sequencer,
                                    l1_evidence_below_index,
                                    rule_failed_commit,
                                    rule_derived,
                                    rule_bad_hash,
                                    rule_refused,
                                    rule_higher_head,
                                    rule_higher_safe_head};
    const bool has_head = block_index_head(in->block_index) != NULL;
    for (size_t i = 0; has_head && i < sizeof RULES / sizeof RULES[0]; i++) {
        for (const struct member_report *m = in->members->of; m < in->members->of + in->members->count; m++) {
            v->attesting_voters = 0;
            RULES[i](in, m, v);
            remove_older_evidence(in, v);
            if (member_reports_have_quorum(in->members, v->attesting_voters)) {
                prefer_sequencer_to_waiting(in, v);
                return;
            }
        }
    }
    *v = (struct head_verdict){0};
}

/* Returns whether the verdict's new head is known to descend from the indexed blocks below it. Normally only
 * EVIDENCE_DESCENDS shows that. A new head inside an adopted range, where the index has no hashes, needs one of two
 * other proofs. Either an op-node on the new head reports that its block just below the range is the indexed one, or
 * the op-nodes reached the new head by rewinding from the committed chain. */
static bool keeps_history(const struct head_input *in, const struct head_verdict *v)
{
    const struct block_range *adopted = block_index_adopted_range_of(in->block_index, v->head.number);
    if (adopted == NULL || block_index_history_contradicts(in->block_index, &v->head))
        return v->evidence.kind == EVIDENCE_DESCENDS;
    for (const struct member_report *m = in->members->of; m < in->members->of + in->members->count; m++)
        if (block_id_equal(&m->head, &v->head) && m->facts.ancestor.number + 1 == adopted->first)
            return block_index_history_has(in->block_index, &m->facts.ancestor);
    return v->evidence.kind == EVIDENCE_REWOUND;
}

void validate_head_move(const struct head_input *in, struct head_verdict *v)
{
    unsigned count = 0;
    if (in->requested_head != NULL)
        validate_request(in, v);
    else
        apply_rules(in, v);
    v->keeps_history = keeps_history(in, v);
    v->evidence.voters = in->members->voters;
    for (unsigned i = 0; i < in->members->count; i++) {
        /* An operator may adopt the head of any member, so the evidence of an adopt-head also lists non-voters and
         * other members that do not count towards a quorum. */
        const bool may_attest = in->members->of[i].counts_for_quorum || in->requested_head != NULL;
        if (may_attest && member_set_has(v->attesting_voters, i))
            v->evidence.attesting_voters[count++] = in->members->of[i].id;
    }
}

bool head_verdict_is_by_l1(const struct head_verdict *v)
{
    return v->reason == REWIND_L1_REORG || v->evidence.kind == EVIDENCE_DERIVED;
}
