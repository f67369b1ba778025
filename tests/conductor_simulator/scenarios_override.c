/* An operator overrides the conductors, and lets one op-node sequence past the consensus head. */
#include "tests/conductor_simulator/opnode_internal.h"
#include "tests/conductor_simulator/scenarios.h"

#define BRING_BACK_MS 40000

static void tell_override(struct host *h, bool on)
{
    h->opnode.overridden = on;
    supervisor_admin(h, ADMIN_OVERRIDE, on ? "on" : "");
}

static void stop_sequencers(struct world *w)
{
    for (unsigned i = 0; i < w->host_count; i++)
        if (w->hosts[i].opnode.active)
            opnode_stop_by_hand(&w->hosts[i].opnode);
}

/* Its op-node has all that was acknowledged. */
static struct host *find_on_top(struct world *w)
{
    struct host *best = NULL;
    for (unsigned i = 0; i < w->host_count; i++) {
        struct host *h = &w->hosts[i];
        if (world_is_voter(h) && !h->witness && opnode_is_able(&h->opnode) &&
            block_is_ancestor(w, w->last_acked, h->opnode.head))
            best = h;
    }
    return best;
}

/* A majority of the voters has an op-node, so that its word can count. */
static bool is_mostly_able(const struct world *w)
{
    unsigned voters = 0, able = 0;
    for (unsigned i = 0; i < w->host_count; i++) {
        voters += world_is_voter(&w->hosts[i]);
        able += world_is_voter(&w->hosts[i]) && !w->hosts[i].witness;
    }
    return able > voters / 2;
}

/* The other machines come back, and stay paused until their op-nodes have the operator's blocks. */
static void bring_back(struct world *w, const struct host *ahead)
{
    for (unsigned i = 0; i < w->host_count; i++) {
        w->hosts[i].options.paused = true;
        if (!w->hosts[i].absent && !w->hosts[i].powered)
            w->hosts[i].sup.up_at_ms = w->now_ms + dice_below(&w->dice, 1000);
    }
    world_wake(w);
    for (uint64_t end = w->now_ms + BRING_BACK_MS, behind = 1; behind > 0; world_step(w)) {
        behind = 0;
        for (unsigned i = 0; i < w->host_count; i++) {
            const struct host *h = &w->hosts[i];
            if (!h->absent && !h->witness)
                behind += w->blocks[h->opnode.head].id.number + 1 < w->blocks[ahead->opnode.head].id.number;
        }
        if (w->now_ms <= end)
            continue;
        describe(w);
        world_fail(w, "an op-node does not get the operator's blocks");
    }
}

void scenario_override(struct world *w)
{
    expect_settled(w);
    for (unsigned i = 0; i < w->host_count; i++)
        if (!w->hosts[i].absent)
            supervisor_admin(&w->hosts[i], ADMIN_PAUSE, "");
    run_ms(w, 200);
    stop_sequencers(w);
    run_ms(w, 3000);
    struct host *h = find_on_top(w);
    if (h != NULL && is_mostly_able(w)) {
        bool outage = dice_chance(&w->dice, 50);
        world_log(w, h, "---- override");
        for (unsigned i = 0; outage && i < w->host_count; i++)
            if (&w->hosts[i] != h && !w->hosts[i].absent && dice_chance(&w->dice, 60))
                faults_power_off(&w->hosts[i], NEVER);
        tell_override(h, true);
        h->opnode.active = true;
        opnode_schedule(&h->opnode);
        run_ms(w, 3000 + dice_below(&w->dice, 20000));
        bring_back(w, h);
        stop_sequencers(w);
        run_ms(w, 1500);
        tell_override(h, false);
    }
    for (unsigned i = 0; i < w->host_count; i++)
        w->hosts[i].options.paused = false;
    faults_end(w, false);
    expect_progress(w, 3);
}
