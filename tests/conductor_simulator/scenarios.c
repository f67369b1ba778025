/* The scenarios, of which each seed runs one. In most, times with many faults and times without take turns. */
#include "tests/conductor_simulator/scenarios.h"
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SHARES 10000
#define HOUR_MS UINT64_C(3600000)
/* A long run ends early at this log index, which takes about an hour at 200 ms blocks. */
#define LONG_RUN_ENTRIES 15000
#define GENTLE_GAP_MS 3000
/* So soon after a leader has gone, a node that is ready leads. */
#define ELECTION_MS 4000
/* So soon after a block is acknowledged, the followers have it without gossip. */
#define FED_MS 1000
/* A block may just miss one feed. A feed reads two statuses, and each may wait for that of a health check. */
#define FED_STATUSES 8
#define JOIN_MS 30000
/* The share of the other scenarios' seeds that have a managed op-batcher. */
#define BATCHER_PERCENT 15
/* The other node may have to start first, and its health must be checked. A leader that is not ready waits ten seconds
 * for it. */
#define TRANSFER_MS 20000

struct host *scenarios_find_other_sequencer(struct world *w, const struct host *leader)
{
    unsigned first = (unsigned)dice_below(&w->dice, w->host_count);
    for (unsigned i = 0; i < w->host_count; i++) {
        struct host *h = &w->hosts[(first + i) % w->host_count];
        if (h != leader && world_is_voter(h) && !h->witness)
            return h;
    }
    return NULL;
}

/* ---- many faults, then none, in turn ---- */

static void scenario_many_faults(struct world *w)
{
    w->playing = "many faults";
    faults_plan(w);
    for (unsigned round = 1 + (unsigned)dice_below(&w->dice, 3); round > 0; round--) {
        faults_run(w, 1000 + dice_below(&w->dice, 5000));
        faults_end(w, round > 1 || dice_chance(&w->dice, 40));
        expect_progress(w, 3);
        expect_good_chain(w);
    }
}

/* Backoffs, suspicions and the memory of slow blocks carry over from one incident to the next, or must have expired. */
static void scenario_hours(struct world *w)
{
    uint64_t end_ms = w->now_ms + 2 * HOUR_MS + dice_below(&w->dice, HOUR_MS);
    while (w->now_ms < end_ms && w->cluster->agreement.max_applied < LONG_RUN_ENTRIES) {
        if (dice_chance(&w->dice, 30))
            scenario_many_faults(w);
        else
            scenario_single_fault(w);
        faults_end(w, false);
        expect_settled(w);
        run_ms(w, dice_below(&w->dice, dice_chance(&w->dice, 30) ? 700000 : 60000));
    }
}

/* ---- the crash of rpcd or healthd, or a supervisor that stands still: leadership stays, and at most one commit is
 * tried again ---- */

static void scenario_gentle_faults(struct world *w, bool freezes)
{
    faults_plan_gently(w, freezes);
    run_ms(w, 5000);
    uint64_t leaders = w->leaders_seen;
    w->longest_gap_ms = 0;
    faults_run(w, 20000);
    faults_end(w, false);
    if (w->leaders_seen != leaders)
        world_fail(w, "leadership changed although %s",
                   freezes ? "only supervisors stood still" : "only rpcd and healthd failed");
    if (w->longest_gap_ms > 2 * w->block_time_ms + GENTLE_GAP_MS)
        world_fail(w, "the chain stood still for %" PRIu64 " ms, for nothing", w->longest_gap_ms);
}

/* ---- who leads next: not a paused node, nor one whose supervisor hangs, while another one could ---- */

/* The first one; an old leader may not know of the next one yet. */
static struct host *find_leader(struct world *w)
{
    for (unsigned i = 0; i < w->host_count; i++)
        if (w->hosts[i].cons.up && core_view(&w->hosts[i].node->core).leader_ready)
            return &w->hosts[i];
    return NULL;
}

