/* Gray failures and shared slowdowns in a settled cluster. Each scenario bounds the stall and the number of leadership
 * transfers as docs/reference/failover.md promises. */
#include "tests/conductor_simulator/opnode_internal.h"
#include "tests/conductor_simulator/scenarios.h"

#include <inttypes.h>

#define REPUBLISH_MS 15000
/* Longer than the 30 s after which a suspicion ends or a slow criterion causes a transfer. */
#define LASTING_MS 40000
#define UNPUBLISHED_BACKOFF_MS 30000
#define SLOW_BACKOFF_MS 60000
/* How long a leader has to catch up. */
#define RECOVERY_MS 12000
#define LONGEST_BACKOFF_MS 300000
/* The limit of 5 s, plus the fraction of a second that a timestamp omits. */
#define AHEAD_MAX_MS 6000

/* Starts a measurement of stalls, and returns the value that expect_transfers() counts from. */
static uint64_t begin_measuring(struct world *w)
{
    w->longest_gap_ms = 0;
    return w->leaders_seen;
}

static void expect_transfers(struct world *w, uint64_t leaders, uint64_t most)
{
    if (w->leaders_seen - leaders > most)
        world_fail(w, "%" PRIu64 " leadership transfers exceed the limit of %" PRIu64 ": %s", w->leaders_seen - leaders,
                   most, w->playing);
}

static void expect_stall(struct world *w, uint64_t most_ms)
{
    uint64_t stall_ms = later(w->longest_gap_ms, w->now_ms - w->last_acked_ms);
    if (stall_ms > most_ms)
        world_fail(w, "a stall of %" PRIu64 " ms exceeds the limit of %" PRIu64 " ms: %s", stall_ms, most_ms,
                   w->playing);
}

/* A transfer at the end of a block misses no slot, but the successor may first need the last block replayed. */
static uint64_t planned_stall_ms(const struct world *w)
{
    return 2 * w->block_time_ms + progress_statuses_ms(w);
}

/* ---- slow blocks ---- */

/* The next block may be under way already, so the one after it is the first heavy one. */
static struct slowdown plan_slowdown(struct world *w, uint64_t period, uint64_t delay_ms)
{
    static const uint64_t BUILD_PERCENT[] = {100, 100, 50, 0};
    uint64_t build_ms = delay_ms * BUILD_PERCENT[dice_below(&w->dice, 4)] / 100;
    return (struct slowdown){.first = w->blocks[w->chain_head].id.number + 3,
                             .period = period,
                             .build_ms = build_ms,
                             .import_ms = delay_ms - build_ms};
}

/* Slows all nodes down, and runs until the first heavy block has been built, imported and built upon. */
static void run_first_heavy_block(struct world *w, uint64_t period, uint64_t delay_ms)
{
    (void)expect_calm(w);
    const struct slowdown slowdown = plan_slowdown(w, period, delay_ms);
    uint64_t leaders = begin_measuring(w);
    w->playing = slowdown.import_ms == 0 ? "the first slow build" : "the first slow import";
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        faults_slow_down(h, slowdown, NEVER);
    uint64_t committed_ms = NEVER;
    for (world_wake(w); w->blocks[w->last_acked].id.number <= slowdown.first; world_step(w)) {
        expect_stall(w, planned_stall_ms(w) + progress_slow_block_ms(w, delay_ms));
        if (w->blocks[w->last_acked].id.number == slowdown.first)
            committed_ms = w->last_acked_ms;
    }
    /* A voter that fails while it imports the block, and then finishes the import, has a visible repair. That earns it
     * one attempt besides those of the rounds. */
    const struct host *sequencer = w->truth.sequencer;
    const bool was_repaired = slowdown.import_ms > 0 && sequencer != NULL && sequencer->truth.timeout_ms > committed_ms;
    run_ms(w, w->block_time_ms / 2); /* the block may have been committed while a transfer was stopping op-node */
    expect_transfers(w, leaders, deadline_cost_of(w, delay_ms).transfers + was_repaired);
}

void scenario_heavy_block(struct world *w)
{
    run_first_heavy_block(w, 0, dice_below(&w->dice, dice_chance(&w->dice, 15) ? 120000 : 10 * w->block_time_ms));
    faults_end(w, false);
}

/* Runs for that long. Returns the most blocks that a new leader's op-node lacked when it was elected. */
static uint64_t run_and_find_backlog(struct world *w, uint64_t for_ms)
{
    uint64_t backlog = 0, leaders = w->leaders_seen;
    world_wake(w);
    for (const uint64_t end_ms = w->now_ms + for_ms; w->now_ms < end_ms; world_step_until(w, end_ms)) {
        const struct host *leader = w->leaders_seen != leaders ? world_find_leader(w) : NULL;
        if (leader == NULL)
            continue;
        const uint64_t head = w->blocks[w->chain_head].id.number;
        backlog = later(backlog, head - earlier(head, opnode_head(&leader->opnode)->id.number));
        leaders = w->leaders_seen;
    }
    return backlog;
}

