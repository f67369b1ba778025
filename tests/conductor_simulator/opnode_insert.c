/* Clients that hand a block to their execution client without a look at its parent: op-node with execution-layer sync
 * (OnUnsafeL2Payload in rollup/driver, insertUnsafePayload in rollup/engine), and kona-node (tasks/insert). */
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>

#define FETCH_MIN_MS 20
#define FETCH_MAX_MS 1000
#define CRASH_MS 1000

static uint64_t number_of(const struct opnode *o, uint32_t block)
{
    return o->host->world->blocks[block].id.number;
}

static bool client_knows(const struct opnode *o, uint32_t block)
{
    const struct world *w = o->host->world;
    return block_is_ancestor(w, block, o->client_head) || block_is_ancestor(w, block, o->client_kept) ||
           block_is_ancestor(w, block, o->client_side);
}

static void end_first_sync(struct opnode *o)
{
    o->sight = SIGHT_SHOWN;
    opnode_begin_reset(o, "its first sync has ended");
}

static void execute(struct opnode *o, uint32_t block)
{
    /* op-geth and op-reth leave "latest" alone when they are told to go back to an ancestor. */
    if (block_is_ancestor(o->host->world, block, o->client_head))
        opnode_set_head(o, block);
    else if (o->sight == SIGHT_SHOWN && o->host->world->blocks[block].parent == o->head && opnode_is_executed(o))
        opnode_import(o, block);
    else
        opnode_adopt(o, block);
    if (o->sight == SIGHT_FIRST_SYNC)
        end_first_sync(o);
}

static bool drops(struct opnode *o, uint32_t block)
{
    const struct world *w = o->host->world;
    if (o->sight == SIGHT_AWAITS_BLOCK)
        return false;
    if (w->like->takes == TAKES_HIGHER && number_of(o, block) <= number_of(o, o->head))
        return true;
    /* The execution client refuses a forkchoice whose safe block is on another branch. */
    return o->sight != SIGHT_FIRST_SYNC && !block_is_ancestor(w, o->safe, block) &&
           !block_is_ancestor(w, block, o->safe);
}

static void insert(struct opnode *o, uint32_t block)
{
    struct world *w = o->host->world;
    if (drops(o, block))
        return;
    if (o->sight == SIGHT_AWAITS_BLOCK && !o->seals_once && o->finalized != 0) {
        end_first_sync(o); /* op-geth with a finalized block needs none, and this block is lost */
        return;
    }
    if (w->like->takes == TAKES_ANY && number_of(o, block) < number_of(o, o->finalized)) {
        world_log(w, o->host, "op-node crashes: block %" PRIu64 " is below its finalized one", number_of(o, block));
        opnode_kill(o, CRASH_MS, 0);
        return;
    }
    if (o->sight == SIGHT_AWAITS_BLOCK)
        o->sight = SIGHT_FIRST_SYNC;
    opnode_note_work(o);
    if (w->blocks[block].parent != o->head && block != o->head)
        world_log(w, o->host, "op-node jumps from %" PRIu64 " (%u) to %" PRIu64 " (%u)", number_of(o, o->head), o->head,
                  number_of(o, block), block);
    o->inserted_ms = w->now_ms;
    if (client_knows(o, w->blocks[block].parent))
        execute(o, block);
    else
        opnode_set_head(o, block);
}

/* The execution client asks its own peers for the chain up to the head. */
static void fetch(struct opnode *o)
{
    struct world *w = o->host->world;
    bool is_due = o->sync_ms <= w->now_ms;
    if (opnode_is_executed(o) || o->gaps != GAPS_CLIENT_SYNCS) {
        o->sync_ms = NEVER;
        return;
    }
    if (is_due || o->sync_ms == NEVER)
        o->sync_ms = w->now_ms + FETCH_MIN_MS + dice_below(&w->dice, FETCH_MAX_MS - FETCH_MIN_MS);
    for (unsigned i = 0; is_due && i < w->host_count; i++) {
        if (!opnode_is_served(o, i, o->head))
            continue;
        world_log(w, o->host, "its client syncs to block %" PRIu64, number_of(o, o->head));
        execute(o, o->head);
        return;
    }
}

void opnode_step_inserting(struct opnode *o)
{
    if (o->adopt_ms <= o->host->world->now_ms) {
        unsigned count = o->pending_count;
        o->pending_count = 0;
        o->adopt_ms = NEVER;
        for (unsigned i = 0; i < count && o->up; i++) {
            if (o->heavy.importing != 0)
                opnode_receive(o, o->pending[i]);
            else
                insert(o, o->pending[i]);
        }
    }
    if (o->up)
        fetch(o);
}
