#include "consensus/rules/member_reports.h"

#include "shared/base/min_max.h"

bool member_reports_have_quorum(const struct member_reports *m, member_set set)
{
    unsigned count = 0;
    for (unsigned i = 0; i < m->count; i++)
        if (member_set_has(set, i) && m->of[i].counts_for_quorum)
            count++;
    return count > m->voters / 2;
}

const struct member_report *member_reports_self(const struct member_reports *m)
{
    for (unsigned i = 0; i < m->count; i++)
        if (m->of[i].is_self)
            return &m->of[i];
    return NULL;
}

const struct l1_view *member_reports_endpoint(const struct member_reports *m, const struct member_report *member)
{
    const struct chain_facts *f = &member->facts;
    bool is_right_chain = m->chain.l1_id == 0 || f->endpoint_id == m->chain.l1_id;
    return f->endpoint_state == L1_ENDPOINT_OK && is_right_chain ? &f->endpoint : NULL;
}

static bool quorum_reports_chain_id(const struct member_reports *m, const struct chain_id *id)
{
    unsigned agreeing = 0;
    for (const struct member_report *a = m->of; a < m->of + m->count; a++)
        if (a->is_voter && a->is_recent && memcmp(id, &a->facts.chain, sizeof *id) == 0)
            agreeing++;
    return agreeing > m->voters / 2;
}

/* Returns whether the chain ID that `member` reports can be taken as the cluster's chain ID. */
static bool identifies_chain(const struct member_reports *m, const struct block_index *index,
                             const struct member_report *member)
{
    if (!member->is_recent || !chain_id_is_known(&member->facts.chain))
        return false;
    if (block_index_head(index) != NULL)
        return block_index_has(index, &member->head);
    return quorum_reports_chain_id(m, &member->facts.chain);
}

/* Returns the cluster's chain ID, which the block index normally stores. Until it does, the ID comes from the op-nodes
 * whose unsafe heads are indexed blocks, and is all zeros if they disagree. Before the first committed block, a quorum
 * must report the same ID. */
static struct chain_id find_chain_id(const struct member_reports *m, const struct block_index *index)
{
    struct chain_id found = {0};
    if (chain_id_is_known(block_index_chain_id(index)))
        return *block_index_chain_id(index);
    for (const struct member_report *a = m->of; a < m->of + m->count; a++) {
        if (!identifies_chain(m, index, a))
            continue;
        if (chain_id_differs(&found, &a->facts.chain))
            return (struct chain_id){0};
        found = a->facts.chain;
    }
    return found;
}

/* Returns whether member `a` shares its op-node with another voter that is counted in its place. Of the voters that
 * share an op-node, this node is counted if it is one of them, and otherwise the first in the list. */
static bool is_duplicate_node(const struct member_reports *m, const struct member_report *a)
{
    if (a->is_self || a->facts.node_id == 0)
        return false;
    for (const struct member_report *b = m->of; b < m->of + m->count; b++) {
        const bool shares_node = b != a && b->facts.node_id == a->facts.node_id;
        const bool has_precedence = b->is_self || b < a;
        if (shares_node && has_precedence && b->is_voter && b->is_recent)
            return true;
    }
    return false;
}

/* Raises the highest known L1 block number and timestamp to those that the member has seen, either through its op-node
 * or through its --l1.rpc. */
static void raise_l1_head(struct member_reports *m, const struct member_report *member)
{
    const struct l1_view *endpoint = member_reports_endpoint(m, member);
    m->l1_number = max_u64(m->l1_number, member->facts.node_l1.head.number);
    m->l1_timestamp = max_u64(m->l1_timestamp, member->l1_timestamp);
    if (endpoint != NULL) {
        m->l1_number = max_u64(m->l1_number, endpoint->head.number);
        m->l1_timestamp = max_u64(m->l1_timestamp, member->endpoint_timestamp);
    }
}

void member_reports_evaluate(struct member_reports *m, const struct block_index *index)
{
    const struct epoch *newest = block_index_recent_epoch(index, 0);
    m->voters = 0;
    m->l1_timestamp = 0;
    m->l1_number = newest != NULL ? newest->origin.number : 0;
    for (unsigned i = 0; i < m->count; i++)
        if (m->of[i].is_voter)
            m->voters++;
    m->chain = find_chain_id(m, index);
    for (struct member_report *a = m->of; a < m->of + m->count; a++) {
        a->derived = a->derivation.local_safe.number > a->safe_head.number ? a->derivation.local_safe : a->safe_head;
        a->is_on_other_chain = chain_id_differs(&m->chain, &a->facts.chain);
        a->counts_for_quorum = a->is_voter && a->is_recent && !a->is_on_other_chain && !is_duplicate_node(m, a);
        if (a->counts_for_quorum)
            raise_l1_head(m, a);
    }
}

bool member_has_live_node(const struct member_report *m)
{
    return m->is_recent && m->is_node_up && !m->is_on_other_chain && hash_is_known(m->head.hash);
}

bool member_has_derived_past(const struct member_reports *all, const struct member_report *m, uint64_t l1_number)
{
    return l1_number != 0 && m->derivation.current_l1 > l1_number && m->facts.node_l1.head.number >= all->l1_number;
}

bool member_is_on_discarded(const struct member_report *m, const struct block_index *index)
{
    if (block_index_history_has(index, &m->head))
        return false;
    return block_index_discard_reason(index, &m->head) != REWIND_NONE ||
           block_index_discard_reason_by_height(index, &m->head) != REWIND_NONE ||
           block_index_discard_reason(index, &m->derived) != REWIND_NONE ||
           block_index_discard_reason(index, &m->facts.ancestor) != REWIND_NONE;
}

bool member_is_on_chain(const struct member_report *m, const struct block_index *index)
{
    if (!member_has_live_node(m))
        return false;
    if (block_index_history_contradicts(index, &m->head) || block_index_history_contradicts(index, &m->facts.ancestor))
        return false;
    return block_index_history_has(index, &m->facts.ancestor) || !member_is_on_discarded(m, index);
}

static bool has_block(const struct member_report *m, const struct block_index *index, uint64_t number)
{
    return m->counts_for_quorum && !m->has_client_fault && m->head.number >= number && member_is_on_chain(m, index);
}

static bool has_quorum_with_block(const struct member_reports *all, const struct block_index *index, uint64_t number)
{
    unsigned sequencers = 0, holders = 0;
    for (const struct member_report *m = all->of; m < all->of + all->count; m++) {
        if (m->is_voter && !m->is_witness)
            sequencers++;
        if (has_block(m, index, number))
            holders++;
    }
    return holders > all->voters / 2 || (holders > 0 && holders == sequencers);
}

uint64_t member_reports_count_missing_blocks(const struct member_reports *all, const struct block_index *index)
{
    const struct block_id *head = block_index_head(index);
    uint64_t highest = 0;
    for (const struct member_report *m = all->of; m < all->of + all->count; m++)
        if (m->head.number > highest && has_quorum_with_block(all, index, m->head.number))
            highest = m->head.number;
    return head != NULL ? saturating_sub(head->number, highest) : 0;
}
