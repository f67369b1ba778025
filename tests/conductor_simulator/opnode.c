/* The model of op-node: how it starts and ends, and what it does when. */
#include "tests/conductor_simulator/opnode_internal.h"

#define RESTART_MS 50

static uint64_t now_ms(const struct opnode *o)
{
    return o->host->world->now_ms;
}

const struct sim_block *opnode_head(const struct opnode *o)
{
    return &o->host->world->blocks[o->head];
}

bool opnode_is_able(const struct opnode *o)
{
    uint64_t now = now_ms(o);
    return o->up && o->blank_until_ms <= now && o->hang_until_ms <= now && o->refuse_until_ms <= now &&
           o->syncing_until_ms <= now && o->deaf_until_ms <= now && o->client_hang_until_ms <= now;
}

void opnode_wake(struct opnode *o)
{
    o->due_ms = o->host->due_ms = 0;
}

bool opnode_is_executed(const struct opnode *o)
{
    return block_is_ancestor(o->host->world, o->head, o->client_head);
}

bool opnode_awaits_block(const struct opnode *o)
{
    return o->sight == SIGHT_AWAITS_BLOCK || o->sight == SIGHT_FIRST_SYNC;
}

void opnode_note_work(struct opnode *o)
{
    if (o->sight == SIGHT_HIDDEN)
        o->sight = SIGHT_SHOWN;
}

void opnode_set_head(struct opnode *o, uint32_t block)
{
    const struct world *w = o->host->world;
    if (w->blocks[block].parent != o->head)
        check_leaving(o);
    o->head = block;
    o->adopt_ms = o->pending_count > 0 ? w->now_ms + 2 : NEVER; /* a block that waits may fit now */
    opnode_schedule(o);
    opnode_note_forkchoice(o);
}

void opnode_adopt(struct opnode *o, uint32_t block)
{
    const struct world *w = o->host->world;
    if (!opnode_is_executed(o))
        o->lacked_ms = w->now_ms;
    o->client_head = block;
    if (!block_is_ancestor(w, block, o->client_kept)) {
        if (!block_is_ancestor(w, o->client_kept, block))
            o->client_side = o->client_kept;
        o->client_kept = block;
    }
    opnode_set_head(o, block);
}

bool opnode_is_next_heavy(const struct opnode *o)
{
    const struct slowdown *s = &o->heavy.slowdown;
    uint64_t number = opnode_head(o)->id.number + 1;
    if (o->heavy.until_ms <= now_ms(o) || number < s->first)
        return false;
    return s->period == 0 ? number == s->first : (number - s->first) % s->period == 0;
}

void opnode_import(struct opnode *o, uint32_t block)
{
    if (!opnode_is_next_heavy(o) || o->heavy.slowdown.import_ms == 0) {
        opnode_adopt(o, block);
        return;
    }
    o->heavy.importing = block;
    o->heavy.busy_until_ms = now_ms(o) + o->heavy.slowdown.import_ms;
    opnode_schedule(o);
}

static void finish_import(struct opnode *o)
{
    uint32_t block = o->heavy.importing;
    o->heavy.importing = 0;
    if (o->host->world->blocks[block].parent == o->head && opnode_is_executed(o))
        opnode_adopt(o, block);
}

/* ---- life ---- */

void opnode_init(struct opnode *o)
{
    struct world *w = o->host->world;
    /* A period above L1's block time skips heads. */
    if (dice_chance(&w->dice, 50))
        o->poll_period_ms = w->l1.block_time_ms / 2 + dice_below(&w->dice, w->l1.block_time_ms);
    o->seals_once = dice_chance(&w->dice, 40);
    o->client_head = w->block_count - 1;
    while (o->client_head > 0 && dice_chance(&w->dice, 20))
        o->client_head = w->blocks[o->client_head].parent;
    o->client_kept = o->client_head;
    o->adopt_ms = NEVER;
}

void opnode_start(struct opnode *o)
{
    struct world *w = o->host->world;
    o->up = true;
    o->up_at_ms = NEVER;
    o->incarnation++;
    o->refused_starts = 0;
    o->blank_until_ms = now_ms(o) + dice_below(&w->dice, 500);
    o->hang_until_ms = o->loop.waits_until_ms = 0;
    o->committed = o->heavy.importing = 0;
    o->pending_count = o->heard_count = o->told_count = 0;
    o->status_free_ms = 0;
    o->sight = w->like->first_head == FIRST_HEAD_AFTER_WORK                             ? SIGHT_HIDDEN
               : w->like->first_head == FIRST_HEAD_FROM_PAYLOAD && !o->disables_el_sync ? SIGHT_AWAITS_BLOCK
                                                                                        : SIGHT_SHOWN;
    o->disables_el_sync = false;
    opnode_reset_at_start(o);
    world_log(w, o->host, "op-node starts on block %u", (unsigned)opnode_head(o)->id.number);
    supervisor_tell_node(o->host, true);
}

