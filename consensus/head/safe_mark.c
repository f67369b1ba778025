#include "consensus/head/safe_mark.h"

static const struct block_id *pick(const struct member_head *m, bool is_final)
{
    return is_final ? &m->facts.finalized : &m->safe_head;
}

/* The highest block of this chain that a majority has reached; 0: none. */
static uint64_t find_reached(const struct chain_record *record, const struct member_heads *members, bool is_final)
{
    uint64_t best = 0;
    for (const struct member_head *a = members->of; a < members->of + members->count; a++) {
        member_set reached = 0;
        for (unsigned i = 0; i < members->count; i++) {
            const struct block_id *block = pick(&members->of[i], is_final);
            if (block->number >= pick(a, is_final)->number && chain_record_has(record, block))
                reached |= 1u << i;
        }
        if (pick(a, is_final)->number > best && member_heads_are_majority(members, reached))
            best = pick(a, is_final)->number;
    }
    return best;
}

/* The highest L1 block that the op-nodes of a majority have seen. */
static uint64_t find_l1_number(const struct member_heads *members)
{
    uint64_t best = 0;
    for (const struct member_head *a = members->of; a < members->of + members->count; a++) {
        member_set reached = 0;
        for (unsigned i = 0; i < members->count; i++)
            reached |= (member_set)(members->of[i].facts.node_l1.head.number >= a->facts.node_l1.head.number) << i;
        if (a->facts.node_l1.head.number > best && member_heads_are_majority(members, reached))
            best = a->facts.node_l1.head.number;
    }
    return best;
}

static uint64_t lower(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

void safe_mark_update(struct safe_mark *mark, const struct chain_record *record, const struct member_heads *members)
{
    const struct block_id *head = chain_record_head(record);
    uint64_t safe = find_reached(record, members, false), final = find_reached(record, members, true);
    uint64_t l1_number = find_l1_number(members);
    if (head == NULL)
        return;
    if (safe != 0 && l1_number != 0) {
        mark->next = lower(mark->next, safe);
        if (mark->next > mark->safe && l1_number >= mark->next_l1 + SAFE_MARGIN_L1_BLOCKS)
            mark->safe = mark->next;
        if (mark->next <= mark->safe) {
            mark->next = safe;
            mark->next_l1 = l1_number;
        }
    }
    mark->final = lower(final > mark->final ? final : mark->final, head->number);
    mark->safe = lower(mark->final > mark->safe ? mark->final : mark->safe, head->number);
    mark->next = lower(mark->next, head->number);
}
