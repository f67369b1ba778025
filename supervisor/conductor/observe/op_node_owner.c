#include "supervisor/conductor/observe/op_node_owner.h"

#include "shared/base/time_limits.h"

/* Returns whether op-node must get no commands because it may follow the wrong chain. That is possible only while this
 * node lacks the cluster's chain ID, and no other member reports the same chain ID as this node's op-node. */
static bool is_chain_in_doubt(const struct chain_facts *own, const struct page_consensus *page, const char *self_id,
                              const char *leader_id)
{
    bool is_contradicted = false;

    if (chain_id_is_known(&page->chain))
        return false;
    for (const struct page_server *s = page->servers; s < page->servers + page->server_count; s++) {
        const struct chain_id *theirs = &s->report.facts.chain;
        if (strcmp(s->id, self_id) == 0 || page_server_only_follows(s))
            continue;
        if (chain_id_differs(theirs, &own->chain))
            is_contradicted = true;
        else if (chain_id_is_known(theirs))
            return false;
    }

    /* This node's Raft log has unapplied entries, which will reveal the cluster's chain ID as soon as the leader
     * reports them as committed. Commands to op-node wait until then. */
    const bool is_about_to_know = *leader_id != '\0' && !page->head_valid && page->applied_index < page->last_index &&
                                  chain_id_is_known(&own->chain);
    return is_contradicted || is_about_to_know;
}

struct ownership op_node_owner_find(const struct chain_facts *own, const struct page_consensus *page,
                                    const char *self_id, const char *leader_id)
{
    struct ownership o = {.reason = READY_OK, .may_command = true};

    if (chain_id_differs(&page->chain, &own->chain))
        return (struct ownership){.reason = READY_OTHER_CHAIN};
    if (strcmp(leader_id, self_id) == 0)
        return o;

    for (const struct page_server *s = page->servers; s < page->servers + page->server_count; s++) {
        if (own->node_id == 0 || strcmp(s->id, self_id) == 0 || page_server_only_follows(s))
            continue;
        const bool is_shared = own->node_id == s->report.facts.node_id && s->report_age_ms < LIMIT_REPORT_AGE_MS;
        if (is_shared)
            o.reason = READY_SHARED_NODE;
        /* Just after starting, this node learns who leads before it receives the leader's status report. Until that
         * report arrives, this node cannot rule out that it shares its op-node with the leader, so it sends op-node no
         * commands. */
        const bool has_no_report = s->report_age_ms == UINT64_MAX;
        if (strcmp(s->id, leader_id) == 0 && (is_shared || has_no_report))
            o.may_command = false;
    }
    if (is_chain_in_doubt(own, page, self_id, leader_id))
        o.may_command = false;
    return o;
}
