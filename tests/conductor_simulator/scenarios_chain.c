/* One accident of L1 or of the clients, played for longer than the rounds with many faults last. */
#include "tests/conductor_simulator/operator_orders.h"
#include "tests/conductor_simulator/opnode_internal.h"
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

/* ---- op-nodes poll L1 once per block. After a harmless reorg, the leader meets a fork between two polls ---- */

void scenario_fork_after_reorg(struct world *w)
{
    const uint64_t l1_ms = w->l1.block_time_ms;
    run_ms(w, (w->l1.confirmations + 2) * l1_ms);
    (void)begin(w);
    /* Only a sequencer that is catching up asks for a new origin between two polls. The reorg empties its cache. */
    faults_hit_all(w, HOST_BUILDS_NOTHING, w->now_ms + 5 * l1_ms);
    run_ms(w, 4 * l1_ms);
    l1_reorg(w, 1, 1);
    run_ms(w, l1_ms);
    w->fill_ms = w->block_time_ms / 4;
    const uint64_t origin = w->l1.blocks[w->blocks[w->last_acked].origin].number;
    while (w->l1.blocks[w->blocks[w->last_acked].origin].number < origin + 2)
        expect_progress(w, 1);
    run_ms(w, dice_below(&w->dice, l1_ms / 2));
    (void)faults_fork_l1(w, &w->hosts[w->truth.sequencer->index], 2 * l1_ms);
    run_ms(w, 2 * l1_ms);
    w->fill_ms = 0;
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

static bool has_quorum_of_op_nodes(const struct world *w)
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
    /* Without a quorum of op-nodes there is no safe mark, and all payloads stay. */
    for (const uint64_t end_ms = w->now_ms + 900000; has_quorum_of_op_nodes(w) && !has_pruned(w, old); run_ms(w, 1000))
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

/* ---- the quorum is lost during a commit, and the leader's op-node continues under an override ---- */

static bool have_all_op_nodes(const struct world *w, uint32_t block)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (!h->absent && !h->witness && h->opnode.head != block)
            return false;
    return true;
}

/* Returns the last block of the override, which every op-node has, or 0 if the play could not be staged. */
static uint32_t override_beside_a_failed_commit(struct world *w, struct host *leader)
{
    struct opnode *o = &leader->opnode;
    for (const uint64_t end_ms = w->now_ms + 2 * w->block_time_ms; o->state != OPNODE_BUILD && w->now_ms < end_ms;)
        world_step(w);
    run_ms(w, later(o->wake_ms, w->now_ms + 20) - w->now_ms - 20);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (h->absent)
            continue;
        supervisor_admin(h, ADMIN_PAUSE, "");
        if (h != leader)
            faults_hit(h, HOST_CONSENSUS_FREEZES, w->now_ms + 10000 + 6 * w->block_time_ms);
    }
    run_ms(w, 3000);
    opnode_kill(o, 500, 0);
    run_ms(w, 3000);
    if (!opnode_is_able(o) || o->head != w->last_acked)
        return 0;
    world_log(w, leader, "---- override");
    o->overridden = o->active = true;
    opnode_schedule(o);
    run_ms(w, 3 * w->block_time_ms);
    opnode_stop_by_hand(o);
    run_ms(w, 2 * w->block_time_ms);
    o->overridden = false;
    for (uint64_t number = w->blocks[w->last_acked].id.number + 1; number <= w->blocks[o->head].id.number; number++) {
        for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
            if (!h->absent && !h->witness && w->blocks[h->opnode.head].id.number < number)
                opnode_hear(&h->opnode, block_at(w, o->head, number), w->now_ms + 1);
        run_ms(w, 20);
    }
    return have_all_op_nodes(w, o->head) ? o->head : 0;
}

