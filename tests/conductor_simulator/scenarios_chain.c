/* One accident of L1 or of the clients, played for longer than the rounds with many faults last. */
#include "tests/conductor_simulator/scenarios.h"

/* The chain gets origins that a reorg can take. */
static struct host *begin(struct world *w)
{
    expect_settled(w);
    run_ms(w, dice_below(&w->dice, 3 * w->l1.block_time_ms));
    struct host *leader = world_find_leader(w);
    return leader != NULL ? leader : faults_any_host(w);
}

static void end(struct world *w, bool lasting)
{
    faults_end(w, lasting);
    expect_progress(w, 3);
    expect_good_chain(w);
}

/* Perhaps leadership moves, by a transfer or a crash. */
static void disturb(struct world *w, bool may_crash)
{
    struct host *leader = world_find_leader(w);
    uint64_t what = dice_below(&w->dice, 4);
    if (leader == NULL || what == 0)
        return;
    if (what == 1 || !may_crash)
        supervisor_admin(leader, ADMIN_TRANSFER, "");
    else if (what == 2)
        opnode_kill(&leader->opnode, 50 + dice_below(&w->dice, 20000), 0);
    else
        faults_power_off(leader, dice_below(&w->dice, 20000));
}

/* ---- L1 reorganises, and perhaps returns ---- */

void scenario_reorg(struct world *w)
{
    (void)begin(w);
    w->slow_resets = dice_chance(&w->dice, 40);
    l1_reorg(w, 1 + dice_below(&w->dice, L1_REORG_MAX), dice_chance(&w->dice, 50));
    run_ms(w, dice_below(&w->dice, 2 * w->l1.block_time_ms));
    disturb(w, true);
    run_ms(w, dice_below(&w->dice, 2 * w->l1.block_time_ms));
    if (dice_chance(&w->dice, 30) && l1_return(w))
        run_ms(w, dice_below(&w->dice, 2 * w->l1.block_time_ms));
    end(w, dice_chance(&w->dice, 50));
}

/* ---- some members are told wrong things about L1 ---- */

void scenario_misleading_l1(struct world *w)
{
    struct host *leader = begin(w);
    uint64_t for_ms = 5000 + dice_below(&w->dice, 10 * w->l1.block_time_ms), what = dice_below(&w->dice, 4);
    uint64_t moves = w->adoptions;
    if (what < 2)
        (void)faults_fork_l1(w, what == 0 ? leader : faults_any_host(w), for_ms);
    else if (what == 2)
        faults_hang_provider(w, for_ms);
    for (struct host *h = w->hosts; what == 3 && h < w->hosts + w->host_count; h++)
        h->node_l1.balanced_until_ms = h->endpoint.own.balanced_until_ms = w->now_ms + for_ms;
    run_ms(w, for_ms / 2);
    disturb(w, false);
    run_ms(w, for_ms / 2);
    if (what == 3 && w->adoptions != moves)
        world_fail(w, "the head has moved, although only load balancers were late");
    end(w, false);
}

/* ---- the leader follows a fork of L1. Stuck endpoints must not give it a quorum for discarding good blocks ---- */

void scenario_stuck_endpoints(struct world *w)
{
    const uint64_t for_ms = 20000;
    run_ms(w,
           (w->l1.confirmations + 2) * w->l1.block_time_ms); /* so that the block index reaches back beyond the fork */
    faults_strand_endpoints(w, begin(w), for_ms);
    run_ms(w, for_ms);
    end(w, false);
}

/* ---- execution clients lose the same blocks, which are not on L1 yet ---- */

void scenario_lost_blocks(struct world *w)
{
    (void)begin(w);
    uint64_t count = dice_chance(&w->dice, 40) ? w->hosts[0].options.window_payloads + 20 : 20;
    /* The batcher is away. Long block times would make the run too long. */
    w->l1.batches_from_ms = w->now_ms + earlier(count * w->block_time_ms, 60000);
    run_ms(w, w->l1.batches_from_ms - w->now_ms);
    w->l1.batches_from_ms = NEVER;
    faults_lose_same_blocks(w, 2 * (unsigned)count);
    run_ms(w, dice_below(&w->dice, 6000));
    disturb(w, true);
    end(w, false);
    w->l1.batches_from_ms = 0;
}

/* ---- all execution clients restart below the retained payloads, and derivation takes a while ---- */

static bool has_pruned(const struct world *w, uint64_t number)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->cons.up && h->cons_page.body.head.number <= number + h->cons_page.body.retained_count)
            return false;
    return true;
}

/* Without a quorum of op-nodes there is no safe mark, and all payloads stay. */
static bool can_prune(const struct world *w)
{
    unsigned op_nodes = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        op_nodes += world_is_voter(h) && !h->witness;
    return op_nodes > world_count_voters(w) / 2;
}

void scenario_deep_loss(struct world *w)
{
    (void)begin(w);
    const uint64_t old = w->blocks[w->chain_head].id.number, stall_ms = 10000 + dice_below(&w->dice, 30000);
    const bool is_power_cut = dice_chance(&w->dice, 50);
    for (const uint64_t end_ms = w->now_ms + 900000; can_prune(w) && !has_pruned(w, old); run_ms(w, 1000))
        if (w->now_ms > end_ms)
            world_fail(w, "the conductors prune no payload");
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (h->absent)
            continue;
        opnode_kill(&h->opnode, 500, (unsigned)(w->blocks[h->opnode.client_head].id.number - old));
        faults_hit(h, HOST_ADOPTS_NOTHING, w->now_ms + stall_ms);
        if (is_power_cut)
            faults_power_off(h, dice_below(&w->dice, 3000));
    }
    run_ms(w, stall_ms);
    end(w, false);
}

/* ---- a conductor reaches the wrong op-node: the others go on ---- */

void scenario_wrong_op_node(struct world *w)
{
    unsigned others = 0;
    (void)begin(w);
    const struct host *wrong = faults_mix_up_op_node(w);
    if (wrong == NULL)
        return;
    /* If its op-node counted twice, a minority on a fork would be a majority. */
    bool is_forked = wrong->asks != &wrong->opnode && !w->l1.is_stable && dice_chance(&w->dice, 50) &&
                     faults_fork_l1(w, wrong->asks->host, 20000);
    run_ms(w, 20000);
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        others += world_is_voter(h) && !h->witness && h != wrong && h != wrong->asks->host;
    if (others > 1 && !is_forked)
        expect_progress(w, 3);
    end(w, false);
}
