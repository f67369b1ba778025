/* Faults in a settled cluster. There the rules about progress and transfers are tight, and they judge most of this. */
#include "tests/conductor_simulator/opnode_internal.h"
#include "tests/conductor_simulator/scenarios.h"

#include <inttypes.h>

/* Longer than a difference in L1, safe head or disk must last to move leadership. */
#define LASTING_MS 36000
/* Longer than any other difference must last. */
#define BRIEF_MS 8000
#define TRANSFERS 4
#define TURN_BLOCKS 6
/* The failover delay of a node that has the same fault as leader for the second time. */
#define REPEATED_MS UINT64_C(300000)

/* ---- every kind of fault, one at a time ---- */

enum { END_POWER, END_SUPERVISOR, END_CONSENSUS, END_HEALTHD, END_RPCD, END_OP_NODE, END_BLOCKS, END_LINKS, END_COUNT };

/* Returns what it has done. */
static const char *end_something(struct host *h, uint64_t what, uint64_t for_ms)
{
    struct world *w = h->world;
    uint64_t direction = dice_below(&w->dice, 3);
    switch (what) {
    case END_POWER:
        faults_power_off(h, for_ms);
        return "the machine dies";
    case END_SUPERVISOR:
        supervisor_kill(h);
        h->sup.up_at_ms = w->now_ms + dice_below(&w->dice, for_ms);
        return "the supervisor dies";
    case END_CONSENSUS:
        consensus_kill(h, true);
        return "consensus dies";
    case END_HEALTHD:
        health_kill(h);
        return "healthd dies";
    case END_RPCD:
        rpc_kill(h);
        return "rpcd dies";
    case END_OP_NODE:
        opnode_kill(&h->opnode, 50 + dice_below(&w->dice, for_ms), 0);
        return "op-node dies";
    case END_BLOCKS:
        opnode_lose_blocks(&h->opnode, 1 + (unsigned)dice_below(&w->dice, 3), dice_chance(&w->dice, 50));
        return "the client loses blocks";
    default:
        faults_cut_off(h, direction != 0, direction != 1);
        return direction == 0   ? "the node hears nobody"
               : direction == 1 ? "nobody hears the node"
                                : "the node is cut off";
    }
}

/* It mostly hits the leader, at any moment of a block. */
static void run_single_fault(struct world *w)
{
    struct host *leader = expect_calm(w), *other = scenarios_find_other_sequencer(w, leader);
    struct host *h = other != NULL && dice_chance(&w->dice, 15) ? other : leader;
    uint64_t what = dice_below(&w->dice, HOST_FAULT_COUNT + END_COUNT), for_ms = 3 * w->block_time_ms + 2000;
    run_ms(w, dice_below(&w->dice, w->block_time_ms));
    if (what < HOST_FAULT_COUNT) {
        w->playing = faults_name((enum host_fault)what);
        faults_hit(h, (enum host_fault)what, w->now_ms + for_ms);
    } else {
        w->playing = end_something(h, what - HOST_FAULT_COUNT, for_ms);
    }
    run_ms(w, for_ms);
    faults_end(w, false);
}

/* The leader's op-node dies, or hangs, which takes longest to notice. */
static void run_failover(struct world *w, struct host *leader)
{
    uint64_t for_ms = 3 * w->block_time_ms + 2000;
    if (dice_chance(&w->dice, 50))
        faults_hit(leader, HOST_OP_NODE_HANGS, w->now_ms + for_ms);
    else
        opnode_kill(&leader->opnode, for_ms, 0);
    run_ms(w, for_ms);
}

/* One node has no L1 for long. It must not lead then, and must not be preferred to a good one. */
static void run_blind_node(struct world *w)
{
    struct host *leader = expect_calm(w),
                *blind = dice_chance(&w->dice, 50) ? leader : scenarios_find_other_sequencer(w, leader);
    if (blind == NULL || scenarios_find_other_sequencer(w, blind) == NULL)
        return;
    w->playing = "a node has no L1 for long";
    faults_hit(blind, HOST_NO_L1, NEVER);
    run_ms(w, LASTING_MS + (blind == leader ? LASTING_MS : 0U) + 3 * w->l1.block_time_ms);
    if (world_find_leader(w) == blind)
        world_fail(w, "%s has no L1, and still leads", blind->options.server_id);
    struct host *good = NULL;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h != world_find_leader(w) && h->truth.chance_ms != 0)
            good = h;
    uint64_t starts = blind->opnode.start_count;
    if (good != NULL && world_find_leader(w) != NULL)
        run_failover(w, world_find_leader(w));
    if (blind->opnode.start_count != starts)
        world_fail(w, "%s has no L1, and is preferred to a good node", blind->options.server_id);
    faults_end(w, false);
}

