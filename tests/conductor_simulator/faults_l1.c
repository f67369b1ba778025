/* Faults of L1, and of the sources through which the hosts see it. */
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>

#define FORK_DEPTH_MAX 6

/* One of the newest acknowledged blocks whose batch is not on L1 yet; 0: none. */
static uint32_t find_replaceable(struct world *w)
{
    uint32_t block = w->last_acked, safe = w->l1.blocks[w->l1.head].batched;
    for (uint64_t i = dice_below(&w->dice, 200);
         i > 0 && w->blocks[block].parent != safe && w->blocks[block].id.number > w->first_number; i--)
        block = w->blocks[block].parent;
    bool is_unsafe = w->has_chain && w->blocks[block].id.number >= w->first_number && block != safe &&
                     block_is_ancestor(w, safe, block);
    return is_unsafe && block_is_good(w, block) ? block : 0;
}

/* Each host sees the other branch when its own source does. */
void faults_change_l1(struct world *w)
{
    /* kona-node crashes on such a block, again after each start. No conductor can mend that. */
    bool may_replace = w->l1.replaced == 0 && w->like->takes != TAKES_ANY;
    uint32_t invalid = may_replace && dice_chance(&w->dice, 5) ? find_replaceable(w) : 0;
    if (invalid != 0) {
        l1_replace_block(w, invalid);
        return;
    }
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!dice_chance(&w->dice, 50))
            continue;
        uint64_t until_ms =
            dice_chance(&w->dice, 10) ? NEVER : w->now_ms + dice_below(&w->dice, 3 * w->l1.block_time_ms);
        l1_source_lag(w, &h->node_l1, NEVER, until_ms);
        world_log(w, h, "op-node's source of L1 hangs until %" PRIu64, until_ms);
    }
    if (!dice_chance(&w->dice, 25) || !l1_return(w))
        l1_reorg(w, 1 + dice_below(&w->dice, L1_REORG_MAX), dice_chance(&w->dice, 30));
}

void faults_break_source(struct world *w)
{
    struct host *h = faults_any_host(w);
    bool is_endpoint = h->endpoint.source != NULL && dice_chance(&w->dice, 50);
    struct l1_source *s = is_endpoint ? h->endpoint.source : &h->node_l1;
    uint64_t until_ms = w->now_ms + 500 + dice_below(&w->dice, 30000);
    const char *what = "is behind a load balancer";
    switch (dice_below(&w->dice, is_endpoint ? 4 : 3)) {
    case 0:
        s->balanced_until_ms = until_ms;
        break;
    case 1:
        what = "lags";
        l1_source_lag(w, s, dice_below(&w->dice, 6 * w->l1.block_time_ms), until_ms);
        break;
    case 2:
        what = "hangs";
        l1_source_lag(w, s, NEVER, until_ms);
        break;
    default:
        what = "is silent";
        h->endpoint.silent_until_ms = until_ms;
        break;
    }
    world_log(w, h, "%s %s until %" PRIu64, is_endpoint ? "--l1.rpc" : "op-node's source of L1", what, until_ms);
}

static unsigned count_forkers(const struct world *w)
{
    unsigned count = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        count += h->may_fork;
    return count;
}

/* What a fork has done to an op-node outlasts it. So it is the same minority for the whole run. */
static bool fork_at_depth(struct world *w, struct host *first, uint64_t least_depth, uint64_t for_ms)
{
    unsigned voters = world_count_voters(w), minority = voters > 0 ? (voters - 1) / 2 : 0;
    if (w->l1.fork_until_ms > w->now_ms || operator_is_busy(w) || minority == 0 || count_forkers(w) > minority)
        return false;
    for (struct host *h = first; count_forkers(w) < minority; h = faults_any_host(w))
        h->may_fork = true;
    l1_fork(w, least_depth + dice_below(&w->dice, FORK_DEPTH_MAX - least_depth + 1), w->now_ms + for_ms);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!h->may_fork)
            continue;
        h->node_l1.fork_until_ms = w->l1.fork_until_ms;
        if (dice_chance(&w->dice, 50))
            h->endpoint.own.fork_until_ms = w->l1.fork_until_ms;
        opnode_announce_l1(&h->opnode);
        world_log(w, h, "sees the fork");
    }
    return true;
}

bool faults_fork_l1(struct world *w, struct host *first, uint64_t for_ms)
{
    return fork_at_depth(w, first, 0, for_ms);
}

void faults_strand_endpoints(struct world *w, struct host *first, uint64_t for_ms)
{
    /* They fall behind first. An endpoint that jumped back between two requests would still look current. */
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        l1_source_lag(w, &h->endpoint.own, NEVER, NEVER);
    run_ms(w, (FORK_DEPTH_MAX - 1) * w->l1.block_time_ms);
    const uint64_t first_number = w->l1.blocks[w->l1.head].number - FORK_DEPTH_MAX + 1;
    if (!fork_at_depth(w, first, FORK_DEPTH_MAX, for_ms))
        return;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        h->endpoint.own.fork_until_ms = w->l1.fork_until_ms;
        h->endpoint.own.fork_stuck_on = h->may_fork ? 0 : l1_at(w, w->l1.fork_head, first_number);
    }
}

static void hang_on_head(struct world *w, struct l1_source *s, uint64_t for_ms)
{
    s->lag_ms = NEVER;
    s->lag_from_ms = w->now_ms - 1; /* the reorg is now */
    s->lag_until_ms = w->now_ms + for_ms;
}

void faults_hang_provider(struct world *w, uint64_t for_ms)
{
    unsigned left = world_count_voters(w) / 2 + 1, first = (unsigned)dice_below(&w->dice, w->host_count);
    bool serves_op_nodes = dice_chance(&w->dice, 50);
    for (unsigned i = 0; i < w->host_count && left > 0; i++) {
        struct host *h = &w->hosts[(first + i) % w->host_count];
        if (!world_is_voter(h))
            continue;
        left--;
        if (h->endpoint.source != NULL)
            hang_on_head(w, h->endpoint.source, for_ms);
        if (serves_op_nodes)
            hang_on_head(w, &h->node_l1, for_ms);
        world_log(w, h, "its provider of L1 hangs%s", h->node_l1.lag_until_ms > w->now_ms ? ", also for op-node" : "");
    }
    l1_reorg(w, 1 + dice_below(&w->dice, 2), 1);
}

void faults_end_l1(struct world *w)
{
    w->l1.fork_until_ms = 0;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        h->node_l1 = (struct l1_source){.delay_ms = h->node_l1.delay_ms};
        h->endpoint.own = (struct l1_source){.delay_ms = h->endpoint.own.delay_ms};
        h->endpoint.silent_until_ms = 0;
    }
}
