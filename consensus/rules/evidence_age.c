#include "consensus/rules/evidence_age.h"

#include "shared/base/min_max.h"

/* Stores a known `block` in `last`, and returns whether it is another one. An unknown block is ignored, so that a
 * source which fails and then returns with the same block does not look new. */
static bool note_block(struct block_id *last, const struct block_id *block)
{
    if (!hash_is_known(block->hash) || block_id_equal(last, block))
        return false;
    *last = *block;
    return true;
}

/* Returns whether a view of L1 has a new head. The first head that this process sees may be of any age. A view that is
 * behind the member's `other` one may be catching up, and its new heads say nothing about the age of that one. */
static bool note_l1_head(struct block_id *last, const struct l1_view *view, const struct l1_view *other)
{
    const bool is_first = !hash_is_known(last->hash);
    if (view == NULL || !note_block(last, &view->head) || is_first)
        return false;
    return other == NULL || view->head.number + 1 >= other->head.number;
}

/* Returns what is known about the member, whose position changes with the membership. */
static struct evidence_age find_age(const struct evidence_ages *ages, uint64_t id)
{
    for (const struct evidence_age *a = ages->of; a < ages->of + CLUSTER_SERVERS_MAX; a++)
        if (a->id == id)
            return *a;
    return (struct evidence_age){.id = id};
}

void evidence_ages_update(struct evidence_ages *ages, const struct block_index *index,
                          const struct member_reports *members)
{
    const uint64_t head = block_index_head(index) != NULL ? block_index_head(index)->number : 0;
    struct evidence_ages next = {0};
    for (unsigned i = 0; i < members->count; i++) {
        const struct member_report *m = &members->of[i];
        struct evidence_age *a = &next.of[i];
        *a = find_age(ages, m->id);
        const struct l1_view *endpoint = member_reports_endpoint(members, m);
        const bool is_node_new = note_l1_head(&a->node_l1, &m->facts.node_l1, endpoint);
        const bool is_endpoint_new = note_l1_head(&a->endpoint, endpoint, &m->facts.node_l1);
        /* After a rewind, the blocks above the new head will be newer than the evidence. */
        a->before_l1 = is_node_new || is_endpoint_new ? head : min_u64(a->before_l1, head);
        a->before_derived = note_block(&a->derived, &m->derived) ? head : min_u64(a->before_derived, head);
    }
    *ages = next;
}

member_set evidence_ages_find_older(const struct evidence_ages *ages, enum evidence_kind kind, uint64_t number)
{
    member_set set = 0;
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++) {
        const struct evidence_age *a = &ages->of[i];
        const bool is_derived_later = kind == EVIDENCE_DERIVED && a->before_derived >= number;
        if (a->before_l1 < number && !is_derived_later)
            member_set_add(&set, i);
    }
    return set;
}
