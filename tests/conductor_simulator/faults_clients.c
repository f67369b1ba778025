/* Faults that hit several execution clients at once, and conductors that reach the wrong op-node. */
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>

/* So long after another op-node has taken its place, a conductor must have asked who that is. */
#define NOTICE_MS 15000

/* As after a power cut, or when all are restored from one backup. */
void faults_lose_same_blocks(struct world *w, unsigned most)
{
    uint64_t head = w->blocks[w->chain_head].id.number, left = head - earlier(head, 1 + dice_below(&w->dice, most));
    unsigned percent = dice_chance(&w->dice, 50) ? 100 : 70;
    bool op_nodes_end = dice_chance(&w->dice, 60);
    if (w->acked_count == 0)
        return;
    /* Nobody has kept the blocks from before the cluster. */
    while (left < head && w->blocks[block_at(w, w->chain_head, left + 1)].acked_ms == 0)
        left++;
    world_log(w, NULL, "execution clients go back to block %" PRIu64, left);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        struct opnode *o = &h->opnode;
        uint64_t has = w->blocks[o->client_head].id.number;
        if (h->absent || h->witness || has <= left || !dice_chance(&w->dice, percent))
            continue;
        opnode_lose_blocks(o, (unsigned)(has - left), dice_chance(&w->dice, 40));
        if (op_nodes_end)
            opnode_kill(o, 50 + dice_below(&w->dice, 3000), 0);
    }
}

static bool is_mixed_up(const struct host *h)
{
    return h->opnode.foreign.is_on || h->asks != &h->opnode;
}

static void restart_supervisor(struct host *h)
{
    if (!h->sup.up)
        return;
    supervisor_kill(h);
    h->sup.up_at_ms = h->world->now_ms + dice_below(&h->world->dice, 1000);
}

/* One host at a time, and only in a cluster that has a chain. */
struct host *faults_mix_up_op_node(struct world *w)
{
    struct host *h = faults_any_host(w), *other = faults_any_host(w);
    for (unsigned i = 0; i < w->host_count; i++)
        if (is_mixed_up(&w->hosts[i]))
            return NULL;
    if (h->witness || !h->opnode.up || w->acked_count == 0)
        return NULL;
    if (!h->managed && other != h && !other->witness && dice_chance(&w->dice, 80)) {
        world_log(w, h, "asks the op-node of %s", other->options.server_id);
        restart_supervisor(h);
        opnode_kill(&h->opnode, 50, 0);
        h->asks = &other->opnode;
        return h;
    }
    world_log(w, h, "gets the op-node of another chain");
    opnode_kill(&h->opnode, 50 + dice_below(&w->dice, 2000), 0);
    h->opnode.foreign.is_on = true;
    h->opnode.foreign.is_active = !h->managed && dice_chance(&w->dice, 50);
    h->opnode.foreign.is_ahead = dice_chance(&w->dice, 70);
    h->opnode.foreign.known_ms = h->opnode.up_at_ms + NOTICE_MS;
    return h;
}

void faults_end_mix_up(struct world *w)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!is_mixed_up(h))
            continue;
        world_log(w, h, "gets its own op-node back");
        if (h->opnode.foreign.is_on)
            opnode_kill(&h->opnode, 50 + dice_below(&w->dice, 1000), 0);
        else
            restart_supervisor(h);
        h->opnode.foreign.is_on = false;
        h->asks = &h->opnode;
    }
}
