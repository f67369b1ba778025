/* The faults of op-batcher and its host. The rules of check_batcher.c apply on top of what these scenarios expect. */
#include "tests/conductor_simulator/operator_orders.h"
#include "tests/conductor_simulator/scenarios.h"

#include <inttypes.h>

/* The limits in docs/batcher.md. */
#define RESTART_MS 5000
#define MOVE_MS 30000
#define SAFE_MS 90000
#define RETURN_MS 10000
/* A fault that only time reveals, and the wait before the first move for it. */
#define HIDDEN_FAULT_MS 360000
#define COMMON_FAULT_MS 360000
#define COMMON_FAULT_MOVES 6
#define REACT_MS 20000

static struct host *expect_calm_holder(struct world *w)
{
    (void)expect_calm(w);
    return expect_one_batcher(w, MOVE_MS);
}

static void expect_safe(struct world *w, uint32_t block, uint64_t end_ms)
{
    for (; !block_is_ancestor(w, block, w->l1.blocks[w->l1.head].batched); run_ms(w, 100))
        if (w->now_ms > end_ms)
            world_fail(w, "the safe head does not pass the fault: %s", w->playing);
}

static void restart(struct host *h)
{
    supervisor_kill(h);
    h->sup.up_at_ms = h->world->now_ms + dice_below(&h->world->dice, 1000);
}

void scenario_lost_holder(struct world *w)
{
    struct host *holder = expect_calm_holder(w);
    const uint64_t begin_ms = w->now_ms, kind = dice_below(&w->dice, 3);
    if (holder == NULL || truth_count_sequencers(w) < 2)
        return;
    holder->lost = true;
    if (kind == 0) {
        faults_power_off(holder, NEVER);
    } else if (kind == 1) {
        faults_cut_off(holder, true, true);
    } else {
        faults_hit(holder, HOST_CONSENSUS_FREEZES, NEVER);
        faults_hit(holder, HOST_SUPERVISOR_FREEZES, NEVER);
        faults_hit(holder, HOST_OP_NODE_HANGS, NEVER);
    }
    const struct host *successor = expect_one_batcher(w, MOVE_MS);
    expect_safe(w, w->last_acked, begin_ms + SAFE_MS);
    const uint64_t starts = w->batchers.starts;
    faults_end(w, false);
    const bool has_stayed = expect_one_batcher(w, RETURN_MS) == successor;
    expect_settled(w);
    if (!has_stayed || w->batchers.starts != starts)
        world_fail(w, "the return of %s disturbs op-batcher", holder->options.server_id);
}

void scenario_batcher_stays(struct world *w)
{
    struct host *holder = expect_calm_holder(w);
    const uint64_t starts = w->batchers.starts;
    if (holder == NULL)
        return;
    for (unsigned round = 0; round < 8; round++) {
        struct host *leader = expect_calm(w), *h = dice_chance(&w->dice, 50) ? holder : leader;
        const uint64_t what = dice_below(&w->dice, 6);
        if (what == 0)
            consensus_kill(h, true);
        else if (what == 1)
            health_kill(h);
        else if (what == 2)
            rpc_kill(h);
        else if (what == 3 && leader != holder)
            restart(leader);
        else
            supervisor_admin(leader, ADMIN_TRANSFER, "");
        run_ms(w, 2000);
    }
    if (expect_calm_holder(w) != holder || w->batchers.starts != starts)
        world_fail(w, "op-batcher is restarted by changes of leader, or by restarts of workers");
    batcher_exit(holder, "exit code 0");
    if (expect_one_batcher(w, RESTART_MS) != holder)
        world_fail(w, "op-batcher moves after a single exit");
}

static void break_batcher(struct host *h, uint64_t kind)
{
    struct sim_batcher *b = batcher_of(h);
    b->fails_start = kind == 1;
    b->hangs = kind == 2;
    b->does_not_land = kind == 3;
    if (b->up && b->fails_start)
        batcher_exit(h, "exit code 1");
}

void scenario_batcher_fails(struct world *w)
{
    struct host *holder = expect_calm_holder(w);
    if (holder == NULL)
        return;
    const uint64_t kind = 1 + dice_below(&w->dice, 3), moves = w->batchers.moves;
    const bool is_common = dice_chance(&w->dice, 40);
    for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++)
        break_batcher(h, is_common || h == holder ? kind : 0);
    const uint64_t leaders = w->leaders_seen;
    run_ms(w, is_common ? COMMON_FAULT_MS : 2000);
    if (w->batchers.moves > moves + COMMON_FAULT_MOVES)
        world_fail(w, "op-batcher moves %" PRIu64 " times for a common fault", w->batchers.moves - moves);
    for (struct host *h = w->hosts; is_common && h < w->hosts + w->machine_count; h++)
        break_batcher(h, 0);
    if (expect_one_batcher(w, is_common ? BATCHER_RECOVERY_MS : HIDDEN_FAULT_MS) != NULL)
        expect_safe(w, w->last_acked, w->now_ms + SAFE_MS);
    if (w->leaders_seen != leaders)
        world_fail(w, "a fault of op-batcher has moved leadership");
    break_batcher(holder, 0);
}

void scenario_batcher_is_stopped(struct world *w)
{
    struct host *holder = expect_calm_holder(w);
    if (holder == NULL)
        return;
    w->orders.withholds = dice_chance(&w->dice, 50);
    if (dice_chance(&w->dice, 40) && truth_count_sequencers(w) > 1) /* It misses the order. */
        faults_cut_off(holder, true, true);
    run_ms(w, dice_below(&w->dice, 3000));
    operator_give_order(w, w->orders.withholds ? ORDER_VERB_HALT : ORDER_VERB_DRAIN, NULL);
    for (unsigned round = 0; round < 2; round++) {
        const bool restarts_all = dice_chance(&w->dice, 50);
        for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
            if (h->sup.up && (restarts_all || dice_chance(&w->dice, 30)))
                restart(h);
        faults_heal_links(w);
        run_ms(w, REACT_MS);
        for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
            if (batcher_of(h)->up)
                world_fail(w, "%s runs op-batcher against an order", h->options.server_id);
    }
    operator_give_order(w, w->orders.withholds ? ORDER_VERB_END_HALT : ORDER_VERB_UNDRAIN, NULL);
    expect_progress(w, 2);
    (void)expect_one_batcher(w, MOVE_MS);
}

/* The other scenarios' faults rarely last long enough for a move. */
void scenario_batcher_among_faults(struct world *w)
{
    faults_plan(w);
    for (unsigned round = 2; round > 0; round--) {
        struct host *holder = expect_one_batcher(w, BATCHER_RECOVERY_MS), *leader = world_find_leader(w);
        const uint64_t what = dice_below(&w->dice, 4);
        if (what == 0 && leader != NULL) {
            w->batchers.excused_ms = w->now_ms;
            supervisor_admin(leader, dice_chance(&w->dice, 50) ? ADMIN_BATCHER_MOVE : ADMIN_BATCHER_RESTART, "");
        } else if (what < 3 && holder != NULL) {
            faults_cut_off(holder, true, what == 1);
            truth_note_accident(w);
            run_ms(w, dice_below(&w->dice, 20000));
        }
        faults_run(w, 2000 + dice_below(&w->dice, 10000));
        faults_end(w, round == 1 && dice_chance(&w->dice, 40));
        expect_progress(w, 3);
        expect_good_chain(w);
    }
}
