#include "consensus/head/member_heads.h"

bool member_heads_are_majority(const struct member_heads *m, member_set set)
{
    unsigned count = 0;
    for (unsigned i = 0; i < m->count; i++)
        count += (set >> i & 1) != 0 && m->of[i].counts;
    return count > m->voters / 2;
}

const struct member_head *member_heads_self(const struct member_heads *m)
{
    for (unsigned i = 0; i < m->count; i++)
        if (m->of[i].is_self)
            return &m->of[i];
    return NULL;
}

const struct l1_view *member_heads_endpoint(const struct member_heads *m, const struct member_head *member)
{
    const struct chain_facts *f = &member->facts;
    bool is_right = m->chain.l1_id == 0 || f->endpoint_id == m->chain.l1_id;
    return f->endpoint_state == L1_ENDPOINT_ANSWERS && is_right ? &f->endpoint : NULL;
}

/* The chain of the op-nodes that stand on its blocks, if they agree. Before the first block: that of a majority. */
static struct chain_id find_chain(const struct member_heads *m, const struct chain_record *record)
{
    struct chain_id found = {0};
    if (chain_id_is_known(chain_record_id(record)))
        return *chain_record_id(record);
    for (const struct member_head *a = m->of; a < m->of + m->count; a++) {
        unsigned same = 0;
        for (const struct member_head *b = m->of; b < m->of + m->count; b++)
            same += b->voter && b->is_heard && memcmp(&a->facts.chain, &b->facts.chain, sizeof found) == 0;
        bool has_say = chain_record_head(record) != NULL ? chain_record_has(record, &a->head) : same > m->voters / 2;
        if (!has_say || !a->is_heard || !chain_id_is_known(&a->facts.chain))
            continue;
        if (chain_id_differs(&found, &a->facts.chain))
            return (struct chain_id){0};
        found = a->facts.chain;
    }
    return found;
}

/* An op-node that several voters share speaks through this node, or else through the first of them. */
static bool is_echo(const struct member_heads *m, const struct member_head *a)
{
    for (const struct member_head *b = m->of; b < m->of + m->count; b++)
        if (a != b && a->facts.node_id != 0 && a->facts.node_id == b->facts.node_id && b->voter && b->is_heard &&
            !a->is_self && (b->is_self || b < a))
            return true;
    return false;
}

void member_heads_weigh(struct member_heads *m, const struct chain_record *record)
{
    const struct epoch *newest = chain_record_epoch_back(record, 0);
    m->voters = 0;
    m->l1_timestamp = 0;
    m->l1_number = newest != NULL ? newest->origin.number : 0;
    for (unsigned i = 0; i < m->count; i++)
        m->voters += m->of[i].voter;
    m->chain = find_chain(m, record);
    for (struct member_head *a = m->of; a < m->of + m->count; a++) {
        const struct l1_view *endpoint = member_heads_endpoint(m, a);
        a->derived = a->derivation.local_safe.number > a->safe_head.number ? a->derivation.local_safe : a->safe_head;
        a->is_foreign = chain_id_differs(&m->chain, &a->facts.chain);
        a->counts = a->voter && a->is_heard && !a->is_foreign && !is_echo(m, a);
        if (a->counts && a->facts.node_l1.head.number > m->l1_number)
            m->l1_number = a->facts.node_l1.head.number;
        if (a->counts && a->l1_timestamp > m->l1_timestamp)
            m->l1_timestamp = a->l1_timestamp;
        if (a->counts && endpoint != NULL && a->endpoint_timestamp > m->l1_timestamp)
            m->l1_timestamp = a->endpoint_timestamp;
        if (a->counts && endpoint != NULL && endpoint->head.number > m->l1_number)
            m->l1_number = endpoint->head.number;
    }
}

bool member_head_is_live(const struct member_head *m)
{
    return m->is_heard && m->answers && !m->is_foreign && hash_is_known(m->head.hash);
}

bool member_head_has_read_past(const struct member_heads *all, const struct member_head *m, uint64_t l1_number)
{
    return l1_number != 0 && m->derivation.current_l1 > l1_number && m->facts.node_l1.head.number >= all->l1_number;
}

bool member_head_is_discarded(const struct member_head *m, const struct chain_record *record)
{
    return !chain_history_has(record, &m->head) && (chain_record_gave_up(record, &m->head) != REWIND_NONE ||
                                                    chain_record_gave_up_unseen(record, &m->head) != REWIND_NONE ||
                                                    chain_record_gave_up(record, &m->derived) != REWIND_NONE ||
                                                    chain_record_gave_up(record, &m->facts.ancestor) != REWIND_NONE);
}

bool member_head_is_on_chain(const struct member_head *m, const struct chain_record *record)
{
    return member_head_is_live(m) && !chain_history_contradicts(record, &m->head) &&
           !chain_history_contradicts(record, &m->facts.ancestor) &&
           (chain_history_has(record, &m->facts.ancestor) || !member_head_is_discarded(m, record));
}
