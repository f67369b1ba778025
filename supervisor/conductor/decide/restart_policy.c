#include "supervisor/conductor/decide/restart_policy.h"

/* With --syncmode=execution-layer, op-node has no head until it receives a block. Returns whether the cluster is
 * waiting for this op-node to get a head: this node leads, or the cluster has no block yet and needs the heads of all
 * members first. In any other case, a follower without a head may be syncing on purpose. */
static bool is_head_awaited(const struct facts *f)
{
    if (cluster_is_led_here(&f->cluster))
        return true;
    return cluster_is_led_elsewhere(&f->cluster) && facts_consensus_head(f) == NULL &&
           op_node_usable_head(&f->node) > 0;
}

static bool may_act(const struct facts *f)
{
    const struct op_node *n = &f->node;
    const bool is_report_of_old_process = n->is_managed && n->health.node_incarnation != n->incarnation;

    if (n->sequencer == SEQUENCER_DOWN || is_report_of_old_process)
        return false;
    return !facts_is_manual(f) && !f->controls.is_shutting_down;
}

/* Decides whether to restart or reset op-node after its execution client crashed and lost its last block. op-node keeps
 * sending the following block to the execution client, and ignores replayed blocks at or below its own head. After a
 * restart or a reset, op-node takes its head from the execution client, and so accepts a replay of the lost block. */
static struct restart_decision decide_for_gap(const struct facts *f)
{
    static const char why[] = "the execution client lacks blocks that op-node does not send again";
    const struct op_node *n = &f->node;
    /* If the missing blocks are not retained, a restart does not help: only a sync from peers can supply them. */
    if (n->health.client.block.number + f->cluster.view.replay_depth < f->cluster.view.head.number)
        return (struct restart_decision){0};
    if (n->is_managed)
        return (struct restart_decision){.why = why, .disables_el_sync = f->opts->node_uses_el_sync};
    if (n->health.client.kind == CLIENT_AUTO || op_node_has_quirk(n, QUIRK_RESET_HARMS) || !facts_may_command(f))
        return (struct restart_decision){0};
    return (struct restart_decision){.why = why, .kind = RESTART_DERIVATION_ONLY};
}

struct restart_decision restart_policy_for_fault(const struct facts *f, const struct last_restart *last)
{
    const struct client_report *client = &f->node.health.client;
    bool is_same = client->fault == last->fault && block_id_equal(&client->block, &last->block);
    if (is_same && client->fault != CLIENT_FAULT_WEDGED && f->now_ns < last->at_ns + LIMIT_BACKOFF_MAX_MS * MS_NS)
        return (struct restart_decision){0};
    if (!may_act(f) || (!f->node.is_managed && client->fault != CLIENT_FAULT_GAP))
        return (struct restart_decision){0};
    switch (client->fault) {
    case CLIENT_FAULT_WEDGED:
        return (struct restart_decision){.why =
                                             "op-node is stuck on a block and does not respond to admin_stopSequencer"};
    case CLIENT_FAULT_STUCK:
        /* A slow import looks the same at first. Interrupting it is costly if the client then needs its first reset. */
        if (op_node_has_quirk(&f->node, QUIRK_RESTARTS_RESET) &&
            f->now_ns < f->node.fault_ns + LIMIT_LASTING_FAULT_MS * MS_NS)
            return (struct restart_decision){0};
        return (struct restart_decision){.why = "op-node no longer accepts blocks"};
    case CLIENT_FAULT_BLOCK_UNSEEN:
        return (struct restart_decision){
            .why = "op-node needs a restart to see the large block that its execution client imported",
            .disables_el_sync = f->opts->node_uses_el_sync};
    case CLIENT_FAULT_NO_HEAD:
        if (f->opts->node_uses_el_sync && is_head_awaited(f))
            return (struct restart_decision){
                .why = "op-node needs a block to find its head, and there is none to replay", .disables_el_sync = true};
        return (struct restart_decision){0};
    case CLIENT_FAULT_GAP:
        return decide_for_gap(f);
    default:
        return (struct restart_decision){0};
    }
}

struct restart_decision restart_policy_for_hang(const struct facts *f, const struct hang_restarts *restarts)
{
    const struct op_node *n = &f->node;
    const uint64_t timeout_ms = f->opts->node_hang_timeout_ms;
    const uint64_t backoff_ms = limit_backoff_ms(restarts->count + 1, timeout_ms, LIMIT_HANG_BACKOFF_MAX_MS);
    if (timeout_ms == 0 || !n->is_managed || !may_act(f))
        return (struct restart_decision){0};
    /* An op-node that has never answered is still starting, which can take any amount of time. */
    if (!n->has_answered || n->health.client.silent_ms < timeout_ms)
        return (struct restart_decision){0};
    /* An op-node whose RPC server is dead must not be killed while it still builds blocks. Recent commits show that it
     * does. Under an override, op-node may be building without committing, so it is never killed. */
    const bool has_recent_commit =
        f->progress.own_commit_ns != 0 && (f->now_ns - f->progress.own_commit_ns) / MS_NS < timeout_ms;
    if (f->controls.overridden || has_recent_commit)
        return (struct restart_decision){0};
    if (restarts->count > 0 && f->now_ns < restarts->last_ns + backoff_ms * MS_NS)
        return (struct restart_decision){0};
    return (struct restart_decision){.why = "op-node hangs: it has answered no call for --node.hang-timeout",
                                     .kind = RESTART_BY_DUMP_AND_KILL};
}

/* In follow mode, op-node ignores a reset, and its sequencer notices a reorg only if it has not fetched its next L1
 * origin from the abandoned fork. Otherwise it stays on the discarded blocks until a batch is safe, and no batch comes
 * if it is the only sequencer that works. A restart is in vain while its L1 endpoint is on that fork, so each round
 * repeats it. */
struct restart_decision restart_policy_for_discarded(const struct facts *f)
{
    if (f->position.kind != POSITION_ON_DISCARDED || !hash_is_known(f->node.health.unsafe_head.hash))
        return (struct restart_decision){0};
    if (!f->node.is_managed || !may_act(f) || f->controls.overridden ||
        op_node_has_quirk(&f->node, QUIRK_KEEPS_ORPHANED))
        return (struct restart_decision){0};
    return (struct restart_decision){.why = "op-node has stayed on discarded blocks, and the chain is stalled"};
}

struct hang_restarts restart_policy_count_hang(struct hang_restarts before, uint64_t now_ns)
{
    const bool is_recent = now_ns < before.last_ns + LIMIT_HISTORY_MS * MS_NS;
    return (struct hang_restarts){.count = is_recent ? before.count + 1 : 1, .last_ns = now_ns};
}

/* Some consensus clients gossip a block even if its commit fails. Returns whether the managed client is one of them,
 * and must therefore be killed when a commit fails. Under an override it is not killed, because the operator wants its
 * blocks although no commit can succeed. */
bool restart_policy_kills_on_failed_commit(const struct facts *f)
{
    return f->node.is_managed && op_node_has_quirk(&f->node, QUIRK_GOSSIPS_REFUSED) && !f->controls.overridden;
}
