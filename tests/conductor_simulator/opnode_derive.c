/* What op-node learns from L1, or from the node that it follows: its safe head, and that blocks are gone. */
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>

#define SLOW_RESET_MS 30000

static const struct l1_block *l1_block(const struct opnode *o, uint32_t block)
{
    return &o->host->world->l1.blocks[block];
}

/* ---- its view of L1 (rollup/status/l1_tracker.go) ---- */

static uint32_t ask_source(struct opnode *o, uint64_t number)
{
    uint32_t head = l1_source_head(o->host->world, &o->host->node_l1);
    return number <= l1_block(o, head)->number ? l1_at(o->host->world, head, number) : L1_NONE;
}

uint32_t opnode_l1_block(struct opnode *o, uint64_t number)
{
    bool is_cached = number >= o->l1_cached && number <= l1_block(o, o->l1_head)->number;
    return is_cached ? l1_at(o->host->world, o->l1_head, number) : ask_source(o, number);
}

void opnode_announce_l1(struct opnode *o)
{
    if (o->poll_period_ms != 0)
        return;
    o->poll_ms = earlier(o->poll_ms, o->host->world->now_ms + o->host->node_l1.delay_ms);
    opnode_wake(o);
}

/* Only a new head lets the derivation take a step. */
void opnode_poll_l1(struct opnode *o)
{
    struct world *w = o->host->world;
    uint32_t head = l1_source_head(w, &o->host->node_l1);
    const struct l1_block *b = l1_block(o, head);
    o->poll_ms = w->now_ms + (o->poll_period_ms != 0 ? o->poll_period_ms : w->l1.block_time_ms);
    uint64_t announced_ms = w->l1.moments[w->l1.moment_count - 1].at_ms + o->host->node_l1.delay_ms;
    if (o->poll_period_ms == 0 && announced_ms > w->now_ms) /* a newer head is on its way */
        o->poll_ms = announced_ms;
    if (head == o->l1_head)
        return;
    if (b->number <= o->l1_cached || !l1_has(w, o->l1_head, b->parent))
        o->l1_cached = b->number;
    if (b->parent != o->l1_head)
        world_log(w, o->host, "op-node's head of L1 jumps to %" PRIu64 " (%u)", b->number, head);
    o->l1_head = head;
    if (!o->follows_source)
        o->derive_ms = earlier(o->derive_ms, w->now_ms);
}

static void set_safe(struct opnode *o, uint32_t safe)
{
    const struct world *w = o->host->world;
    uint32_t finalized = l1_block(o, w->l1.finalized)->batched;
    o->safe = safe;
    if (block_is_ancestor(w, finalized, safe))
        o->finalized = finalized;
    else if (!block_is_ancestor(w, o->finalized, safe))
        o->finalized = block_at(w, o->finalized, w->blocks[safe].id.number);
}

/* ---- resets (rollup/sync/start.go) ---- */

bool opnode_is_resetting(const struct opnode *o)
{
    return o->reset_end_ms != NEVER;
}

/* Walks back to the first origin that its view of L1 has. One that is ahead of that view is no reason to leave. */
static uint32_t find_head_to_keep(struct opnode *o)
{
    const struct world *w = o->host->world;
    uint32_t keep = o->client_head;
    for (uint32_t block = keep; block != 0 && !w->like->keeps_lost_origins;) {
        uint32_t origin = w->blocks[block].origin, there = opnode_l1_block(o, l1_block(o, origin)->number);
        if (there == origin)
            break;
        while (block != 0 && w->blocks[block].origin == origin)
            block = w->blocks[block].parent;
        if (there != L1_NONE)
            keep = block;
    }
    return keep;
}

void opnode_begin_reset(struct opnode *o, const char *why)
{
    struct world *w = o->host->world;
    bool is_slow = w->slow_resets && dice_chance(&w->dice, 40);
    o->reset_asked = false;
    o->reset_ms = NEVER;
    o->reset_end_ms = w->now_ms + 3 +
                      dice_below(&w->dice, is_slow                     ? SLOW_RESET_MS
                                           : dice_chance(&w->dice, 30) ? 2000
                                                                       : 50);
    if (is_slow)
        o->slow_until_ms = o->reset_end_ms;
    o->reset_head = find_head_to_keep(o);
    opnode_schedule(o);
    world_log(w, o->host, "op-node resets until %" PRIu64 ": %s", o->reset_end_ms, why);
}

/* op-node's sequencer goes on a block time later. */
static void restart_from(struct opnode *o, uint32_t head)
{
    struct world *w = o->host->world;
    if (head != o->head)
        world_log(w, o->host, "op-node steps back from %" PRIu64 " to %" PRIu64, opnode_head(o)->id.number,
                  w->blocks[head].id.number);
    o->origin = L1_NONE;
    opnode_adopt(o, head);
    if (!opnode_has_actor(o))
        o->wake_ms = w->now_ms + w->block_time_ms;
}