/* All voters have the same log, and nothing is under way. */
static bool is_level(const struct world *w)
{
    uint64_t last = 0;
    for (const struct packet *p = w->network.packets; p != NULL; p = p->next)
        if (p->msg.kind == WIRE_APPEND && p->msg.append.entry != NULL)
            return false;
    for (unsigned i = 0; i < w->host_count; i++) {
        const struct host *h = &w->hosts[i];
        if (!world_is_voter(h))
            continue;
        struct driver_view v = core_view(&h->node->core);
        if (last == 0)
            last = v.last_index;
        if (v.last_index != last || v.durable_index != last)
            return false;
    }
    return true;
}

static bool can_sequence(const struct host *h)
{
    return world_is_voter(h) && !h->witness && h->sup_page.ready_reason == READY_OK;
}

static bool is_hung(const struct host *h)
{
    return h->sup.frozen_until_ms == NEVER;
}

/* Pauses some of the others, or their supervisors hang; false: nobody would be left. */
static bool pause_some(struct world *w, const struct host *leader)
{
    unsigned able = 0, left, paused = 0;
    for (unsigned i = 0; i < w->host_count; i++)
        able += &w->hosts[i] != leader && can_sequence(&w->hosts[i]);
    left = able;
    for (unsigned i = 0; i < w->host_count; i++) {
        struct host *h = &w->hosts[i];
        if (h == leader || !can_sequence(h) || left == 1 || dice_chance(&w->dice, 30))
            continue;
        if (dice_chance(&w->dice, 30))
            h->sup.frozen_until_ms = NEVER;
        else
            supervisor_admin(h, ADMIN_PAUSE, "");
        left--;
        paused++;
    }
    return paused > 0;
}

static void scenario_succession(struct world *w)
{
    expect_settled(w);
    struct host *leader = find_leader(w);
    if (leader == NULL || !pause_some(w, leader))
        return;
    run_ms(w, 2000 + dice_below(&w->dice, 1000));
    for (uint64_t end = w->now_ms + 5000; !is_level(w) && w->now_ms < end;)
        world_step(w);
    if (!is_level(w) || find_leader(w) != leader)
        return;
    world_log(w, leader, "---- the leader goes");
    if (dice_chance(&w->dice, 50))
        faults_power_off(leader, NEVER);
    else
        leader->cons.frozen_until_ms = w->now_ms + UINT64_C(2) * ELECTION_MS;
    world_wake(w);
    struct host *next = NULL;
    for (uint64_t end = w->now_ms + ELECTION_MS; next == NULL || next == leader; world_step(w)) {
        next = find_leader(w);
        if (next == leader && leader->cons.frozen_until_ms <= w->now_ms)
            break;
        for (unsigned i = 0; next == leader && i < w->host_count; i++)
            if (&w->hosts[i] != leader && w->hosts[i].cons.up && core_view(&w->hosts[i].node->core).leader_ready)
                next = &w->hosts[i];
        if (w->now_ms > end)
            world_fail(w, "nobody leads %d ms after the leader went", ELECTION_MS);
    }
    if (next->sup_page.paused || is_hung(next))
        world_fail(w, "%s leads, which %s, and another one could", next->options.server_id,
                   is_hung(next) ? "hangs" : "is paused");
    expect_progress(w, 2);
    faults_end(w, false);
}

/* ---- no leader that will not sequence, or whose blocks do not get through, keeps what another could use ---- */

/* The others are paused, but for one that lacks the newest blocks: only they can be elected, and only that one can go
 * on. */
static bool leave_it_to_a_paused_one(struct world *w, struct host *leader, struct host *able)
{
    for (unsigned i = 0; i < w->host_count; i++)
        if (&w->hosts[i] != leader && &w->hosts[i] != able && !w->hosts[i].absent)
            supervisor_admin(&w->hosts[i], dice_chance(&w->dice, 50) ? ADMIN_PAUSE : ADMIN_STOP, "");
    faults_power_off(able, NEVER);
    run_ms(w, 3 * w->block_time_ms);
    faults_power_off(leader, NEVER);
    able->sup.up_at_ms = w->now_ms + dice_below(&w->dice, 1000);
    return true;
}