/* After the first heavy block, the cluster must do as well as one with failover disabled. */
void scenario_shared_slowdown(struct world *w)
{
    uint64_t period = dice_chance(&w->dice, 60) ? 10 : 1;
    uint64_t delay_ms = w->block_time_ms / 2 + dice_below(&w->dice, 4 * w->block_time_ms);
    uint64_t for_ms = dice_chance(&w->dice, 5) ? 600000 : LASTING_MS;
    const uint64_t hangs = w->truth.deadline.apparent_hangs;
    run_first_heavy_block(w, period, delay_ms);
    uint64_t leaders = begin_measuring(w), acked = w->acked_count;
    w->playing = period == 1 ? "all blocks are heavy" : "every tenth block is heavy";
    const uint64_t backlog = run_and_find_backlog(w, for_ms);
    /* If the head keeps falling behind, each sequencer may try once in each round whether another one is faster. */
    const bool falls_behind = delay_ms / period + OPNODE_SEALING_MS > w->block_time_ms;
    /* They may also try if the import of a heavy block makes the next one slow, and the head is stale by then. */
    const struct slowdown *heavy = &w->hosts[0].opnode.heavy.slowdown;
    const bool is_slow_twice = earlier(heavy->build_ms, heavy->import_ms) + OPNODE_SEALING_MS > 2 * w->block_time_ms;
    const uint64_t attempts =
        falls_behind || is_slow_twice ? truth_count_sequencers(w) * (1 + for_ms / SLOW_BACKOFF_MS) : 0;
    /* If an import ends during the transfer, the successor commits at once, exactly as after a hang. The deadline must
     * not grow after a hang, so the next heavy block may miss it too. */
    expect_transfers(w, leaders, attempts + w->truth.deadline.apparent_hangs - hangs);
    /* Followers that import slowly, and by replay, are a few blocks behind when it is their turn. */
    expect_stall(w, (falls_behind ? later(5, backlog + 1) : 1) * delay_ms + 2 * w->block_time_ms);
    /* A heavy block may be under way at the end. Sealing and committing come on top of the delay. */
    uint64_t possible =
        (for_ms - delay_ms - w->block_time_ms) / later(w->block_time_ms, delay_ms / period + OPNODE_SEALING_MS);
    /* With many sequencers, one round follows the other, and a successor that lags needs longer for its first block. */
    const uint64_t transfers = falls_behind ? w->leaders_seen - leaders : 0, committed = w->acked_count - acked;
    if (100 * committed < 95 * possible && committed + transfers / 2 < possible)
        world_fail(w, "only %" PRIu64 " of %" PRIu64 " blocks are committed: %s", committed, possible, w->playing);
    faults_end(w, false);
}

void scenario_slow_node(struct world *w)
{
    struct host *leader = expect_calm(w), *other = scenarios_find_other_sequencer(w, leader);
    if (other == NULL)
        return;
    struct host *slow = dice_chance(&w->dice, 70) ? leader : other;
    uint64_t leaders = begin_measuring(w), period = dice_chance(&w->dice, 50) ? 10 : 1;
    uint64_t stall_ms = progress_single_fault_ms(w) + deadline_extension_ms(w, 0);
    w->playing = slow == leader ? "only the leader is slow" : "only a follower is slow";
    faults_slow_down(slow, plan_slowdown(w, period, dice_below(&w->dice, 8 * w->block_time_ms)), NEVER);
    run_ms(w, 25 * w->block_time_ms);
    expect_transfers(w, leaders, slow == leader);
    /* A block that just meets the deadline extends it for the next one. */
    expect_stall(w, slow == leader ? later(stall_ms, progress_single_fault_ms(w) + deadline_extension_ms(w, 0))
                                   : planned_stall_ms(w));
    faults_end(w, false);
}

/* ---- unpublished blocks ---- */

/* A follower with a slow clock says nothing about gossip. */
static void correct_clocks(struct world *w)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        h->clock_ms = 0;
}

void scenario_failed_signer(struct world *w)
{
    correct_clocks(w);
    struct host *leader = expect_calm(w);
    if (truth_count_sequencers(w) < 2)
        return;
    uint64_t leaders = begin_measuring(w);
    faults_hit(leader, HOST_SIGNER_FAILS, NEVER);
    run_ms(w, REPUBLISH_MS + progress_statuses_ms(w));
    if (w->truth.sequencer == leader)
        world_fail(w, "no block is published for %d ms: %s", REPUBLISH_MS, w->playing);
    run_ms(w, dice_below(&w->dice, LASTING_MS));
    expect_transfers(w, leaders, 1);
    expect_stall(w, planned_stall_ms(w));
    faults_end(w, false);
}

