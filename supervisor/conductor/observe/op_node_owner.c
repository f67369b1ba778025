#include "supervisor/conductor/observe/op_node_owner.h"

struct ownership op_node_owner_find(const struct chain_facts *own, const struct page_consensus *page,
                                    const char *self_id, const char *leader_id)
{
    struct ownership o = {.reason = READY_OK, .may_command = true};
    bool is_doubted = false, is_backed = false; /* its chain, by another member's */
    if (chain_id_differs(&page->chain, &own->chain))
        return (struct ownership){.reason = READY_OTHER_CHAIN};
    if (strcmp(leader_id, self_id) == 0)
        return o;
    for (const struct page_server *s = page->servers; s < page->servers + page->server_count; s++) {
        const struct chain_facts *theirs = &s->report.facts;
        bool is_shared = own->node_id != 0 && own->node_id == theirs->node_id && s->report_age_ms < LIMIT_REPORT_AGE_MS;
        if (strcmp(s->id, self_id) == 0)
            continue;
        if (is_shared)
            o.reason = READY_SHARED_NODE;
        /* A node that has just started hears of the leader before it hears the leader's report, and knows the chain. */
        bool is_unheard = own->node_id != 0 && s->report_age_ms == UINT64_MAX;
        if (strcmp(s->id, leader_id) == 0 && (is_shared || is_unheard))
            o.may_command = false;
        is_doubted |= chain_id_differs(&theirs->chain, &own->chain);
        is_backed |= chain_id_is_known(&theirs->chain) && !chain_id_differs(&theirs->chain, &own->chain);
    }
    /* Its own log will name the chain, as soon as the leader has said that it is committed. */
    bool is_about_to_know = *leader_id != '\0' && !page->head_valid && page->applied_index < page->last_index &&
                            chain_id_is_known(&own->chain);
    if (!chain_id_is_known(&page->chain) && (is_doubted || is_about_to_know) && !is_backed)
        o.may_command = false;
    return o;
}
