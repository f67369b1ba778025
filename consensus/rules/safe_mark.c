#include "consensus/rules/safe_mark.h"

#include "consensus/entries/feature_level.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

typedef uint64_t (*number_fn)(const struct block_index *index, const struct member_report *m);

/* Returns the number of `block`, which member `m` reports, if that block is on the committed chain, and otherwise 0.
 * The block index has no hashes for adopted ranges, or for blocks before the cluster's first commit. A block at such a
 * height counts as on the chain if the member's unsafe head is in the index, because the block is an ancestor of that
 * head. */
static uint64_t number_on_chain(const struct block_index *index, const struct member_report *m,
                                const struct block_id *block)
{
    const bool is_ancestor = block_index_history_hash(index, block->number) == NULL && block->number < m->head.number &&
                             block_index_history_has(index, &m->head);
    return is_ancestor || block_index_history_has(index, block) ? block->number : 0;
}

static uint64_t finalized_of(const struct block_index *index, const struct member_report *m)
{
    return number_on_chain(index, m, &m->facts.finalized);
}

static uint64_t safe_of(const struct block_index *index, const struct member_report *m)
{
    return number_on_chain(index, m, &m->safe_head);
}

static uint64_t l1_head_of(const struct block_index *index, const struct member_report *m)
{
    (void)index;
    return m->facts.node_l1.head.number;
}

static uint64_t l1_time_of(const struct block_index *index, const struct member_report *m)
{
    return l1_head_of(index, m) != 0 ? m->l1_timestamp : 0;
}

/* Calls `number_of` for each member's report, and returns the highest number that a quorum of the members has reached
 * or exceeded. Returns 0 if there is none. */
static uint64_t find_quorum_number(const struct block_index *index, const struct member_reports *members,
                                   number_fn number_of)
{
    uint64_t numbers[CLUSTER_SERVERS_MAX], best = 0;
    for (unsigned i = 0; i < members->count; i++)
        numbers[i] = number_of(index, &members->of[i]);
    for (unsigned candidate = 0; candidate < members->count; candidate++) {
        member_set reached = 0;
        for (unsigned i = 0; i < members->count; i++)
            if (numbers[i] >= numbers[candidate])
                member_set_add(&reached, i);
        if (numbers[candidate] > best && member_reports_have_quorum(members, reached))
            best = numbers[candidate];
    }
    return best;
}

struct safe_marks safe_marks_find(const struct block_index *index, const struct member_reports *members)
{
    struct safe_marks marks = block_index_marks(index);
    marks.finalized = max_u64(marks.finalized, find_quorum_number(index, members, finalized_of));
    marks.safe = max_u64(marks.safe, find_quorum_number(index, members, safe_of));
    marks.safe = max_u64(marks.safe, marks.finalized); /* A finalized block is also safe. */
    return marks;
}

void safe_marks_attach(const struct pending_chain *chain, const struct member_reports *members, unsigned level,
                       struct proposal *p)
{
    p->has_marks = level >= LEVEL_SAFE_MARKS && block_index_level(chain->block_index) >= LEVEL_ORDERS;
    /* safe_marks_find() compares the members' safe heads only with the blocks of applied log entries. A PROPOSAL_MOVE
     * or PROPOSAL_REPLACE may put other blocks at the heights of those safe heads, and the new blocks are not safe.
     * Such a proposal therefore raises no mark, and neither does a proposal that follows an unapplied move of the
     * head. */
    const bool may_change_branch = chain->has_pending_move || p->kind == PROPOSAL_MOVE || p->kind == PROPOSAL_REPLACE;
    if (p->has_marks && !may_change_branch)
        p->marks = safe_marks_find(chain->block_index, members);
    p->marks.safe = min_u64(p->marks.safe, p->block.number);
    p->marks.finalized = min_u64(p->marks.finalized, p->block.number);
}

/* Raises the prune mark, the block up to which payloads may be deleted, to mark->candidate once that block has stayed
 * safe for SAFE_MARGIN_L1_BLOCKS and LIMIT_SAFE_MARGIN_S. The quorum's current safe head then becomes the next
 * candidate. */
static void advance_candidate(struct prune_mark *mark, const struct block_index *index,
                              const struct member_reports *members)
{
    const uint64_t safe = find_quorum_number(index, members, safe_of);
    const uint64_t l1_number = find_quorum_number(index, members, l1_head_of);
    if (safe == 0 || l1_number == 0)
        return;
    const uint64_t l1_s = find_quorum_number(index, members, l1_time_of);
    const bool has_margin_passed = l1_number >= mark->candidate_since_l1 + SAFE_MARGIN_L1_BLOCKS &&
                                   l1_s >= mark->candidate_since_l1_s + LIMIT_SAFE_MARGIN_S;
    /* An L1 reorg may have removed the candidate's batch. The safe head then drops, and the candidate must drop too. */
    mark->candidate = min_u64(mark->candidate, safe);
    if (mark->candidate > mark->number && has_margin_passed)
        mark->number = mark->candidate;
    if (mark->candidate <= mark->number) {
        mark->candidate = safe;
        mark->candidate_since_l1 = l1_number;
        mark->candidate_since_l1_s = l1_s;
    }
}

void prune_mark_update(struct prune_mark *mark, const struct block_index *index, const struct member_reports *members)
{
    const struct block_id *head = block_index_head(index);
    const struct safe_marks stored = block_index_marks(index);
    if (head == NULL)
        return;
    advance_candidate(mark, index, members);
    /* An L1 reorg cannot undo a finalized block, so its payload may be pruned without a waiting period. */
    mark->number = max_u64(mark->number, stored.finalized);
    mark->highest_reported = max_u64(mark->highest_reported, stored.safe);
    /* After a rewind, the discarded heights get new blocks that are not safe yet. The prune mark, its candidate and the
     * highest reported safe block must therefore drop below those heights. */
    mark->number = min_u64(mark->number, stored.safe);
    mark->candidate = min_u64(mark->candidate, head->number);
    mark->highest_reported = min_u64(mark->highest_reported, head->number);
    for (const struct member_report *m = members->of; m < members->of + members->count; m++)
        if (m->counts_for_quorum)
            mark->highest_reported = max_u64(mark->highest_reported, safe_of(index, m));
}
