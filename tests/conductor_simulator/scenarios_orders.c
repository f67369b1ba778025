/* Halts and drains. The invariants of check_orders.c apply on top of what these scenarios expect. */
#include "tests/conductor_simulator/operator_orders.h"
#include "tests/conductor_simulator/scenarios.h"

/* Longer than a member's last report stays fresh. */
#define SILENCE_MS 3000
/* Enough to finish a block, notice a stopped sequencer, or elect a leader and start its sequencer. */
#define REACT_MS 8000

static void restart(struct host *h)
{
    supervisor_kill(h);
    h->sup.up_at_ms = h->world->now_ms + dice_below(&h->world->dice, 1000);
}

/* The other members do not hear it until bring_back(). */
static void silence(struct host *h)
{
    switch (dice_below(&h->world->dice, 3)) {
    case 0:
        faults_hit(h, HOST_CONSENSUS_FREEZES, NEVER);
        break;
    case 1:
        faults_cut_off(h, true, true);
        break;
    default:
        supervisor_kill(h);
        break;
    }
}

/* Unlike faults_end(), this resumes nobody. */
static void bring_back(struct host *h)
{
    faults_heal_links(h->world);
    faults_end_on(h);
    if (!h->sup.up)
        h->sup.up_at_ms = h->world->now_ms;
}

/* A member that was once resumed reports another pause state than one that was never paused. */
static void resume_some(struct world *w)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (dice_chance(&w->dice, 50))
            supervisor_admin(h, ADMIN_RESUME, "");
}

/* Restarts one conductor or all of them, or transfers leadership. */
static void disturb(struct world *w)
{
    const uint64_t what = dice_below(&w->dice, 3);
    const struct host *chosen = faults_any_host(w);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (what == 0)
            supervisor_admin(h, ADMIN_TRANSFER, "");
        else if (h->sup.up && (what == 1 || h == chosen))
            restart(h);
    }
}

/* ---- a halt outlasts restarts and the return of a member that has missed it ---- */

static void expect_lasting_halt(struct world *w, enum halt_kind kind, struct host *away)
{
    run_ms(w, REACT_MS);
    const uint64_t starts = w->starts, acked_count = w->acked_count;
    for (unsigned round = 0; round < 3; round++) {
        for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
            if (h->opnode.up && h->opnode.active)
                world_fail(w, "%s sequences during a halt", h->options.server_id);
        if (round == 1 && away != NULL)
            bring_back(away);
        else
            disturb(w);
        if (kind == HALT_ORDERED)
            resume_some(w); /* conductor_resume must not end it */
        run_ms(w, REACT_MS);
        if (w->orders.halt != kind || w->starts != starts || w->acked_count != acked_count)
            world_fail(w, "the chain does not stay halted: %s", w->playing);
    }
}

/* Returns the follower; NULL: all stay. */
static struct host *perhaps_silence_follower(struct world *w, const struct host *leader)
{
    struct host *away = dice_chance(&w->dice, 50) ? scenarios_find_other_sequencer(w, leader) : NULL;
    if (away != NULL)
        silence(away);
    run_ms(w, 10 + dice_below(&w->dice, SILENCE_MS));
    return away;
}

void scenario_ordered_halt(struct world *w)
{
    struct host *leader = expect_calm(w), *away = perhaps_silence_follower(w, leader);
    /* Nobody stops the sequencer then, so consensus must reject its blocks. */
    if (dice_chance(&w->dice, 50))
        faults_hit(leader, HOST_SUPERVISOR_FREEZES, w->now_ms + 2 * w->block_time_ms);
    operator_give_order(w, ORDER_VERB_HALT, NULL);
    expect_lasting_halt(w, HALT_ORDERED, away);
    operator_give_order(w, ORDER_VERB_END_HALT, NULL);
    expect_progress(w, 3);
}

void scenario_halt_by_pauses(struct world *w)
{
    resume_some(w);
    struct host *leader = expect_calm(w), *away = perhaps_silence_follower(w, leader);
    const bool restarts_at_once = dice_chance(&w->dice, 50);
    operator_pause_all(w, away);
    run_ms(w, restarts_at_once ? SILENCE_MS : dice_below(&w->dice, SILENCE_MS));
    opnode_stop_by_hand(&leader->opnode);
    if (restarts_at_once && leader->managed)
        restart(leader);
    expect_lasting_halt(w, HALT_PAUSED, away);
    supervisor_admin(leader, ADMIN_RESUME, "");
    expect_progress(w, 3);
    faults_end(w, false);
}