void scenario_all_signers_fail(struct world *w)
{
    correct_clocks(w);
    const struct host *first = expect_calm(w);
    uint64_t leaders = begin_measuring(w), sequencers = truth_count_sequencers(w), begin_ms = w->now_ms;
    faults_hit_all(w, HOST_SIGNER_FAILS, NEVER);
    while (sequencers > 1 && (w->leaders_seen - leaders < sequencers || w->truth.sequencer != first)) {
        if (w->now_ms > begin_ms + sequencers * REPUBLISH_MS + progress_statuses_ms(w))
            world_fail(w, "not every sequencer is tried before the first one returns: %s", w->playing);
        run_ms(w, 100);
    }
    /* With one follower, the fault may be that follower's, so there is no second round. */
    run_ms(w, sequencers == 2 ? 2 * LASTING_MS : UNPUBLISHED_BACKOFF_MS / 2);
    expect_transfers(w, leaders, sequencers);
    faults_end(w, false);
    /* The followers notice the repair late, so one more attempt may begin. */
    run_ms(w, LASTING_MS + REPUBLISH_MS);
    expect_transfers(w, leaders, sequencers + 1);
    expect_stall(w, planned_stall_ms(w));
    w->playing = "a signer fails after all have recovered";
    scenario_failed_signer(w);
}

void scenario_follower_without_gossip(struct world *w)
{
    struct host *leader = expect_calm(w), *follower = scenarios_find_other_sequencer(w, leader);
    /* A node with a slow clock may drop a correct leader's gossip, so it could not show that the follower's trial
     * fails. */
    if (follower == NULL || (leader->clock_ms < 0 && truth_count_sequencers(w) == 2))
        return;
    uint64_t leaders = begin_measuring(w);
    faults_hit(follower, HOST_RECEIVES_NO_GOSSIP, NEVER);
    if (dice_chance(&w->dice, 50)) /* its gossip is broken in both directions */
        faults_hit(follower, HOST_SIGNER_FAILS, NEVER);
    run_ms(w, LASTING_MS);
    expect_transfers(w, leaders, truth_count_sequencers(w) == 2 ? 2 : 0);
    expect_stall(w, planned_stall_ms(w));
    if (w->truth.sequencer->opnode.unsigned_until_ms == NEVER)
        world_fail(w, "leadership stays with the node whose gossip is broken");
    faults_end(w, false);
}

/* ---- clocks ---- */

void scenario_clock_jump(struct world *w)
{
    struct host *leader = expect_calm(w), *other = scenarios_find_other_sequencer(w, leader);
    if (other == NULL)
        return;
    struct host *h = dice_chance(&w->dice, 80) ? leader : other;
    uint64_t leaders = begin_measuring(w), stall_ms = progress_single_fault_ms(w) + deadline_extension_ms(w, 0);
    faults_hit(h, HOST_CLOCK_JUMPS, NEVER);
    h->jump.by_ms += h->jump.by_ms < 0 ? -300000 : 300000;
    w->playing = h != leader         ? "a follower's clock jumps"
                 : h->jump.by_ms < 0 ? "the leader's clock jumps back"
                                     : "the leader's clock jumps ahead";
    for (uint64_t end_ms = w->now_ms + AHEAD_MAX_MS + 3 * stall_ms; w->now_ms < end_ms; world_step(w))
        if (w->blocks[w->chain_head].slot_ms > world_true_ms(w) + AHEAD_MAX_MS)
            world_fail(w, "a block from the future is committed: %s", w->playing);
    /* A node with such a clock also drops all gossip. If it is the only follower, the leader is suspected. */
    if (truth_count_sequencers(w) > 2) {
        expect_transfers(w, leaders, h == leader);
    } else {
        expect_transfers(w, leaders, 2U + (h == leader));
        stall_ms += w->block_time_ms; /* that transfer can abandon a block */
    }
    expect_stall(w, stall_ms + (h->jump.by_ms > 0 ? AHEAD_MAX_MS : 0));
    faults_end(w, false);
}

/* ---- partial partitions ---- */