void opnode_kill(struct opnode *o, uint64_t down_ms, unsigned behind)
{
    struct world *w = o->host->world;
    if (!o->up)
        return;
    if (behind > 0)
        o->client_side = 0;
    for (; behind > 0; behind--)
        o->client_head = o->client_kept = w->blocks[o->client_head].parent;
    world_log(w, o->host, "op-node ends, its client has block %u", (unsigned)w->blocks[o->client_head].id.number);
    truth_note_flaw(o->host, FLAW_GONE);
    o->up = o->active = false;
    o->up_at_ms = now_ms(o) + down_ms;
    o->kill_ms = 0;
    o->state = OPNODE_IDLE;
    o->slow_until_ms = earlier(o->slow_until_ms, now_ms(o));
    rpc_drop_callers(o->host);
    health_drop_connections(o);
    for (; o->stop_count > 0; o->stop_count--)
        health_answer(w, o->stops[o->stop_count - 1].id, NULL);
    for (; o->post_count > 0; o->post_count--)
        health_answer(w, o->posts[o->post_count - 1], NULL);
    for (; o->call_count > 0; o->call_count--)
        health_answer(w, o->calls[o->call_count - 1].id, NULL);
    if (o->start.id != 0)
        health_answer(w, o->start.id, NULL);
    o->start.id = 0;
    opnode_wake(o);
    supervisor_tell_node(o->host, false);
}

void opnode_lose_blocks(struct opnode *o, unsigned count, bool still_finds)
{
    struct world *w = o->host->world;
    for (; count > 0; count--)
        o->client_head = w->blocks[o->client_head].parent;
    if (!still_finds)
        o->client_kept = o->client_head;
    o->client_side = 0;
    if (w->like->takes != TAKES_ANY) /* such a client takes that for a sync, and waits */
        o->reset_ms = now_ms(o) + 200 + dice_below(&w->dice, 5000);
    opnode_wake(o);
    world_log(w, o->host, "its client has only %u blocks left%s", (unsigned)w->blocks[o->client_head].id.number,
              still_finds ? ", and finds the others by hash" : "");
}

/* ---- a step ---- */

static void work(struct opnode *o)
{
    uint64_t now = now_ms(o);
    opnode_take_heard(o);
    if (o->hang_until_ms > now || o->blank_until_ms > now)
        return;
    if (o->poll_ms <= now)
        opnode_poll_l1(o);
    bool client_works = o->client_hang_until_ms <= now;
    if (client_works && o->heavy.importing != 0 && o->heavy.busy_until_ms <= now)
        finish_import(o);
    bool is_free = client_works && o->heavy.importing == 0 && o->loop.waits_until_ms <= now &&
                   (!opnode_is_committing(o) || opnode_has_actor(o));
    if (is_free && !opnode_awaits_block(o))
        opnode_step_derivation(o);
    if (is_free && !opnode_is_resetting(o) && o->deaf_until_ms <= now) {
        if (o->host->world->like->takes != TAKES_NEXT)
            opnode_step_inserting(o);
        else if (opnode_is_executed(o))
            opnode_step_following(o);
    }
    bool is_ready = client_works && o->heavy.importing == 0 && opnode_is_executed(o) && !opnode_is_resetting(o);
    if (o->start.id != 0 && o->start.at_ms <= now)
        opnode_start_as_leader(o);
    if (o->state != OPNODE_IDLE && o->wake_ms <= now && (is_ready || opnode_is_committing(o)))
        opnode_step_sequencer(o);
}

/* What is overdue waits for something else. That has a time of its own here, or wakes the node. */
static uint64_t find_due_ms(const struct opnode *o)
{
    const uint64_t times[] = {
        o->hang_until_ms, o->blank_until_ms, o->client_hang_until_ms, o->deaf_until_ms,      o->poll_ms,
        o->derive_ms,     o->reset_ms,       o->reset_end_ms,         o->adopt_ms,           o->sync_ms,
        o->start.at_ms,   o->wake_ms,        o->heavy.busy_until_ms,  o->loop.waits_until_ms};
    uint64_t due_ms = NEVER;
    for (size_t i = 0; i < sizeof times / sizeof *times; i++)
        if (times[i] > now_ms(o))
            due_ms = earlier(due_ms, times[i]);
    for (unsigned i = 0; i < o->heard_count; i++)
        due_ms = earlier(due_ms, o->heard[i].at_ms);
    return due_ms;
}

void opnode_step(struct opnode *o)
{
    if (o->kill_ms > now_ms(o)) {
        o->due_ms = o->kill_ms;
        return;
    }
    if (o->kill_ms != 0)
        opnode_kill(o, RESTART_MS, 0);
    if (!o->up && o->up_at_ms <= now_ms(o))
        opnode_start(o);
    if (!o->up || o->foreign.is_on) {
        o->due_ms = o->up_at_ms;
        return;
    }
    enum opnode_state before = o->state;
    work(o);
    o->due_ms = !o->up ? o->up_at_ms : o->state != before ? now_ms(o) + 1 : find_due_ms(o);
}