/* ---- one voter is not paused, and is silent for a while: it must still take over after a crash ---- */

void scenario_unpaused_voter(struct world *w)
{
    resume_some(w);
    struct host *leader = expect_calm(w), *unpaused = scenarios_find_other_sequencer(w, leader);
    const bool is_silent_first = dice_chance(&w->dice, 50);
    if (unpaused == NULL)
        return;
    if (is_silent_first)
        silence(unpaused);
    run_ms(w, dice_below(&w->dice, SILENCE_MS));
    operator_pause_all(w, unpaused);
    run_ms(w, 1000);
    if (!is_silent_first)
        silence(unpaused);
    run_ms(w, SILENCE_MS);
    /* With a voter that has been silent since before the pauses, a crash looks like a halt with one member down. */
    const bool is_back_first = is_silent_first || dice_chance(&w->dice, 50);
    if (is_back_first) {
        bring_back(unpaused);
        run_ms(w, SILENCE_MS);
        expect_progress(w, 5);
    }
    if (is_back_first && dice_chance(&w->dice, 50))
        opnode_stop_by_hand(&leader->opnode);
    else
        opnode_kill(&leader->opnode, SILENCE_MS, 0);
    run_ms(w, REACT_MS);
    bring_back(unpaused);
    expect_progress(w, 3);
    faults_end(w, false);
}

/* ---- a drained leader transfers leadership, and stays out until it is undrained ---- */

void scenario_drain(struct world *w)
{
    struct host *drained = expect_calm(w);
    if (scenarios_find_other_sequencer(w, drained) == NULL)
        return;
    operator_give_order(w, ORDER_VERB_DRAIN, drained);
    run_ms(w, REACT_MS);
    for (unsigned round = 0; round < 3; round++) {
        expect_progress(w, 3);
        if (world_find_leader(w) == drained)
            world_fail(w, "%s is drained, and leads although another voter could", drained->options.server_id);
        disturb(w);
        for (const uint64_t end_ms = w->now_ms + REACT_MS; w->now_ms < end_ms; run_ms(w, 50))
            if (drained->opnode.up && drained->opnode.active)
                world_fail(w, "%s is drained, and sequences", drained->options.server_id);
    }
    operator_give_order(w, ORDER_VERB_UNDRAIN, drained);
    supervisor_admin(expect_calm(w), ADMIN_TRANSFER_TO, drained->options.server_id);
    run_ms(w, REACT_MS);
    if (w->truth.sequencer != drained)
        world_fail(w, "%s is undrained, and does not take over", drained->options.server_id);
}

/* ---- orders at random among all other faults ---- */

static void give_any_order(struct world *w)
{
    static const enum order_verb VERBS[] = {ORDER_VERB_HALT, ORDER_VERB_END_HALT, ORDER_VERB_DRAIN, ORDER_VERB_UNDRAIN,
                                            ORDER_VERB_HALT_BY_PAUSING};
    const enum order_verb verb = VERBS[dice_below(&w->dice, sizeof VERBS / sizeof *VERBS)];
    if (verb == ORDER_VERB_HALT_BY_PAUSING)
        operator_pause_all(w, NULL);
    else
        (void)operator_send_order(w, verb,
                                  verb == ORDER_VERB_DRAIN || verb == ORDER_VERB_UNDRAIN ? faults_any_host(w) : NULL);
}

void scenario_orders_among_faults(struct world *w)
{
    faults_plan(w);
    for (uint64_t left = 2 + dice_below(&w->dice, 5); left > 0; left--) {
        give_any_order(w);
        faults_run(w, dice_below(&w->dice, 2000));
    }
    faults_end(w, false);
    operator_give_order(w, ORDER_VERB_END_HALT, NULL);
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->orders.is_drained)
            operator_give_order(w, ORDER_VERB_UNDRAIN, h);
    expect_progress(w, 3);
    expect_good_chain(w);
}