void scenario_override_during_commit(struct world *w)
{
    struct host *leader = begin(w);
    if (!has_quorum_of_op_nodes(w) || w->like->after_failed_commit != FAILED_SEALS_AGAIN)
        return;
    const uint64_t forced_heads = w->forced_heads;
    const bool proposer_restarts = dice_chance(&w->dice, 25);
    w->l1.batches_from_ms = NEVER;
    const uint32_t last = override_beside_a_failed_commit(w, leader);
    if (proposer_restarts)
        consensus_kill(leader, true);
    end(w, false);
    w->l1.batches_from_ms = 0;
    if (last != 0 && !block_is_ancestor(w, last, w->chain_head))
        world_fail(w, "the blocks of the override were replaced");
    if (last != 0 && !proposer_restarts && !w->late_duplicates && w->forced_heads != forced_heads)
        world_fail(w, "an operator had to discard a block whose commit is known to have failed");
}

/* ---- after a reorg, the only op-node with the replacement blocks is down for a long time ---- */

void scenario_lost_builder(struct world *w)
{
    run_ms(w, (L1_REORG_MAX + w->l1.confirmations) * w->l1.block_time_ms);
    struct host *leader = begin(w);
    const uint64_t moves = w->adoptions, end_ms = w->now_ms + 60000;
    w->l1.batches_from_ms = NEVER;
    const bool l1_returns = dice_chance(&w->dice, 50); /* before any replacement is built */
    l1_reorg(w, l1_returns ? w->l1.confirmations + 1 : L1_REORG_MAX, 1);
    while (w->now_ms < end_ms && (w->adoptions == moves || (!l1_returns && !block_is_good(w, w->last_acked))))
        run_ms(w, 50);
    if (world_find_leader(w) != NULL)
        leader = world_find_leader(w);
    faults_power_off(leader, NEVER);
    if (l1_returns)
        (void)l1_return(w);
    /* Without a start, an op-node in follow mode does not leave the orphaned blocks. */
    faults_hit_all(w, HOST_REFUSES_START, w->now_ms + 90000);
    run_ms(w, 90000);
    w->l1.batches_from_ms = 0;
    end(w, false);
}

/* ---- the leader's source of L1 hangs for good, and the other voters' endpoints prove a reorg ---- */

static bool can_prove_reorg_without(const struct world *w, const struct host *leader)
{
    unsigned endpoints = 0, sequencers = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!world_is_voter(h) || h->endpoint.source == &leader->node_l1)
            continue;
        endpoints += h->endpoint.source != NULL && h->endpoint.network == NETWORK_RIGHT;
        sequencers += h != leader && !h->witness;
    }
    return endpoints > world_count_voters(w) / 2 && sequencers > 0;
}

void scenario_blind_leader(struct world *w)
{
    run_ms(w, (w->l1.confirmations + 4) * w->l1.block_time_ms);
    struct host *leader = begin(w);
    if (!can_prove_reorg_without(w, leader))
        return;
    leader->node_l1.lag_ms = leader->node_l1.lag_until_ms = NEVER;
    leader->node_l1.lag_from_ms = w->now_ms - 1;
    l1_reorg(w, w->l1.confirmations + 3, 1);
    for (const uint64_t end_ms = w->now_ms + 120000; !block_is_good(w, w->last_acked); run_ms(w, 500))
        if (w->now_ms > end_ms)
            world_fail(w, "the chain is still on orphaned blocks, although a quorum proves the reorg");
    end(w, false);
}

/* The halt must not take the orphaned blocks of an op-node that misses the reorg for those of another sequencer. */
void scenario_reorg_in_halt(struct world *w)
{
    run_ms(w, (w->l1.confirmations + 4) * w->l1.block_time_ms);
    struct host *blind = scenarios_find_other_sequencer(w, begin(w));
    if (blind == NULL || !can_prove_reorg_without(w, blind))
        return;
    operator_give_order(w, ORDER_VERB_HALT, NULL);
    blind->node_l1.lag_ms = blind->node_l1.lag_until_ms = NEVER;
    blind->node_l1.lag_from_ms = w->now_ms - 1;
    l1_reorg(w, w->l1.confirmations + 3, 1);
    run_ms(w, 10 * w->l1.block_time_ms);
    operator_give_order(w, ORDER_VERB_END_HALT, NULL);
    end(w, false);
}