static bool make_useless(struct world *w, struct host *leader, struct host *able)
{
    switch (dice_below(&w->dice, 5)) {
    case 0:
        supervisor_admin(leader, ADMIN_PAUSE, "");
        run_ms(w, dice_below(&w->dice, 2000));
        opnode_stop_by_hand(&leader->opnode);
        return true;
    case 1:
        supervisor_admin(leader, ADMIN_STOP, "");
        run_ms(w, dice_below(&w->dice, 2000));
        consensus_kill(leader, true);
        return true;
    case 2:
        for (unsigned i = 0; i < 3; i++) {
            rpc_kill(leader);
            run_ms(w, 200 + dice_below(&w->dice, 1000));
        }
        return true;
    case 3:
        leader->sup.frozen_until_ms = NEVER;
        opnode_stop_by_hand(&leader->opnode);
        truth_note_accident(w); /* these are two faults */
        return true;
    default:
        return w->host_count == 3 && leave_it_to_a_paused_one(w, leader, able);
    }
}

static void scenario_useless_leader(struct world *w)
{
    struct host *able = NULL;
    expect_settled(w);
    struct host *leader = find_leader(w);
    for (unsigned i = 0; i < w->host_count; i++)
        if (&w->hosts[i] != leader && can_sequence(&w->hosts[i]))
            able = &w->hosts[i];
    if (leader == NULL || able == NULL || !make_useless(w, leader, able))
        return;
    world_log(w, leader, "---- is of no use as a leader");
    world_wake(w);
    struct host *next = leader;
    for (uint64_t end = w->now_ms + TRANSFER_MS; next == NULL || next == leader || !next->opnode.active;) {
        world_step(w);
        next = find_leader(w);
        if (w->now_ms <= end)
            continue;
        describe(w);
        world_fail(w, "%s leads %d ms after %s became useless", next != NULL ? next->options.server_id : "nobody",
                   TRANSFER_MS, leader->options.server_id);
    }
    expect_progress(w, 2);
    faults_end(w, false);
}

/* ---- gossip fails: the conductors give the followers the blocks, but only for that time ---- */

static void expect_replay(struct world *w, uint64_t within_ms)
{
    uint32_t block = w->last_acked;
    run_ms(w, within_ms + FED_STATUSES * w->status_ms);
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (world_is_voter(h) && !h->witness && !block_is_ancestor(w, block, h->opnode.head))
            world_fail(w, "without gossip, the op-node of %s lags by over %" PRIu64 " ms", h->options.server_id,
                       within_ms);
}

static void scenario_no_gossip(struct world *w)
{
    expect_settled(w);
    w->gossip_loss_percent = 100;
    /* Each sequencer is tried once. Followers first wait for the gossip of each new leader, and then replay at once. */
    const uint64_t begin_ms = w->now_ms, leaders = w->leaders_seen, trial_ms = 6000 + 6 * w->block_time_ms;
    /* Each transfer waits for the end of a block, which counts towards the backoff of 30 s. With many voters, the
     * second round can therefore begin during these checks. */
    const bool is_backoff_short = world_count_voters(w) > 5 && w->block_time_ms > 1000;
    while (w->now_ms < later(begin_ms, w->truth.sequencer_since_ms) + trial_ms + FED_STATUSES * w->status_ms) {
        expect_replay(w, UINT64_C(2) * FED_MS + w->block_time_ms);
        const uint64_t rounds = is_backoff_short && w->now_ms > begin_ms + 30000 ? 2 : 1;
        if (w->leaders_seen > leaders + rounds * world_count_voters(w))
            world_fail(w, "without gossip, leadership keeps moving");
    }
    if (!is_backoff_short)
        expect_replay(w, FED_MS);
    w->gossip_loss_percent = 0;
    run_ms(w, 35000);
    uint64_t fed_count = w->fed_count;
    run_ms(w, 5000);
    if (w->fed_count != fed_count)
        world_fail(w, "blocks are posted although gossip works");
}

