/* op-batcher as its conductor sees it: a process that polls rpcd, and loads the blocks of its own host's op-node. */
#include "tests/conductor_simulator/world.h"

#include "shared/base/clock.h"

#define POLL_MS 1000
#define START_MAX_MS 1500
#define CHANNEL_L1_BLOCKS 20
#define KILL_MAX_MS 20
#define BLOCK_LIMIT_BYTES 130000

struct sim_batcher *batcher_of(const struct host *h)
{
    return &h->world->batchers.on[h->index];
}

void batcher_choose_candidates(struct world *w, bool everywhere)
{
    static char name[] = "op-batcher";
    static char *argv[] = {name, NULL};
    w->batchers.is_modelled = true;
    for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++) {
        if (h->witness || !(everywhere || dice_chance(&w->dice, 75)))
            continue;
        h->options.batcher_argv = argv;
        /* The model posts at once, and its failure to land should show within minutes. */
        h->options.has_batcher_duration = true;
        h->options.batcher_duration = CHANNEL_L1_BLOCKS;
    }
}

void batcher_start(void *ctx, uint64_t channel_duration)
{
    struct host *h = ctx;
    struct world *w = h->world;
    struct sim_batcher *b = batcher_of(h);
    world_log(w, h, "starts op-batcher");
    if (b->up || h->options.batcher_argv == NULL || channel_duration == 0)
        world_fail(w, "%s starts op-batcher twice, without a command or without a duration", h->options.server_id);
    check_batcher_start(h);
    b->up = true;
    b->has_called = b->is_killed = false;
    b->loaded = 0;
    b->due_ms = w->now_ms + 1 + dice_below(&w->dice, START_MAX_MS);
    w->batchers.starts++;
    if (w->batchers.last_started != h)
        w->batchers.moves++;
    w->batchers.last_started = h;
    h->due_ms = 0;
}

void batcher_stop(void *ctx, const char *why)
{
    struct host *h = ctx;
    struct sim_batcher *b = batcher_of(h);
    world_log(h->world, h, "kills op-batcher: %s", why);
    if (!b->up)
        world_fail(h->world, "%s stops an op-batcher that does not run", h->options.server_id);
    check_batcher_stop(h, why);
    b->is_killed = true;
    b->due_ms = h->world->now_ms + 1 + dice_below(&h->world->dice, KILL_MAX_MS);
    h->due_ms = 0;
}

void batcher_exit(struct host *h, const char *how)
{
    world_log(h->world, h, "op-batcher ends: %s", how);
    batcher_of(h)->up = false;
    conductor_on_batcher_exit(h->conductor, clock_mono_ns(), how);
    h->sup_wake_ns = h->due_ms = 0;
}

/* Its end is told to a supervisor that stands still only when that goes on. */
uint64_t batcher_due_ms(const struct host *h)
{
    const struct sim_batcher *b = batcher_of(h);
    if (!b->up)
        return NEVER;
    return b->is_killed || !b->has_called ? later(b->due_ms, h->sup.frozen_until_ms) : b->due_ms;
}

static bool is_served(const struct host *h)
{
    const struct opnode *o = &h->opnode;
    return h->rpc.up && o->up && !o->foreign.is_on &&
           later(o->hang_until_ms, o->client_hang_until_ms) <= h->world->now_ms;
}

static void poll_conductor(struct host *h)
{
    struct world *w = h->world;
    struct sim_batcher *b = batcher_of(h);
    struct msg_batcher_calls calls = {.is_managed = 1};
    const uint32_t head = h->opnode.client_head;
    if (is_served(h) && !block_is_ancestor(w, head, b->loaded)) {
        b->loaded = head;
        calls.loaded_number = w->blocks[head].id.number;
        calls.throttle = (struct batcher_throttle){.is_set = 1, .block_bytes = BLOCK_LIMIT_BYTES};
    }
    if (!b->does_not_land && b->loaded != 0 && !block_is_ancestor(w, b->loaded, w->batchers.posted))
        w->batchers.posted = b->loaded;
    b->has_called = true;
    if (h->rpc.up)
        channel_send(h, RPC_TO_SUP, MSG_BATCHER_CALLS, 0, &calls, sizeof calls, -1);
}

void batcher_step(struct host *h)
{
    struct sim_batcher *b = batcher_of(h);
    if (batcher_due_ms(h) > h->world->now_ms)
        return;
    b->due_ms = h->world->now_ms + POLL_MS;
    if (b->is_killed)
        batcher_exit(h, "signal 9");
    else if (!b->has_called && (b->fails_start || !is_served(h)))
        batcher_exit(h, "exit code 1");
    else if (!b->hangs)
        poll_conductor(h);
}
