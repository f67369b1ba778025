#include "supervisor/conductor/observe/op_node_position.h"

#include "shared/base/time_limits.h"
#include "shared/clients/client_kinds.h"

void position_note_rewind(struct op_node_position *p, const struct msg_health *h, uint64_t now_ns)
{
    const bool is_same_rewind =
        block_id_equal(&p->rewound_to, &h->rewound_to) && p->l1_reorg_count == h->l1_reorg_count;
    const bool has_new_l1_head = !block_id_equal(&p->l1_head, &h->facts.node_l1.head);

    p->is_repeated = is_same_rewind && (p->is_repeated || has_new_l1_head);
    p->l1_head = h->facts.node_l1.head;
    p->rewound_to = h->rewound_to;
    p->rewound_from = h->rewound_from;
    p->rewound_ns = now_ns;
    p->l1_discontinuity_count = h->l1_discontinuity_count;
    p->l1_reorg_count = h->l1_reorg_count;
}

void position_forget_rewind(struct op_node_position *p)
{
    p->rewound_to = p->rewound_from = (struct block_id){0};
}

void position_note_own_head_start(struct op_node_position *p, const struct block_id *l1_head)
{
    p->own_head_start_l1 = *l1_head;
}

/* On a fast L1, the evidence of a reorg lapses whenever the attesting voters' reports are two L1 blocks old, and
 * op-node then counts as on the chain for a moment. Such a lapse must not restart the time that a leader has to leave
 * the orphaned blocks, or it would build on them forever. */
static void note_orphaned(struct op_node_position *p, enum head_position kind, uint64_t now_ns)
{
    if (kind != POSITION_ON_ORPHANED && kind != POSITION_ON_CHAIN)
        p->orphaned_ns = 0;
    if (kind == POSITION_ON_ORPHANED && (p->orphaned_ns == 0 || now_ns >= p->since_ns + LIMIT_L1_NOTICE_MS * MS_NS))
        p->orphaned_ns = now_ns;
}

void position_update(struct op_node_position *p, const struct msg_health *h, const struct page_consensus *page,
                     uint64_t now_ns)
{
    enum head_position kind =
        page->head_position <= POSITION_DIVERGED ? (enum head_position)page->head_position : POSITION_ON_CHAIN;
    /* op-node's last rewind is reported to consensus as a sign of an L1 reorg. It is forgotten when it is too old, or
     * when another L1 reorg may have made the blocks that op-node abandoned valid again. If those blocks are still
     * orphaned, op-node will rewind again. */
    if (now_ns >= p->rewound_ns + LIMIT_REWIND_EVIDENCE_MS * MS_NS || h->l1_reorg_count != p->l1_reorg_count)
        position_forget_rewind(p);
    /* Consensus computed `kind` for `assessed_head`, which may be an earlier head of op-node. If op-node has rewound
     * since, `kind` must show that immediately. Otherwise the blocks that op-node abandoned would be replayed to it
     * before consensus has checked whether they are orphaned. */
    if (hash_is_known(h->unsafe_head.hash) && !block_id_equal(&page->assessed_head, &h->unsafe_head)) {
        if (block_id_equal(&h->unsafe_head, &p->rewound_to))
            kind = POSITION_REWOUND;
        else if (h->unsafe_head.number <= page->assessed_head.number)
            kind = POSITION_ON_CHAIN;
    }
    if (kind == p->kind)
        return;
    note_orphaned(p, kind, now_ns);
    p->since_ns = now_ns;
    p->kind = kind;
}

bool position_is_rewind_outdated(const struct op_node_position *p, const struct msg_health *h)
{
    if (h->l1_discontinuity_count != p->l1_discontinuity_count)
        return true;
    return !p->is_repeated && !block_id_equal(&p->l1_head, &h->facts.node_l1.head);
}

void position_fill_report(const struct op_node_position *p, const struct msg_health *h, struct msg_status_report *r)
{
    r->facts = h->facts;
    r->status_ns = h->status_ns;
    r->endpoint = h->endpoint;
    memcpy(r->branch.ancestor_parent, h->ancestor_parent, HASH_SIZE);
    r->commits_first = client_has(h->client.kind, QUIRK_COMMITS_FIRST);
    if (h->node_reachable == 0) {
        r->facts.node_l1 = (struct l1_view){0};
        r->facts.ancestor = (struct block_id){0};
        return;
    }
    /* Until healthd has identified a new op-node process, the chain ID is that of the old process. It is withheld,
     * because the cluster could permanently store that ID together with the new process's head. */
    if (h->is_identified == 0 && r->reason != READY_OTHER_CHAIN)
        r->facts.chain = (struct chain_id){0};
    r->rewound_to = p->rewound_to;
    r->rewound_from = p->rewound_from;
    if (hash_is_known(p->rewound_to.hash) && h->l1_discontinuity_count == p->l1_discontinuity_count) {
        r->rewound_ns = p->rewound_ns;
        r->is_rewind_repeated = p->is_repeated;
    }
}