static void finish_reset(struct opnode *o)
{
    struct world *w = o->host->world;
    /* Its client may have lost blocks meanwhile. */
    uint32_t keep = block_is_ancestor(w, o->reset_head, o->client_head) ? o->reset_head : o->client_head;
    o->reset_ms = o->reset_end_ms = NEVER;
    /* Batches are read again from before the first block that may be missing. */
    o->l1_current = l1_at(w, o->l1_head, l1_block(o, w->blocks[keep].origin)->number);
    while (!block_is_ancestor(w, l1_block(o, o->l1_current)->batched, keep))
        o->l1_current = l1_block(o, o->l1_current)->parent;
    set_safe(o, l1_block(o, o->l1_current)->batched);
    o->derive_ms = w->now_ms + 1 + (o->follows_source ? dice_below(&w->dice, 2 * w->block_time_ms) : 0);
    restart_from(o, keep);
    for (; o->post_count > 0; o->post_count--)
        health_answer(w, o->posts[o->post_count - 1], "\"result\":null");
}

void opnode_reset_at_start(struct opnode *o)
{
    o->reset_asked = false;
    o->l1_head = 0;
    opnode_poll_l1(o);
    o->reset_head = opnode_awaits_block(o) ? o->client_head : find_head_to_keep(o);
    finish_reset(o);
}

/* ---- the safe head ---- */

bool opnode_is_reading_l1(const struct opnode *o)
{
    return !o->follows_source && o->derive_ms != NEVER &&
           l1_block(o, o->l1_current)->number + 1 < l1_block(o, o->l1_head)->number;
}

/* The next L1 block is read. */
static void derive(struct opnode *o)
{
    struct world *w = o->host->world;
    if (o->reset_asked) {
        opnode_begin_reset(o, "it was asked to");
        return;
    }
    uint32_t next = opnode_l1_block(o, l1_block(o, o->l1_current)->number + 1);
    o->derive_ms = NEVER;
    if (next == L1_NONE)
        return;
    if (l1_block(o, next)->parent != o->l1_current) {
        opnode_begin_reset(o, "its derivation finds that L1 replaced blocks");
        return;
    }
    o->derive_ms = w->now_ms + 3 + dice_below(&w->dice, dice_chance(&w->dice, 10) ? 1500 : 50);
    o->l1_current = next;
    if (l1_block(o, next)->batched == o->safe)
        return;
    set_safe(o, l1_block(o, next)->batched);
    opnode_note_work(o);
    if (block_is_ancestor(w, o->safe, o->head) && block_is_ancestor(w, o->safe, o->client_head)) {
        opnode_note_forkchoice(o);
        return;
    }
    /* A real kona-node may crash here, again after each start. No conductor can help it then. */
    world_log(w, o->host, "op-node takes block %" PRIu64 " from L1, its head was %" PRIu64,
              w->blocks[o->safe].id.number, opnode_head(o)->id.number);
    opnode_adopt(o, o->safe);
}

/* followUpstream in rollup/driver/driver.go. The node that it follows is healthy, and a little late. It is believed
 * only if op-node's own source has the same L1 block. The safe head never goes back on one branch. */
static void follow(struct opnode *o)
{
    struct world *w = o->host->world;
    const struct l1_source upstream = {.delay_ms = w->l1.block_time_ms / 2};
    uint32_t current = l1_source_head(w, &upstream), safe = l1_block(o, current)->batched;
    o->derive_ms = w->now_ms + 2 * w->block_time_ms;
    if (ask_source(o, l1_block(o, current)->number) != current)
        return;
    o->l1_current = current;
    if (block_is_ancestor(w, safe, o->head)) {
        if (w->blocks[safe].id.number <= w->blocks[o->safe].id.number)
            return;
        set_safe(o, safe);
        opnode_note_forkchoice(o);
        return;
    }
    world_log(w, o->host, "op-node takes block %" PRIu64 " from the node that it follows, its head was %" PRIu64,
              w->blocks[safe].id.number, opnode_head(o)->id.number);
    set_safe(o, safe);
    if (w->blocks[safe].id.number > opnode_head(o)->id.number)
        opnode_adopt(o, safe);
    else
        restart_from(o, safe);
}

void opnode_step_derivation(struct opnode *o)
{
    uint64_t now = o->host->world->now_ms;
    if (o->reset_end_ms <= now)
        finish_reset(o);
    else if (opnode_is_resetting(o))
        return;
    else if (o->reset_ms <= now)
        opnode_begin_reset(o, "its client has lost blocks");
    else if (o->derive_ms <= now && (opnode_is_executed(o) || o->reset_ms == NEVER) && o->deaf_until_ms <= now)
        (o->follows_source ? follow : derive)(o);
}
