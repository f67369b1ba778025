/* What op-node learns from others: blocks by gossip, from peers, or posted by an operator. */
#include "tests/conductor_simulator/opnode_internal.h"

unsigned opnode_count_peers(const struct opnode *o)
{
    const struct world *w = o->host->world;
    unsigned peers = 0;
    if (o->lonely_until_ms > w->now_ms)
        return 0;
    for (unsigned i = 0; i < w->host_count; i++) {
        const struct opnode *other = &w->hosts[i].opnode;
        const bool has_left = w->liveness.is_on && other->lonely_until_ms > w->now_ms;
        if (other != o && other->up && !has_left && world_is_connected(w, i, o->host->index))
            peers++;
    }
    return w->liveness.is_on ? peers + 1 : peers; /* the replica */
}

bool opnode_are_peers(const struct opnode *a, const struct opnode *b)
{
    return a != b && later(a->lonely_until_ms, b->lonely_until_ms) <= a->host->world->now_ms &&
           world_passes_blocks(a->host, b->host);
}

void opnode_hear(struct opnode *o, uint32_t block, uint64_t at_ms)
{
    if (!o->up || o->foreign.is_on || o->heard_count == OPNODE_HEARD_MAX)
        return;
    o->heard[o->heard_count].block = block;
    o->heard[o->heard_count++].at_ms = at_ms;
    o->due_ms = earlier(o->due_ms, at_ms);
    o->host->due_ms = earlier(o->host->due_ms, at_ms);
}

void opnode_take_heard(struct opnode *o)
{
    for (unsigned i = 0; i < o->heard_count;) {
        if (o->heard[i].at_ms > o->host->world->now_ms) {
            i++;
            continue;
        }
        uint32_t block = o->heard[i].block;
        o->heard[i] = o->heard[--o->heard_count];
        opnode_receive(o, block);
    }
}

static uint64_t number_of(const struct opnode *o, uint32_t block)
{
    return o->host->world->blocks[block].id.number;
}

/* The place for a block that waits for its parent. If there are too many, the one farthest ahead is dropped: it will be
 * useful last. */
static uint32_t *pending_place(struct opnode *o, uint32_t block)
{
    unsigned last = 0;
    if (o->pending_count < OPNODE_PENDING_MAX)
        return &o->pending[o->pending_count++];
    for (unsigned i = 1; i < o->pending_count; i++)
        if (number_of(o, o->pending[i]) > number_of(o, o->pending[last]))
            last = i;
    return number_of(o, o->pending[last]) > number_of(o, block) ? &o->pending[last] : NULL;
}

void opnode_receive(struct opnode *o, uint32_t block)
{
    if (!o->up)
        return;
    if (o->host->world->like->takes != TAKES_NEXT) { /* see opnode_insert.c */
        if (o->pending_count < OPNODE_PENDING_MAX)
            o->pending[o->pending_count++] = block;
        o->adopt_ms = earlier(o->adopt_ms, o->host->world->now_ms + 2);
        return;
    }
    if (number_of(o, block) <= number_of(o, o->head) && !opnode_is_resetting(o)) {
        opnode_note_forkchoice(o);
        return;
    }
    for (unsigned i = 0; i < o->pending_count; i++)
        if (o->pending[i] == block)
            return;
    if (o->adopt_ms == NEVER) /* also makes room */
        o->adopt_ms = o->host->world->now_ms + 2;
    uint32_t *place = pending_place(o, block);
    if (place != NULL)
        *place = block;
}

/* The next block is taken if it builds on the head, whatever its L1 origin is; else it is dropped. */
static void adopt_pending(struct opnode *o)
{
    const struct world *w = o->host->world;
    o->adopt_ms = NEVER;
    if (o->pending_count > 0)
        opnode_note_forkchoice(o);
    for (unsigned i = 0; i < o->pending_count;) {
        uint32_t block = o->pending[i];
        if (number_of(o, block) > number_of(o, o->head) + 1) {
            i++;
            continue;
        }
        o->pending[i] = o->pending[--o->pending_count];
        if (w->blocks[block].parent != o->head || number_of(o, block) <= number_of(o, o->head))
            continue;
        opnode_import(o, block);
        return;
    }
}

bool opnode_is_served(const struct opnode *o, unsigned other, uint32_t block)
{
    const struct world *w = o->host->world;
    const struct opnode *from = &w->hosts[other].opnode;
    return opnode_are_peers(o, from) && world_is_connected(w, other, o->host->index) && from->up &&
           !from->foreign.is_on && from->hang_until_ms <= w->now_ms && from->client_hang_until_ms <= w->now_ms &&
           block_is_ancestor(w, block, from->client_head);
}

/* Asks the peers for the blocks between its own head and the first one that waits. */
static void fill_gap(struct opnode *o)
{
    const struct world *w = o->host->world;
    uint32_t first = 0;
    o->sync_ms = o->gaps == GAPS_STAY ? NEVER : w->now_ms + 2 * w->block_time_ms;
    for (unsigned i = 0; i < o->pending_count; i++)
        if (first == 0 || number_of(o, o->pending[i]) < number_of(o, first))
            first = o->pending[i];
    if (o->gaps == GAPS_STAY || first == 0 || number_of(o, first) <= number_of(o, o->head) + 1)
        return;
    for (unsigned i = 0; i < w->host_count; i++) {
        if (!opnode_is_served(o, i, w->blocks[first].parent))
            continue;
        /* The client refuses a forkchoice whose safe block is on another branch, and op-node keeps its head
         * (insertUnsafePayload in rollup/engine, forkchoiceUpdated in op-geth). */
        if (o->gaps == GAPS_CLIENT_SYNCS && !block_is_ancestor(w, o->safe, first))
            return;
        if (o->gaps == GAPS_CLIENT_SYNCS) {
            world_log(o->host->world, o->host, "its client syncs to block %u", (unsigned)number_of(o, first));
            opnode_adopt(o, first);
            return;
        }
        for (uint32_t b = w->blocks[first].parent; number_of(o, b) > number_of(o, o->head); b = w->blocks[b].parent)
            opnode_receive(o, b);
        return;
    }
}

void opnode_step_following(struct opnode *o)
{
    uint64_t now = o->host->world->now_ms;
    if (o->adopt_ms <= now)
        adopt_pending(o);
    if (o->sync_ms <= now && o->heavy.importing == 0)
        fill_gap(o);
}
