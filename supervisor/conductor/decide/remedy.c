#include "supervisor/conductor/decide/remedy.h"

/* The first block of a cluster waits for the heads of all members. Else a follower may as well be syncing on purpose.
 */
static bool is_head_awaited(const struct facts *f)
{
    return cluster_is_led_here(&f->cluster) ||
           (cluster_is_led_elsewhere(&f->cluster) && facts_head(f) == NULL && op_node_reach(&f->node) > 0);
}

static bool may_act(const struct facts *f)
{
    const struct op_node *n = &f->node;
    return n->sequencer != SEQUENCER_DOWN && (!n->is_managed || n->health.node_incarnation == n->incarnation) &&
           !facts_is_left_alone(f) && !f->orders.is_shutting_down;
}

/* The execution client crashes and loses its last block. op-node keeps sending the one after it, and ignores a replay
 * at or below its own head. After a restart or a reset, op-node has its client's head, and takes the replay. */
static struct remedy remedy_for_gap(const struct facts *f)
{
    static const char why[] = "the execution client lacks blocks that op-node does not send again";
    const struct op_node *n = &f->node;
    /* If the blocks are not retained, only a sync from peers can bring them. */
    if (n->health.client.block.number + f->cluster.view.replay_depth < f->cluster.view.head.number)
        return (struct remedy){0};
    if (n->is_managed)
        return (struct remedy){.why = why, .finds_own_head = f->opts->node_needs_block};
    if (n->health.client.kind == CLIENT_AUTO || op_node_has(n, HABIT_RESET_HARMS) || !facts_may_command(f))
        return (struct remedy){0};
    return (struct remedy){.why = why, .kind = REMEDY_RESET};
}

struct remedy remedy_for_trouble(const struct facts *f, const struct remedy_tried *tried)
{
    const struct client_report *client = &f->node.health.client;
    bool is_same = client->trouble == tried->trouble && block_id_equal(&client->block, &tried->block);
    if (is_same && client->trouble != TROUBLE_WEDGED && f->now_ns < tried->at_ns + LIMIT_BACKOFF_MAX_MS * MS_NS)
        return (struct remedy){0};
    if (!may_act(f) || (!f->node.is_managed && client->trouble != TROUBLE_GAP))
        return (struct remedy){0};
    switch (client->trouble) {
    case TROUBLE_WEDGED:
        return (struct remedy){.why = "op-node is stuck on a block and does not respond to admin_stopSequencer"};
    case TROUBLE_STUCK:
        return (struct remedy){.why = "op-node no longer accepts blocks"};
    case TROUBLE_UNAWARE:
        return (struct remedy){.why =
                                   "op-node needs a restart to see the large block that its execution client imported",
                               .finds_own_head = f->opts->node_needs_block};
    case TROUBLE_NO_HEAD:
        if (f->opts->node_needs_block && is_head_awaited(f))
            return (struct remedy){.why = "op-node needs a block to find its head, and there is none to replay",
                                   .finds_own_head = true};
        return (struct remedy){0};
    case TROUBLE_GAP:
        return remedy_for_gap(f);
    default:
        return (struct remedy){0};
    }
}

struct remedy remedy_for_hang(const struct facts *f, const struct hang_restarts *restarts)
{
    const struct op_node *n = &f->node;
    const uint64_t timeout_ms = f->opts->node_hang_timeout_ms;
    const uint64_t backoff_ms = limit_backoff_ms(restarts->count + 1, timeout_ms, LIMIT_HANG_BACKOFF_MAX_MS);
    if (timeout_ms == 0 || !n->is_managed || !n->has_answered || !may_act(f) || n->health.client.silent_ms < timeout_ms)
        return (struct remedy){0};
    /* It may build blocks although its RPC server is dead. After an override, it does so without commits. */
    if (f->orders.overridden ||
        (f->progress.own_commit_ns != 0 && (f->now_ns - f->progress.own_commit_ns) / MS_NS < timeout_ms))
        return (struct remedy){0};
    if (restarts->count > 0 && f->now_ns < restarts->last_ns + backoff_ms * MS_NS)
        return (struct remedy){0};
    return (struct remedy){.why = "op-node hangs: it has answered no call for --node.hang-timeout",
                           .kind = REMEDY_DUMP};
}

struct hang_restarts remedy_count_hang(struct hang_restarts before, uint64_t now_ns)
{
    const bool is_recent = now_ns < before.last_ns + LIMIT_MEMORY_MS * MS_NS;
    return (struct hang_restarts){.count = is_recent ? before.count + 1 : 1, .last_ns = now_ns};
}

/* After an override, an operator wants blocks although no commit can succeed. */
bool remedy_ends_refused(const struct facts *f)
{
    return f->node.is_managed && op_node_has(&f->node, HABIT_GOSSIPS_REFUSED) && !f->orders.overridden;
}