void scenario_single_fault(struct world *w)
{
    if (dice_chance(&w->dice, 4)) {
        run_blind_node(w);
        return;
    }
    run_single_fault(w);
    if (dice_chance(&w->dice, 30))
        run_single_fault(w);
}

/* ---- one disk is slow or all are, and then the leader dies ---- */

void scenario_slow_disks(struct world *w)
{
    struct host *leader = expect_calm(w), *target = scenarios_find_other_sequencer(w, leader);
    if (target == NULL)
        return;
    if (dice_chance(&w->dice, 50))
        faults_hit_all(w, HOST_SLOW_DISK, NEVER);
    else
        faults_hit(target, HOST_SLOW_DISK, NEVER);
    run_ms(w, dice_below(&w->dice, BRIEF_MS));
    if (world_find_leader(w) != NULL)
        leader = world_find_leader(w);
    if (world_count_voters(w) > 2) {
        faults_power_off(leader, NEVER);
        expect_progress(w, 3);
    }
    faults_end(w, false);
}

/* ---- a fault that all share neither moves leadership nor slows a failover ---- */

static void expect_same_leader(struct world *w, uint64_t for_ms)
{
    uint64_t leaders = w->leaders_seen, begin_ms = w->now_ms;
    run_ms(w, for_ms);
    /* A client that is not managed may wake from a hang and gossip a refused block. That moves the leader's head. */
    if (w->leaders_seen != leaders && w->leaked_ms < begin_ms)
        world_fail(w, "leadership has moved: %s", w->playing);
}

/* The chain has stood still for a while, and op-node builds only twice as fast as it must. */
static void make_head_old(struct world *w)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (!h->absent)
            faults_power_off(h, NEVER);
    run_ms(w, 20000 + dice_below(&w->dice, 20000));
    if (dice_chance(&w->dice, 25)) /* gossip drops blocks that are this old */
        run_ms(w, 60000);
    w->fill_ms = w->block_time_ms / 2;
    faults_end(w, false);
    expect_progress(w, 2);
    (void)expect_calm(w);
}

void scenario_shared_fault(struct world *w)
{
    const struct options *options = &expect_calm(w)->options;
    uint64_t for_ms = BRIEF_MS;
    if (options->safe_enabled && dice_chance(&w->dice, 70)) {
        w->playing = "the batcher is down";
        w->l1.batches_from_ms = NEVER;
        for_ms = options->safe_interval_ms + dice_below(&w->dice, LASTING_MS);
    } else if (options->boost_enabled && dice_chance(&w->dice, 60)) {
        w->playing = "all builders are unhealthy";
        faults_hit_all(w, dice_chance(&w->dice, 50) ? HOST_BUILDER_PARTIAL : HOST_BUILDER_DOWN, NEVER);
    } else if (dice_chance(&w->dice, 40)) {
        w->playing = "no op-node has peers";
        faults_hit_all(w, HOST_NO_PEERS, NEVER);
    } else {
        w->playing = "an old head is being caught up";
        make_head_old(w);
    }
    expect_same_leader(w, for_ms);
    run_failover(w, expect_calm(w));
    if (dice_chance(&w->dice, 50))
        expect_same_leader(w, BRIEF_MS);
    w->l1.batches_from_ms = w->fill_ms = 0;
    faults_end(w, false);
}

/* ---- nobody can build for long. Afterwards, the followers' rollup-boost still says 503 ---- */

void scenario_shared_stall(struct world *w)
{
    static const enum host_fault STALLS[] = {HOST_BUILDS_NOTHING, HOST_COMMITS_REFUSED, HOST_REFUSES_START,
                                             HOST_CLIENT_HANGS};
    struct host *leader = expect_calm(w);
    enum host_fault fault = STALLS[dice_below(&w->dice, sizeof STALLS / sizeof *STALLS)];
    faults_hit_all(w, fault, NEVER);
    if (fault == HOST_REFUSES_START)
        opnode_stop_by_hand(&leader->opnode);
    run_ms(w, 10000 + dice_below(&w->dice, dice_chance(&w->dice, 15) ? 200000 : 50000));
    faults_end(w, false);
    w->playing = "a failover after a stall of all";
    leader = expect_calm(w);
    if (dice_chance(&w->dice, 60) || scenarios_find_other_sequencer(w, leader) == NULL) {
        run_failover(w, leader);
        return;
    }
    /* Every follower has failed as leader during the stall. That must not keep a degraded leader in place. */
    faults_hit(leader, HOST_NO_PEERS, NEVER);
    run_ms(w, BRIEF_MS + 3 * w->block_time_ms);
    if (world_find_leader(w) == leader)
        world_fail(w, "a leader without peers stays after a stall of all");
    faults_end(w, false);
}

