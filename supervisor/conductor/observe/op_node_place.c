#include "supervisor/conductor/observe/op_node_place.h"

void place_note_back(struct place *p, const struct msg_health *h, uint64_t now_ns)
{
    p->is_repeated = block_id_equal(&p->went_back, &h->left_for) && p->l1_breaks == h->l1_breaks &&
                     (p->is_repeated || !block_id_equal(&p->l1_head, &h->facts.node_l1.head));
    p->l1_head = h->facts.node_l1.head;
    p->went_back = h->left_for;
    p->went_back_from = h->left_head;
    p->went_back_ns = now_ns;
    p->l1_jumps = h->l1_jumps;
    p->l1_breaks = h->l1_breaks;
}

void place_forget_back(struct place *p)
{
    p->went_back = p->went_back_from = (struct block_id){0};
}

void place_note_start(struct place *p, const struct block_id *l1_head)
{
    p->began_on = *l1_head;
}

void place_update(struct place *p, const struct msg_health *h, const struct page_consensus *page, uint64_t now_ns)
{
    enum placement placement = page->placement <= PLACED_ELSEWHERE ? (enum placement)page->placement : PLACED_ON_CHAIN;
    /* On another branch of L1, the blocks may be good again. If they are not, op-node leaves them again. */
    if (now_ns >= p->went_back_ns + LIMIT_WENT_BACK_MS * MS_NS || h->l1_breaks != p->l1_breaks)
        place_forget_back(p);
    /* Consensus hears of a lower head a moment later. Until then, op-node must not get the blocks back. */
    if (hash_is_known(h->unsafe_head.hash) && !block_id_equal(&page->placed_head, &h->unsafe_head)) {
        if (block_id_equal(&h->unsafe_head, &p->went_back))
            placement = PLACED_IN_DOUBT;
        else if (h->unsafe_head.number <= page->placed_head.number)
            placement = PLACED_ON_CHAIN;
    }
    if (placement != p->placement)
        p->since_ns = now_ns;
    p->placement = placement;
}

bool place_is_outdated(const struct place *p, const struct msg_health *h)
{
    bool is_weak = !p->is_repeated && h->facts.l1_broke_at <= h->unsafe_origin.number;
    return h->l1_jumps != p->l1_jumps || (is_weak && !block_id_equal(&p->l1_head, &h->facts.node_l1.head));
}

void place_report(const struct place *p, const struct msg_health *h, struct msg_self_record *r)
{
    r->facts = h->facts;
    r->endpoint = h->endpoint;
    if (h->node_reachable == 0) {
        r->facts.node_l1 = (struct l1_view){0};
        r->facts.ancestor = (struct block_id){0};
        return;
    }
    /* A new process's head must not vouch for the old one's chain: the cluster would take that name for good. */
    if (h->is_identified == 0 && r->reason != READY_OTHER_CHAIN)
        r->facts.chain = (struct chain_id){0};
    r->went_back = p->went_back;
    r->went_back_from = p->went_back_from;
    if (hash_is_known(p->went_back.hash) && h->l1_jumps == p->l1_jumps) {
        r->went_back_ns = p->went_back_ns;
        r->went_back_again = p->is_repeated;
    }
}
