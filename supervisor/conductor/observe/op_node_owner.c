#include "supervisor/conductor/observe/op_node_owner.h"

struct ownership op_node_owner_find(const struct chain_facts *own, const struct page_consensus *page,
                                    const char *self_id, const char *leader_id)
{
    struct ownership o = {.reason = READY_OK, .may_command = true};
    /* Whether another member's op-node follows a different chain than this one, and whether another follows the same
     * chain. */
    bool is_doubted = false, is_backed = false;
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
        /* A node that has just started knows the leader's name before it has the leader's status report. Until that
         * report arrives, this op-node could be the leader's. */
        bool is_unheard = own->node_id != 0 && s->report_age_ms == UINT64_MAX;
        if (strcmp(s->id, leader_id) == 0 && (is_shared || is_unheard))
            o.may_command = false;
        is_doubted |= chain_id_differs(&theirs->chain, &own->chain);
        is_backed |= chain_id_is_known(&theirs->chain) && !chain_id_differs(&theirs->chain, &own->chain);
    }
    /* This node's log has unapplied entries, which will identify the chain as soon as the leader reports them as
     * committed. */
    bool is_about_to_know = *leader_id != '\0' && !page->head_valid && page->applied_index < page->last_index &&
                            chain_id_is_known(&own->chain);
    if (!chain_id_is_known(&page->chain) && (is_doubted || is_about_to_know) && !is_backed)
        o.may_command = false;
    return o;
}