/* The answer to a commit gets lost again and again, so that the sequencer replaces committed blocks. */
static void scenario_lost_answers(struct world *w)
{
    expect_settled(w);
    w->gossip_loss_percent = 100;
    for (uint64_t end = w->now_ms + 15000; w->now_ms < end; world_step(w)) {
        struct host *h = find_leader(w);
        if (h == NULL || h->opnode.state != OPNODE_COMMIT || h->node->core.waits == NULL || !dice_chance(&w->dice, 10))
            continue;
        rpc_kill(h);
        h->opnode.commit_deadline_ms = w->now_ms;
        truth_note_accident(w);
        world_wake(w);
    }
    faults_end(w, false);
}

/* ---- a cluster is formed: one bootstraps and stays paused, the others are added, then all are resumed ---- */

static void scenario_bootstrap(struct world *w)
{
    for (unsigned i = 1; i < w->host_count; i++) {
        uint64_t end = w->now_ms + JOIN_MS, moves = operator_count_moves(w);
        operator_join(w, &w->hosts[i]);
        for (; operator_is_busy(w); run_ms(w, 20)) {
            if (operator_count_moves(w) != moves) /* the operator has gone on to another change */
                end = w->now_ms + JOIN_MS;
            moves = operator_count_moves(w);
            if (dice_below(&w->dice, 200) == 0)
                faults_power_off(&w->hosts[dice_below(&w->dice, i + 1)], dice_below(&w->dice, 500));
            if (w->now_ms > end)
                world_fail(w, "%s does not become a voter", w->hosts[i].options.server_id);
        }
    }
    run_ms(w, dice_below(&w->dice, 3000));
    for (unsigned i = 0; i < w->host_count; i++)
        w->hosts[i].options.paused = false; /* the flag is for the forming */
    for (unsigned i = 0; i < w->host_count; i++) {
        supervisor_admin(&w->hosts[i], ADMIN_RESUME, "");
        run_ms(w, dice_below(&w->dice, 1000));
    }
    expect_progress(w, 2);
    scenario_many_faults(w);
}

/* ---- servers with empty disks and --raft.initial-members find each other, under faults ---- */

static bool all_vote(const struct world *w)
{
    for (unsigned i = 0; i < w->host_count; i++)
        if (!world_is_voter(&w->hosts[i]))
            return false;
    return true;
}

static void scenario_listed(struct world *w)
{
    faults_plan(w);
    faults_run(w, dice_below(&w->dice, 15000));
    faults_end(w, false);
    for (uint64_t end = w->now_ms + JOIN_MS; !all_vote(w) || world_find_leader(w) == NULL; run_ms(w, 100))
        if (w->now_ms > end)
            world_fail(w, "the initial members do not form one cluster");
    /* A resume does not outlast a restart while the cluster has no block. */
    for (uint64_t end = w->now_ms + JOIN_MS; !w->has_chain && w->now_ms < end; run_ms(w, 1000))
        for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
            if (h->sup.up && h->sup_page.paused)
                supervisor_admin(h, ADMIN_RESUME, "");
    expect_progress(w, 2);
    expect_good_chain(w);
    scenario_many_faults(w);
}

/* ---- which one a seed plays ---- */

static void scenario_crashes(struct world *w)
{
    scenario_gentle_faults(w, false);
}

static void scenario_freezes(struct world *w)
{
    scenario_gentle_faults(w, true);
}

