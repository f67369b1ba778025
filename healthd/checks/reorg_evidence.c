#include "healthd/checks/reorg_evidence.h"

/* Forgets an L1 reorg that the chain has survived. op-node checks each new L1 origin against the previous one, and only
 * the first can have been fetched before the reorg. Otherwise a harmless reorg would vouch for a later rewind: if
 * op-node's source then served an origin from a wrong fork, that op-node alone could get good blocks discarded. */
static void forget_harmless_reorg(struct node_facts *f, const struct node_status *s, bool is_new, struct msg_health *h)
{
    if (!node_status_is_blank(s))
        f->origin_number = s->unsafe_origin.number;
    if (is_new)
        f->origin_at_reorg = f->origin_number;
    if (f->origin_number > f->origin_at_reorg + 1)
        h->facts.l1_reorg_number = 0;
}

void node_facts_note_status(struct node_facts *f, const struct node_status *s, struct msg_health *h)
{
    const bool has_skipped = s->l1_head.number > f->l1_heads.end;
    const bool is_reorg = l1_heads_note(&f->l1_heads, &s->l1_head, s->l1_parent_hash);
    if (is_reorg) {
        h->l1_reorg_count++;
        h->facts.l1_reorg_number = s->l1_head.number;
    }
    forget_harmless_reorg(f, s, is_reorg, h);
    if (has_skipped || is_reorg)
        h->l1_discontinuity_count++;
    h->facts.node_l1 = l1_heads_view(&f->l1_heads, &f->query);
    if (node_status_is_blank(s))
        return;
    if (s->unsafe_head.number < f->head.number && !f->may_have_lost_blocks) {
        h->rewind_count++;
        h->rewound_from = f->head;
        h->rewound_to = s->unsafe_head;
    }
    /* An op-node on orphaned blocks can leave each replayed block before a status shows it, so its head never seems to
     * advance. A loss of blocks therefore explains only the first such rewind. */
    if (s->unsafe_head.number > f->head.number || f->is_head_posted)
        f->may_have_lost_blocks = false;
    f->is_head_posted = false;
    /* facts.ancestor is the ancestor of op-node's head at a height that consensus has asked about. A new head may be on
     * another branch, so forget that ancestor. */
    if (!block_id_equal(&s->unsafe_head, &f->head))
        h->facts.ancestor = (struct block_id){0};
    f->head = s->unsafe_head;
    h->facts.finalized = s->finalized_head;
}

void node_facts_set_query(struct node_facts *f, const struct msg_evidence_query *query, struct msg_health *h)
{
    f->query = *query;
    h->facts.node_l1 = l1_heads_view(&f->l1_heads, query);
}

void node_facts_note_posted(struct node_facts *f, const struct block_id *block)
{
    if (block->number <= f->head.number)
        return;
    f->head = *block;
    f->is_head_posted = true;
}
