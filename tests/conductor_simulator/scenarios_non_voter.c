/* Three voters and at least one standby, with --raft.replace-voter-after. */
#include "tests/conductor_simulator/operator_orders.h"
#include "tests/conductor_simulator/scenarios.h"

#define VOTERS 3
/* The time for noticing a failure, which for a hung disk takes 16 blocks, and for retrying a failed attempt. */
#define SLACK_MS 60000
#define UNDO_MS 5000 /* The time for undoing a promotion that has failed. */

static uint64_t delay_ms(const struct world *w)
{
    return w->hosts[0].options.replace_voter_after_ms;
}

static void await_operator(struct world *w)
{
    for (const uint64_t end_ms = w->now_ms + SLACK_MS; operator_is_busy(w); run_ms(w, 100))
        if (w->now_ms > end_ms)
            world_fail(w, "the operator cannot set up the standby");
}

static unsigned count_witnesses(const struct world *w)
{
    unsigned count = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        count += h->witness && world_is_voter(h);
    return count;
}

/* Leaves at least two sequencers among the voters, and one among the standbys. */
static void set_up(struct world *w)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (h->absent)
            operator_join(w, h);
        await_operator(w);
    }
    while (world_count_voters(w) > VOTERS) {
        struct host *h = faults_any_host(w);
        if (h->witness == (count_witnesses(w) > 1))
            operator_demote(w, h);
        await_operator(w);
    }
    (void)expect_calm(w);
}

static struct host *find_voter(struct world *w)
{
    for (;;) {
        struct host *h = faults_any_host(w);
        if (world_is_voter(h))
            return h;
    }
}

static void lose(struct host *h)
{
    h->lost = true;
    if (dice_chance(&h->world->dice, 50))
        faults_power_off(h, NEVER);
    else
        faults_cut_off(h, true, true);
}

static void expect_no_change(struct world *w, uint64_t ms, const char *reason)
{
    const uint64_t version = w->cluster->committed.index;
    run_ms(w, ms);
    if (w->cluster->committed.index != version)
        world_fail(w, "the membership changed although %s", reason);
}

static bool are_voters_alive(const struct world *w)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->lost && world_is_voter(h))
            return false;
    return world_count_voters(w) == VOTERS;
}

static void expect_live_voters(struct world *w)
{
    for (const uint64_t end_ms = w->now_ms + delay_ms(w) + SLACK_MS; !are_voters_alive(w); run_ms(w, 100))
        if (w->now_ms > end_ms || world_count_voters(w) > VOTERS)
            world_fail(w, "the cluster does not return to %d live voters", VOTERS);
}

static void order_for_non_voters(struct world *w, enum order_verb verb)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (!world_is_voter(h))
            operator_give_order(w, verb, h);
}

void scenario_dead_voter(struct world *w)
{
    set_up(w);
    const bool is_drained = dice_chance(&w->dice, 30);
    if (is_drained)
        order_for_non_voters(w, ORDER_VERB_DRAIN);
    struct host *failed = find_voter(w);
    failed->lost = true;
    if (dice_chance(&w->dice, 20))
        faults_hit(failed, HOST_LOSES_LARGE_PACKETS, NEVER); /* it stays reachable, but stores no more blocks */
    else
        lose(failed);
    expect_no_change(w, delay_ms(w) - 500, "the delay has not passed");
    if (is_drained) {
        expect_no_change(w, delay_ms(w), "all standbys are drained");
        order_for_non_voters(w, ORDER_VERB_UNDRAIN);
    }
    expect_live_voters(w);
    expect_progress(w, 2);
    lose(find_voter(w));
    expect_progress(w, 3);
    faults_end(w, false);
    expect_no_change(w, 2 * delay_ms(w), "all members have returned");
}

/* Runs until the leader has appended the demotion, and returns the standby that it has chosen. */
static struct host *await_demotion(struct world *w)
{
    for (const uint64_t end_ms = w->now_ms + delay_ms(w) + SLACK_MS; w->now_ms < end_ms; world_step(w)) {
        const struct host *leader = world_find_leader(w);
        const struct membership *m = leader != NULL ? core_membership(&leader->node->core) : NULL;
        for (unsigned i = 0; m != NULL && i < m->count; i++)
            if (m->members[i].role == MEMBER_SPARE)
                return world_find_id(w, m->members[i].id);
    }
    world_fail(w, "no replacement begins");
}