/* The last one takes the rest. One without a share runs only by its name. */
static const struct scenario SCENARIOS[] = {
    {"rpcd and healthd crash", scenario_crashes, 400, false},
    {"supervisors stand still", scenario_freezes, 300, false},
    {"succession", scenario_succession, 500, false},
    {"an override", scenario_override, 400, false},
    {"a useless leader", scenario_useless_leader, 500, false},
    {"no gossip", scenario_no_gossip, 200, false},
    {"lost answers", scenario_lost_answers, 400, false},
    {"lost blocks", scenario_lost_blocks, 300, false},
    {"a deep loss", scenario_deep_loss, 100, false},
    {"a wrong op-node", scenario_wrong_op_node, 200, false},
    {"a reorg", scenario_reorg, 800, true},
    {"an override during a commit", scenario_override_during_commit, 50, false},
    {"a lost builder", scenario_lost_builder, 30, true},
    {"a leader that misses a reorg", scenario_blind_leader, 0, true},
    {"a reorg in a halt", scenario_reorg_in_halt, 0, true},
    {"a misleading L1", scenario_misleading_l1, 500, true},
    {"a single fault", scenario_single_fault, 1100, false},
    {"slow disks", scenario_slow_disks, 200, false},
    {"a shared fault", scenario_shared_fault, 200, false},
    {"a stall of all", scenario_shared_stall, 100, false},
    {"the limit on the safe lag", scenario_safe_lag, 100, false},
    {"planned handovers", scenario_planned_transfers, 200, false},
    {"an ordered halt", scenario_ordered_halt, 100, false},
    {"a halt by pauses", scenario_halt_by_pauses, 100, false},
    {"an unpaused voter", scenario_unpaused_voter, 100, false},
    {"a drain", scenario_drain, 100, false},
    {"orders among faults", scenario_orders_among_faults, 300, false},
    {"stuck endpoints", scenario_stuck_endpoints, 100, true},
    {"a fork after a reorg", scenario_fork_after_reorg, 50, true},
    {"a heavy block", scenario_heavy_block, 80, false},
    {"a shared slowdown", scenario_shared_slowdown, 100, false},
    {"a slow node", scenario_slow_node, 60, false},
    {"a failed signer", scenario_failed_signer, 60, false},
    {"all signers fail", scenario_all_signers_fail, 30, false},
    {"a follower without gossip", scenario_follower_without_gossip, 40, false},
    {"a clock jump", scenario_clock_jump, 80, false},
    {"a partial partition", scenario_partial_partition, 100, false},
    {"overloaded builders", scenario_overloaded_builders, 20, false},
    {"waiting event loops", scenario_waiting_event_loops, 40, false},
    {"wrong parents", scenario_wrong_parents, 10, false},
    {"hours", scenario_hours, 2, false},
    {"a dead voter", scenario_dead_voter, 100, false},
    {"an interrupted replacement", scenario_interrupted_replacement, 100, false},
    {"slow clocks", scenario_slow_clocks, 20, false},
    {"a slow standby", scenario_slow_standby, 30, false},
    {"a failed promotion", scenario_failed_promotion, 30, false},
    {"replacements among faults", scenario_replacements_among_faults, 100, false},
    {"a lost holder", scenario_lost_holder, 60, false},
    {"op-batcher stays", scenario_batcher_stays, 30, false},
    {"op-batcher fails", scenario_batcher_fails, 10, false},
    {"op-batcher is stopped", scenario_batcher_is_stopped, 40, false},
    {"op-batcher among faults", scenario_batcher_among_faults, 150, false},
    {"an election during a commit", scenario_election_during_commit, 0, false},
    {"refused commits", scenario_refused_commits, 0, false},
    {"a wedged follower", scenario_wedged_follower, 0, false},
    {"a rewind among rejected starts", scenario_rewind_among_rejected_starts, 0, true},
    {"a return of L1 among rejected starts", scenario_return_among_rejected_starts, 0, true},
    {"a restart loop", scenario_restart_loop, 0, false},
    {"restart loops with failed signers", scenario_unpublished_restart_loops, 0, false},
    {"restarts of leaders with failed signers", scenario_unpublished_leaders_restart, 0, false},
    {"endless repairs", scenario_endless_repairs, 0, false},
    {"many faults", scenario_many_faults, SHARES, false},
};

static bool has_non_voter(const struct scenario *s)
{
    return s->run == scenario_dead_voter || s->run == scenario_interrupted_replacement ||
           s->run == scenario_slow_standby || s->run == scenario_failed_promotion ||
           s->run == scenario_replacements_among_faults;
}

unsigned scenarios_hosts_min(const struct scenario *s)
{
    if (s != NULL && s->run == scenario_endless_repairs)
        return 6;
    return s != NULL && has_non_voter(s) ? 4 : 3;
}