/* The leader keeps its quorum, but loses its link to the only other voter that can sequence. Then it fails. */
void scenario_partial_partition(struct world *w)
{
    static const enum host_fault FAULTS[] = {HOST_OP_NODE_HANGS, HOST_CLIENT_HANGS, HOST_BUILDS_NOTHING};
    struct host *leader = expect_calm(w), *successor = scenarios_find_other_sequencer(w, leader);
    if (successor == NULL)
        return;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h != leader && h != successor)
            faults_hit(h, HOST_OP_NODE_HANGS, NEVER);
    run_ms(w, UNRESPONSIVE_MS);
    uint64_t leaders = begin_measuring(w);
    faults_cut_link(leader, successor);
    run_ms(w, dice_below(&w->dice, 8000));
    expect_transfers(w, leaders, 0);
    faults_hit(leader, FAULTS[dice_below(&w->dice, sizeof FAULTS / sizeof *FAULTS)], NEVER);
    /* The leader must notice that the successor is unreachable, and then two transfers follow. */
    uint64_t stall_ms = UNRESPONSIVE_MS + 2 * progress_single_fault_ms(w) + deadline_extension_ms(w, 0);
    for (; w->truth.sequencer != successor; world_step(w))
        expect_stall(w, stall_ms);
    run_ms(w, 5 * w->block_time_ms);
    expect_transfers(w, leaders, 2);
    faults_end(w, false);
}

/* ---- builders that fail only while their node leads ---- */

/* Returns how often a node that has led twice has been followed by one that had not led yet. */
static uint64_t run_and_count_late_firsts(struct world *w, struct host *leader, uint64_t for_ms)
{
    unsigned terms[HOSTS_MAX] = {0};
    uint64_t count = 0;
    terms[leader->index] = 1;
    for (const uint64_t end_ms = w->now_ms + for_ms; w->now_ms < end_ms; run_ms(w, 500)) {
        struct host *next = world_find_leader(w);
        if (next == NULL || next == leader)
            continue;
        if (terms[next->index]++ == 0 && terms[leader->index] > 1)
            count++;
        leader = next;
    }
    return count;
}

void scenario_overloaded_builders(struct world *w)
{
    struct host *leader = expect_calm(w);
    uint64_t leaders = begin_measuring(w), sequencers = truth_count_sequencers(w), for_ms = LASTING_MS, most = 1;
    if (dice_chance(&w->dice, 30)) {
        faults_hit(leader, HOST_BUILDER_OVERLOADED, NEVER);
    } else {
        faults_hit_all(w, HOST_BUILDER_OVERLOADED, NEVER);
        for_ms += dice_below(&w->dice, 300000);
        /* Each node transfers once in five minutes. */
        most = sequencers * (1 + for_ms / LONGEST_BACKOFF_MS);
    }
    /* That limit does not keep a voter that has not led yet from its turn. */
    most += run_and_count_late_firsts(w, leader, for_ms);
    if (sequencers > 1 && w->leaders_seen == leaders)
        world_fail(w, "a leader with an unhealthy builder stays: %s", w->playing);
    expect_transfers(w, leaders, most);
    expect_stall(w, planned_stall_ms(w));
    faults_end(w, false);
}

/* ---- clients that say less than their commits ---- */

/* All op-nodes wait for the same L1 provider, but the leader's sequencer goes on. It is the only one that has the
 * blocks, so it must keep leading, and must be started again if it is stopped. */
void scenario_waiting_event_loops(struct world *w)
{
    struct host *leader = expect_calm(w);
    if (opnode_has_actor(&leader->opnode))
        return;
    const uint64_t leaders = begin_measuring(w);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        h->opnode.loop = (struct opnode_loop){NEVER, h->opnode.head, h->opnode.safe};
    run_ms(w, 10000 + dice_below(&w->dice, 90000));
    expect_transfers(w, leaders, 0);
    expect_stall(w, planned_stall_ms(w));

    w->playing = "a start while the status lags";
    const uint64_t acked_count = w->acked_count;
    /* The stop may be noticed only when the block is late. The others then have their attempts, and a backoff. */
    const uint64_t stall_ms = truth_count_sequencers(w) * (RECOVERY_MS + progress_single_fault_ms(w));
    opnode_stop_by_hand(&leader->opnode);
    for (world_wake(w); w->acked_count < acked_count + TIMELY_RUN_BLOCKS; world_step(w))
        expect_stall(w, stall_ms);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        h->opnode.loop.waits_until_ms = 0;
        opnode_wake(&h->opnode);
    }
}

/* Every op-node builds blocks with a wrong parent, and its conductor restarts the sequencer to make it drop them.
 * check_rates.c fails the run if that happens without a backoff. */
void scenario_wrong_parents(struct world *w)
{
    (void)expect_calm(w);
    faults_hit_all(w, HOST_COMMITS_REFUSED, NEVER);
    run_ms(w, 60000 + dice_below(&w->dice, 240000));
    faults_end(w, false);
    expect_progress(w, 3);
}
