/* Every restart is a visible repair, which earns an attempt. A loop of them must not keep a slow block from finishing,
 * nor a healthy voter from leading. */
#include "tests/conductor_simulator/opnode_internal.h"
#include "tests/conductor_simulator/scenarios.h"

#include <inttypes.h>

#define BLOCK_MS 20000
/* The backoffs of 10, 20 and 30 s, and the attempts between them. Any of them may be spoilt by the restarts. */
#define STALL_MAX_MS 300000
/* A healthy voter gets its turn in the first round. */
#define UNPUBLISHED_MAX_MS 60000

static void restart(struct host *h, bool includes_conductor, uint64_t down_ms)
{
    if (includes_conductor && h->sup.up) {
        supervisor_kill(h);
        h->sup.up_at_ms = h->world->now_ms + down_ms;
    } else if (!includes_conductor) {
        opnode_kill(&h->opnode, down_ms, 0);
    }
    world_wake(h->world);
}

void scenario_restart_loop(struct world *w)
{
    struct host *looping = scenarios_find_other_sequencer(w, expect_calm(w));
    if (looping == NULL || world_count_voters(w) < 3)
        return;
    const bool includes_conductor = dice_chance(&w->dice, 50);
    const uint64_t period_ms = 3000 + dice_below(&w->dice, 12000), down_ms = 50 + dice_below(&w->dice, 1000);
    const struct slowdown slowdown = {.first = w->blocks[w->chain_head].id.number + 3, .build_ms = BLOCK_MS};
    const uint64_t end_ms = w->now_ms + STALL_MAX_MS;

    w->playing = includes_conductor ? "a conductor restarts in a loop" : "an op-node restarts in a loop";
    w->liveness.is_on = true; /* The rules about progress and transfers allow for neither fault beside the other. */
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        faults_slow_down(h, slowdown, NEVER);
    while (w->blocks[w->last_acked].id.number < slowdown.first) {
        if (w->now_ms > end_ms)
            world_fail(w, "a block of %d ms is never finished: %s", BLOCK_MS, w->playing);
        restart(looping, includes_conductor, down_ms);
        run_ms(w, period_ms);
    }
    faults_end(w, false);
    expect_settled(w);
    w->liveness.is_on = false;
}

/* Two op-nodes with failed signers restart in turn, each before a follower can be sure that it publishes nothing. */
void scenario_unpublished_restart_loops(struct world *w)
{
    struct host *looping[2] = {expect_calm(w)};
    looping[1] = scenarios_find_other_sequencer(w, looping[0]);
    if (truth_count_sequencers(w) < 3)
        return;
    const uint64_t turn_ms = 2000 + dice_below(&w->dice, 3 * w->block_time_ms);
    const uint64_t begin_ms = w->now_ms;

    w->liveness.is_on = true; /* The rules about progress and transfers do not allow for restart loops. */
    faults_hit(looping[0], HOST_SIGNER_FAILS, NEVER);
    faults_hit(looping[1], HOST_SIGNER_FAILS, NEVER);
    restart(looping[1], false, 50);
    for (unsigned turn = 0; w->replica.published_ms <= begin_ms + w->block_time_ms; turn++) {
        if (w->now_ms > begin_ms + UNPUBLISHED_MAX_MS)
            world_fail(w, "no block is published for %d ms beside a healthy voter", UNPUBLISHED_MAX_MS);
        run_ms(w, turn_ms);
        restart(looping[turn % 2], false, 50);
    }
    faults_end(w, false);
    expect_settled(w);
    w->liveness.is_on = false;
}

static void restart_leader(struct host *h, uint64_t way)
{
    if (way == 0 && h->managed)
        supervisor_admin(h, ADMIN_NODE_RESTART, "");
    else if (way == 1)
        supervisor_shutdown(h);
    else
        restart(h, way == 2, 50);
}

/* All signers but one have failed, and whichever of those sequencers leads is restarted before a follower can be sure
 * that it publishes nothing. */