static bool can_run(const struct world *w, const struct scenario *s)
{
    return w->host_count >= scenarios_hosts_min(s) && !(s->changes_l1 && w->l1.is_stable) &&
           !(s->run == scenario_safe_lag && w->like->ignores_max_safe_lag);
}

static const struct scenario *choose_scenario(struct world *w)
{
    const struct scenario *s = SCENARIOS;
    for (uint64_t left = dice_below(&w->dice, SHARES); left >= s->share || !can_run(w, s); s++)
        left = left >= s->share ? left - s->share : SHARES - 1;
    return s;
}

const struct scenario *scenarios_find(const char *name)
{
    for (size_t i = 0; i < sizeof SCENARIOS / sizeof *SCENARIOS; i++)
        if (strcmp(SCENARIOS[i].name, name) == 0)
            return &SCENARIOS[i];
    return NULL;
}

static bool needs_posted_batches(const struct scenario *s)
{
    return s->run == scenario_lost_holder || s->run == scenario_batcher_stays || s->run == scenario_batcher_fails ||
           s->run == scenario_batcher_is_stopped;
}

/* Flags must be set before the conductors start. */
static void set_flags(struct host *h, const struct scenario *s)
{
    const struct world *w = h->world;
    if (s->run == scenario_safe_lag) /* the usual lag stays below this limit */
        h->options.max_safe_lag = h->options.safe_interval_ms / w->block_time_ms + w->block_count;
    if (has_non_voter(s))
        h->options.replace_voter_after_ms = s->run == scenario_replacements_among_faults ? 1000 : 20000;
    if (s->run == scenario_failed_promotion)
        h->options.replace_voter_after_ms = 90000;
    if (needs_posted_batches(s)) /* this check would make every node unhealthy while op-batcher is away */
        h->options.safe_enabled = false;
    if (s->run == scenario_overloaded_builders)
        h->options.boost_enabled = true;
    /* A second wrong clock could leave no quorum of clocks that agree, or cancel the jump. */
    if (s->run == scenario_clock_jump || s->run == scenario_slow_clocks)
        h->clock_ms = 0;
    if (s->run == scenario_wedged_follower && h->managed) { /* a managed client would end with its conductor */
        h->managed = false;
        h->opnode.up_at_ms = h->sup.up_at_ms;
    }
    if (s->run == scenario_return_among_rejected_starts) { /* such a follower stays on orphaned blocks */
        h->opnode.follows_source = true;
        h->opnode.gaps = GAPS_STAY;
    }
    if (s->run == scenario_fork_after_reorg && !w->like->keeps_lost_origins) {
        h->endpoint = (struct endpoint){0};
        h->options.l1_rpc[0] = '\0';
        h->opnode.poll_period_ms = w->l1.block_time_ms;
    }
    if (s->run == scenario_stuck_endpoints || s->run == scenario_rewind_among_rejected_starts) {
        h->endpoint = (struct endpoint){.source = &h->endpoint.own};
        snprintf(h->options.l1_rpc, sizeof h->options.l1_rpc, "http://l1");
    }
}

void scenarios_run(struct world *w, const struct scenario *chosen)
{
    if (w->begin == BEGIN_BOOTSTRAP) {
        scenario_bootstrap(w);
    } else if (w->begin == BEGIN_LISTED) {
        scenario_listed(w);
    } else {
        const struct scenario *s = chosen != NULL ? chosen : choose_scenario(w);
        for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
            set_flags(h, s);
        w->batchers.feeds_l1 = needs_posted_batches(s);
        if (w->batchers.feeds_l1 || s->run == scenario_batcher_among_faults ||
            (chosen == NULL && dice_chance(&w->dice, BATCHER_PERCENT)))
            batcher_choose_candidates(w, w->batchers.feeds_l1);
        run_ms(w, 500);
        expect_progress(w, 2);
        (void)expect_one_batcher(w, BATCHER_RECOVERY_MS);
        w->playing = s->name;
        s->run(w);
    }
    expect_settled(w);
    (void)expect_one_batcher(w, BATCHER_RECOVERY_MS);
}