static struct host *power_off_follower(struct world *w)
{
    struct host *h = scenarios_find_other_sequencer(w, NULL);
    h->lost = true;
    faults_power_off(h, NEVER);
    return h;
}

static void power_on(struct host *h)
{
    h->lost = false;
    h->sup.up_at_ms = h->world->now_ms;
}

void scenario_interrupted_replacement(struct world *w)
{
    set_up(w);
    struct host *failed = power_off_follower(w);
    struct host *non_voter = await_demotion(w), *leader = world_find_leader(w);
    run_ms(w, dice_below(&w->dice, 20));
    if (dice_chance(&w->dice, 50)) {
        consensus_kill(leader, true);
    } else {
        lose(non_voter);
        expect_progress(w, 3); /* this stalls if the promotion comes before the demotion */
        power_on(failed);
    }
    expect_live_voters(w);
    faults_end(w, false);
}

/* The standby stays within a few entries of the log, but never has all of it, and no round is short enough. */
static void slow_down_disk(struct host *h)
{
    faults_hit(h, HOST_SLOW_DISK, NEVER);
    h->storage.slow_write_ms = 2 * later(h->world->block_time_ms, NODE_ET_MS);
}

void scenario_slow_standby(struct world *w)
{
    set_up(w);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (!world_is_voter(h))
            slow_down_disk(h);
    struct host *failed = power_off_follower(w);
    expect_no_change(w, delay_ms(w) + SLACK_MS / 2, "no standby has caught up");
    if (dice_chance(&w->dice, 50)) {
        power_on(failed);
        run_ms(w, SLACK_MS / 4);
        lose(find_voter(w));
        expect_progress(w, 3);
    } else {
        for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
            h->storage.slow_until_ms = 0;
        expect_live_voters(w);
    }
    faults_end(w, false);
}

static void expect_vote(struct world *w, const struct host *h, uint64_t limit_ms)
{
    for (const uint64_t end_ms = w->now_ms + limit_ms; !world_is_voter(h); run_ms(w, 100))
        if (w->now_ms > end_ms)
            world_fail(w, "%s does not get its vote back", h->options.server_id);
}

/* The delay of this scenario is longer than SLACK_MS, so a second replacement cannot be what restores the third
 * voter. */
void scenario_failed_promotion(struct world *w)
{
    set_up(w);
    struct host *failed = power_off_follower(w), *standby = await_demotion(w), *leader = world_find_leader(w);
    if (dice_chance(&w->dice, 50)) {
        lose(standby);
    } else {
        standby->lost = true;
        slow_down_disk(standby);
    }
    run_ms(w, 1000);
    if (world_count_voters(w) == VOTERS)
        world_fail(w, "a standby that has failed is promoted");
    if (dice_chance(&w->dice, 50)) {
        expect_vote(w, failed, UNDO_MS);
        expect_no_change(w, delay_ms(w) - UNDO_MS, "the replacement has just been undone");
        power_on(failed);
    } else {
        run_ms(w, dice_below(&w->dice, 2100)); /* The leader fails before the undo, or during it. */
        consensus_kill(leader, true);
        power_on(failed);
        for (const uint64_t end_ms = w->now_ms + SLACK_MS; !are_voters_alive(w); run_ms(w, 100))
            if (w->now_ms > end_ms)
                world_fail(w, "the new leader leaves the third seat vacant");
    }
    expect_live_voters(w);
    expect_progress(w, 3);
    faults_end(w, false);
}

void scenario_replacements_among_faults(struct world *w)
{
    set_up(w);
    faults_plan(w);
    for (unsigned round = 0; round < 3; round++) {
        faults_power_off(find_voter(w), NEVER);
        run_ms(w, dice_below(&w->dice, delay_ms(w)));
        faults_run(w, 1000 + dice_below(&w->dice, 5000));
        faults_end(w, false);
        expect_progress(w, 3);
        expect_good_chain(w);
        expect_live_voters(w);
        expect_settled(w);
    }
}
