/* Rule 4 of the split-brain fence (see fence.h): a member that knows of a sequencer or a cluster outside this cluster
 * keeps every member from starting the cluster's first block. */
#include "supervisor/conductor/fence/fence.h"

/* Returns whether op-node can build blocks without asking a conductor. An op-node that is down counts, because its
 * service manager may restart it with its sequencer running. So does one that has no head yet, because op-node answers
 * calls before it starts its sequencer. A managed op-node always has a conductor, and starts stopped.
 *
 * A stop alone does not hand the chain over. An operator also stops the sequencer to upgrade it, and it then returns
 * with its old flags. So the veto ends only for a stop that goes with an order to migrate. */
static bool may_sequence_alone(const struct facts *f)
{
    const struct op_node *n = &f->node;
    if (n->is_managed || f->opts->raft_witness || f->opts->raft_replica)
        return false;
    const bool is_stopped = n->sequencer == SEQUENCER_IDLE && hash_is_known(n->health.unsafe_head.hash);
    return (n->lacks_conductor || !n->has_answered) && !(is_stopped && f->controls.migration_due_ns != 0);
}

bool fence_has_migration_lapsed(const struct facts *f)
{
    const struct msg_health *h = &f->node.health;
    return h->sequencer_active == NODE_YES && h->checked_mono_ns > f->controls.migration_due_ns;
}

enum start_veto fence_own_veto(const struct facts *f)
{
    if (facts_is_shadowing(f))
        return VETO_NONE;
    if (f->cluster.last.is_contested != 0)
        return VETO_OTHER_CLUSTER;
    return f->cluster.last.has_blocks == 0 && may_sequence_alone(f) ? VETO_SINGLE_SEQUENCER : VETO_NONE;
}

bool fence_is_contested(const struct facts *f)
{
    for (const struct page_server *s = f->cluster.view.servers;
         s < f->cluster.view.servers + f->cluster.view.server_count; s++)
        /* cluster_next_other() would skip a forced replica once it has been demoted. */
        if (s->report_age_ms < LIMIT_EVIDENCE_MS && s->report.split_brain.veto == VETO_OTHER_CLUSTER)
            return true;
    return fence_own_veto(f) == VETO_OTHER_CLUSTER;
}

/* The age of the report does not matter. If the machine of a single sequencer reboots, its op-node is back sooner or
 * later, and builds on the same block as a member that has started meanwhile. */
bool fence_awaits_single_sequencer(const struct facts *f)
{
    if (facts_consensus_head(f) != NULL)
        return false;
    for (const struct page_server *s = NULL; (s = cluster_next_other(&f->cluster, s)) != NULL;)
        if (s->report.split_brain.veto == VETO_SINGLE_SEQUENCER &&
            !chain_id_differs(&f->cluster.view.chain, &s->report.facts.chain))
            return true;
    return false;
}