/* ---- the batcher is down, and op-node stops at --sequencer.max-safe-lag. The conductor must not undo that ---- */

void scenario_safe_lag(struct world *w)
{
    uint64_t limit = expect_calm(w)->options.max_safe_lag;
    w->l1.batches_from_ms = NEVER;
    expect_same_leader(w, limit * w->block_time_ms + BRIEF_MS + dice_below(&w->dice, LASTING_MS));
    uint64_t lag = w->blocks[w->chain_head].id.number - w->blocks[w->l1.blocks[w->l1.head].batched].id.number;
    if (lag != limit)
        world_fail(w, "the safe lag is %" PRIu64 ", and its limit %" PRIu64, lag, limit);
    w->l1.batches_from_ms = 0;
    expect_progress(w, 3);
}

/* ---- planned transfers void no flashblock, and miss no slot ---- */

static void plan_transfer(struct world *w, struct host *leader, const struct host *target)
{
    switch (dice_below(&w->dice, leader->options.boost_enabled ? 5 : 4)) {
    case 0:
        w->playing = "a transfer";
        supervisor_admin(leader, ADMIN_TRANSFER, "");
        break;
    case 1:
        w->playing = "a transfer to a named node";
        supervisor_admin(leader, ADMIN_TRANSFER_TO, target->options.server_id);
        break;
    case 2:
        w->playing = "a stop";
        supervisor_admin(leader, ADMIN_STOP, "");
        break;
    case 3:
        w->playing = "a shutdown";
        supervisor_shutdown(leader);
        break;
    default:
        w->playing = "a handover to a better builder";
        faults_hit(leader, HOST_BUILDER_PARTIAL, NEVER);
        break;
    }
}

/* A degraded leader does not transfer to a voter that has had its turn. That voter forgets its turn after five blocks
 * in a row, and its report of that takes up to one more. */
static uint64_t find_turn_memory_ms(const struct world *w)
{
    return (TURN_BLOCKS - earlier(w->truth.blocks_in_a_row, TURN_BLOCKS)) * w->block_time_ms;
}

/* Until the transfer target has committed two blocks. */
static void watch_transfer(struct world *w, const struct host *leader, uint64_t delay_ms)
{
    uint64_t voided = w->voided_count, end_ms = w->now_ms + delay_ms + BRIEF_MS + 3 * w->block_time_ms;
    for (world_wake(w); w->truth.sequencer == leader || w->truth.blocks_in_a_row < 2; world_step(w)) {
        /* op-node seals a block just before its slot. */
        if (world_true_ms(w) >
            w->blocks[w->last_acked].slot_ms + w->block_time_ms + w->block_time_ms / 2 + progress_statuses_ms(w))
            world_fail(w, "a slot is missed in %s", w->playing);
        if (w->now_ms > end_ms)
            world_fail(w, "leadership does not move in %s", w->playing);
    }
    if (w->voided_count != voided)
        world_fail(w, "flashblocks are void after %s", w->playing);
}

void scenario_planned_transfers(struct world *w)
{
    uint64_t delays_ms[HOSTS_MAX] = {0};
    for (uint64_t left = 1 + dice_below(&w->dice, TRANSFERS); left > 0; left--) {
        struct host *leader = expect_calm(w), *target = scenarios_find_other_sequencer(w, leader);
        if (target == NULL)
            return;
        /* rollup-boost keeps its verdict on an old head for up to a minute, and that node would pass leadership on. */
        for (unsigned waited_s = 0; target->builder.saw_old_head && waited_s <= 60; waited_s++)
            run_ms(w, 1000);
        run_ms(w, dice_below(&w->dice, w->block_time_ms));
        plan_transfer(w, leader, target);
        bool is_degraded = leader->builder.partial_until_ms == NEVER;
        watch_transfer(w, leader, is_degraded ? later(delays_ms[leader->index], find_turn_memory_ms(w)) : 0);
        if (is_degraded)
            delays_ms[leader->index] = REPEATED_MS;
        faults_end(w, false);
        if (is_degraded) /* until a health check has shown the repair, that node would pass leadership on */
            run_ms(w, leader->options.health_interval_ms + progress_statuses_ms(w));
    }
}
