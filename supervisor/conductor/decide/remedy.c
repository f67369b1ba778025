#include "supervisor/conductor/decide/remedy.h"

/* The first block of a cluster waits for the heads of all members. Else a follower may as well be syncing on purpose.
 */
static bool is_head_awaited(const struct facts *f)
{
    return cluster_is_led_here(&f->cluster) ||
           (cluster_is_led_elsewhere(&f->cluster) && facts_head(f) == NULL && op_node_reach(&f->node) > 0);
}

struct remedy remedy_for_trouble(const struct facts *f, const struct remedy_tried *tried)
{
    const struct op_node *n = &f->node;
    const struct client_report *client = &n->health.client;
    bool is_same = client->trouble == tried->trouble && block_id_equal(&client->block, &tried->block);
    if (is_same && client->trouble != TROUBLE_WEDGED && f->now_ns < tried->at_ns + LIMIT_BACKOFF_MAX_MS * MS_NS)
        return (struct remedy){0};
    if (!n->is_managed || n->sequencer == SEQUENCER_DOWN || n->health.node_incarnation != n->incarnation ||
        facts_is_left_alone(f) || f->orders.is_shutting_down)
        return (struct remedy){0};
    switch (client->trouble) {
    case TROUBLE_WEDGED:
        return (struct remedy){.why = "op-node is stuck on a block and does not respond to admin_stopSequencer"};
    case TROUBLE_STUCK:
        return (struct remedy){.why = "op-node no longer accepts blocks"};
    case TROUBLE_UNAWARE:
        return (struct remedy){"op-node needs a restart to see the large block that its execution client imported",
                               f->opts->node_needs_block};
    case TROUBLE_NO_HEAD:
        if (f->opts->node_needs_block && is_head_awaited(f))
            return (struct remedy){"op-node needs a block to find its head, and there is none to replay", true};
        return (struct remedy){0};
    case TROUBLE_GAP:
        /* The execution client crashes and loses its last block. op-node keeps sending the one after it, and ignores a
         * replay at or below its own head. If the blocks are not retained, only a sync from peers can bring them. */
        if (client->block.number + f->cluster.view.replay_depth >= f->cluster.view.head.number)
            return (struct remedy){"the execution client lacks blocks that op-node does not send again",
                                   f->opts->node_needs_block};
        return (struct remedy){0};
    default:
        return (struct remedy){0};
    }
}

/* After an override, an operator wants blocks although no commit can succeed. */
bool remedy_ends_refused(const struct facts *f)
{
    return f->node.is_managed && op_node_has(&f->node, HABIT_GOSSIPS_REFUSED) && !f->orders.overridden;
}