void scenario_unpublished_leaders_restart(struct world *w)
{
    const struct host *healthy = scenarios_find_other_sequencer(w, expect_calm(w));
    if (truth_count_sequencers(w) < 3)
        return;
    const uint64_t turn_ms = 500 + dice_below(&w->dice, 3 * w->block_time_ms), way = dice_below(&w->dice, 4);
    /* Each further sequencer may lead once before its first restart, and once after it. */
    const uint64_t bound_ms = UNPUBLISHED_MAX_MS + 2 * (turn_ms + w->block_time_ms) * (truth_count_sequencers(w) - 3);
    const uint64_t begin_ms = w->now_ms;

    w->liveness.is_on = true; /* The rules about progress and transfers do not allow for restart loops. */
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h != healthy)
            faults_hit(h, HOST_SIGNER_FAILS, NEVER);
    while (w->replica.published_ms <= begin_ms + w->block_time_ms) {
        if (w->now_ms > begin_ms + bound_ms)
            world_fail(w, "no block is published for %" PRIu64 " ms beside a healthy voter", bound_ms);
        struct host *leader = world_find_leader(w);
        const bool is_due = leader != NULL && leader != healthy && leader->opnode.active;
        run_ms(w, is_due ? turn_ms : 50);
        if (is_due && world_find_leader(w) == leader)
            restart_leader(leader, way);
        while (is_due && leader->leaving && leader->sup.up)
            run_ms(w, 50);
    }
    faults_end(w, false);
    expect_settled(w);
    w->liveness.is_on = false;
}

/* Returns the next host after `last` that has led and may be restarted, or `last` if there is none. */
static struct host *find_next_to_restart(struct world *w, struct host *last, uint32_t candidates)
{
    for (unsigned step = 1; step <= w->host_count; step++) {
        struct host *h = &w->hosts[(last->index + step) % w->host_count];
        if ((candidates & 1U << h->index) != 0)
            return h;
    }
    return last;
}

/* All sequencers have the same hidden fault. One of the first is repaired invisibly just after its attempt. The
 * op-nodes of the others restart in turn, so that one of them has always earned another attempt. */
void scenario_endless_repairs(struct world *w)
{
    struct host *restarted = expect_calm(w);
    if (truth_count_sequencers(w) < 4)
        return;
    const enum host_fault fault = dice_chance(&w->dice, 50) ? HOST_SIGNER_FAILS : HOST_BUILDS_NOTHING;
    const uint64_t *const last_block_ms =
        fault == HOST_SIGNER_FAILS ? &w->replica.published_ms : &w->replica.committed_ms;
    const unsigned healed_position = 1 + (unsigned)dice_below(&w->dice, 3);
    const uint64_t period_ms = 1000 + dice_below(&w->dice, 5000), begin_ms = w->now_ms;
    uint64_t restart_ms = begin_ms, healed_ms = NEVER, due_ms = begin_ms + STALL_MAX_MS;
    struct host *healed = NULL;
    uint32_t have_led = 0;

    w->liveness.is_on = true; /* The rules about progress and transfers do not allow for restart loops. */
    faults_hit_all(w, fault, NEVER);
    for (; *last_block_ms <= healed_ms; run_ms(w, 50)) {
        if (w->now_ms > due_ms)
            world_fail(w, "a voter that was repaired after its attempt waits for longer than the guarantee allows");
        struct host *leader = world_find_leader(w);
        if (leader == NULL)
            continue;
        have_led |= 1U << leader->index;
        if (healed == NULL && (unsigned)__builtin_popcount(have_led) == healed_position)
            healed = leader;
        if (healed == NULL || healed == leader)
            continue;
        if (healed_ms == NEVER) {
            healed_ms = w->now_ms;
            due_ms = healed_ms + check_liveness_longest_ms(w);
            faults_hit(healed, fault, w->now_ms);
        }
        const uint32_t candidates = have_led & ~(1U << leader->index | 1U << healed->index);
        if (w->now_ms >= restart_ms && candidates != 0) {
            restarted = find_next_to_restart(w, restarted, candidates);
            restart(restarted, false, 50);
            restart_ms = w->now_ms + period_ms;
        }
    }
    faults_end(w, false);
    expect_settled(w);
    w->liveness.is_on = false;
}
