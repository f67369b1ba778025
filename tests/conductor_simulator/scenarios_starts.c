/* Sequences in which clients reject a start or ignore a stop. The random faults reach them too rarely to guard them. */
#include "tests/conductor_simulator/opnode_internal.h"
#include "tests/conductor_simulator/scenarios.h"

#include <inttypes.h>

#define STEP_MS 40000
/* Until the leader has heard that a node has become able. */
#define NOTICE_MS 3000
#define SLOW_STATUS_MS 250
#define REJECTED_ATTEMPT_MS 900
#define REJECTED_STARTS 4

static bool is_sequencer(const struct host *h)
{
    return world_is_voter(h) && !h->witness;
}

static void fail_after(struct world *w, uint64_t end_ms, const char *what)
{
    if (w->now_ms <= end_ms)
        return;
    describe(w);
    world_fail(w, "%s: %s", what, w->playing);
}

static void reject_starts_except(struct world *w, const struct host *healthy)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h != healthy && is_sequencer(h))
            faults_hit(h, HOST_REFUSES_START, NEVER);
}

/* ---- the leader's client repeats a refused commit, and so never answers the stop ---- */

/* It is a single fault, so check_progress.c allows no more than for a crash. */
void scenario_refused_commits(struct world *w)
{
    struct host *leader = expect_calm(w);
    if (scenarios_find_other_sequencer(w, leader) == NULL)
        return;
    run_ms(w, dice_below(&w->dice, w->block_time_ms));
    faults_hit(leader, HOST_COMMITS_REFUSED, NEVER);
    expect_progress(w, 3);
    faults_end(w, false);
}

/* ---- a client is stopped while it repeats a commit, and its conductor restarts before a second stop fails ---- */

static void wedge_unnoticed(struct host *h)
{
    struct world *w = h->world;
    const uint64_t end_ms = w->now_ms + STEP_MS;
    for (; h->opnode.state != OPNODE_COMMIT; world_step(w))
        fail_after(w, end_ms, "the leader commits nothing");
    faults_cut_off(h, true, true);
    truth_note_accident(w);
    for (world_wake(w); h->opnode.active; world_step(w))
        fail_after(w, end_ms, "a deposed leader's sequencer is not stopped");
    supervisor_kill(h);
    h->sup.up_at_ms = w->now_ms + dice_below(&w->dice, 1000);
    expect_progress(w, 2);
    faults_heal_links(w);
}

/* The new conductor finds the sequencer inactive, so only its commits show that it is wedged. After a restart by its
 * conductor or an operator, it can lead again. */
void scenario_wedged_follower(struct world *w)
{
    struct host *wedged = expect_calm(w);
    if (world_count_voters(w) < 3 || scenarios_find_other_sequencer(w, wedged) == NULL)
        return;
    wedge_unnoticed(wedged);
    bool was_wedged = false;
    for (const uint64_t end_ms = w->now_ms + NOTICE_MS; w->now_ms < end_ms; run_ms(w, 100)) {
        const bool is_wedged = opnode_holds_refused(&wedged->opnode);
        if (is_wedged && was_wedged && wedged->sup.up && wedged->sup_page.ready_reason == READY_OK)
            world_fail(w, "the node is ready although its client is wedged");
        was_wedged |= is_wedged;
    }
    if (w->like->after_failed_commit == FAILED_REPEATS && !was_wedged)
        world_fail(w, "the client is not wedged, so this scenario tests nothing");
    struct host *leader = world_find_leader(w);
    if (leader != NULL && dice_chance(&w->dice, 50))
        supervisor_admin(leader, ADMIN_TRANSFER_TO, wedged->options.server_id);
    expect_progress(w, 3);
    expect_settled(w);
    supervisor_admin(expect_calm(w), ADMIN_TRANSFER_TO, wedged->options.server_id);
    for (const uint64_t end_ms = w->now_ms + STEP_MS; w->truth.sequencer != wedged; run_ms(w, 100))
        fail_after(w, end_ms, "the restarted client does not lead");
}

/* ---- all op-nodes but one reject starts, and the head is rewound in the middle of the stall ---- */

/* The rewind must not make the cluster forget who has failed. With a slow status, each attempt takes 10 s. */
void scenario_rewind_among_rejected_starts(struct world *w)
{
    struct host *leader = expect_calm(w), *healthy = scenarios_find_other_sequencer(w, leader);
    if (healthy == NULL)
        return;
    run_ms(w, (w->l1.confirmations + 3) * w->l1.block_time_ms);
    w->status_ms = (uint64_t)w->like->status_l1_trips * SLOW_STATUS_MS;
    healthy->options.raft_priority = 0;
    reject_starts_except(w, healthy);
    opnode_stop_by_hand(&leader->opnode);
    /* Only the newest origin goes. The healthy op-node is the last to notice, so others get the first attempts. */
    const uint64_t origin = w->l1.blocks[w->blocks[w->chain_head].origin].number;
    faults_hit(healthy, HOST_OP_NODE_HANGS, w->now_ms + NOTICE_MS + dice_below(&w->dice, 10000));
    l1_reorg(w, earlier(L1_REORG_MAX, w->l1.blocks[w->l1.head].number - origin + 1), 1);
    unsigned tried = 0;
    const uint64_t end_ms = w->now_ms + (uint64_t)STEP_MS * w->host_count;
    for (world_wake(w); leader != healthy; world_step(w)) {
        struct host *next = world_find_leader(w);
        fail_after(w, end_ms, "the only op-node that accepts a start never leads");
        if (next == NULL || next == leader)
            continue;
        tried |= 1U << leader->index;
        leader = next;
        if ((tried & 1U << leader->index) != 0 && healthy->truth.chance_ms != 0 &&
            healthy->truth.chance_ms + NOTICE_MS < w->now_ms)
            world_fail(w, "%s gets a second attempt before %s gets its first: %s", leader->options.server_id,
                       healthy->options.server_id, w->playing);
    }
    faults_end(w, false);
    expect_progress(w, 3);
    expect_good_chain(w);
}

/* ---- L1 reorgs and returns, and the op-nodes that have stayed on the old blocks reject starts ---- */

/* Returns false if the run has taken another course. Otherwise the healthy op-node stands on the newest old block that
 * is on L1, and the others on later ones that consensus has discarded. */
static bool reorg_and_return(struct host *healthy)
{
    struct world *w = healthy->world;
    const uint32_t batched = w->l1.blocks[w->l1.head].batched;
    const uint64_t depth = w->l1.blocks[w->l1.head].number - w->l1.blocks[w->blocks[batched].origin].number + 1;
    const uint64_t rewinds = w->rewinds, end_ms = w->now_ms + STEP_MS;
    if (depth + 2 > L1_REORG_MAX)
        return false;
    l1_reorg(w, depth, 0);
    w->l1.batches_from_ms = NEVER; /* otherwise the other op-nodes would follow the replacements */
    while (w->rewinds == rewinds && w->now_ms < end_ms)
        run_ms(w, 100);
    run_ms(w, 500);
    const bool has_returned = l1_return(w);
    w->l1.batches_from_ms = 0;
    while (has_returned && healthy->opnode.head != batched && w->now_ms < end_ms)
        run_ms(w, 100);
    return healthy->opnode.head == batched;
}

/* A leader that cannot know of its fault is right to wait, because the others' blocks are valid. Rejections from before
 * a restart or from an earlier outage tell it nothing. */
static bool knows_its_fault(const struct host *leader)
{
    return leader != NULL && opnode_count_refused_starts(&leader->opnode) >= REJECTED_STARTS;
}

/* Once the head is where the healthy op-node stands, a leader that cannot sequence must make way. If it waits, and then
 * adopts its own higher head, the blocks between have no payloads, and the healthy op-node can never get them. */
static void expect_to_make_way(struct host *healthy)
{
    struct world *w = healthy->world;
    const uint32_t head = healthy->opnode.head;
    const uint64_t acked_count = w->acked_count, end_ms = w->now_ms + STEP_MS;
    uint64_t able_ms = 0;
    for (world_wake(w); w->acked_count == acked_count && w->chain_head == head; world_step(w)) {
        able_ms = healthy->truth.chance_ms != 0 ? w->now_ms - healthy->truth.chance_ms : 0;
        fail_after(w, end_ms, "the only op-node that accepts a start never sequences");
    }
    if (w->blocks[w->chain_head].was_discarded && w->chain_head != head &&
        able_ms > NOTICE_MS + progress_single_fault_ms(w) && knows_its_fault(world_find_leader(w)))
        world_fail(w, "the head leaves %s behind, which has been able to sequence for %" PRIu64 " ms: %s",
                   healthy->options.server_id, able_ms, w->playing);
}

void scenario_return_among_rejected_starts(struct world *w)
{
    (void)expect_calm(w);
    run_ms(w, (w->l1.confirmations + 4) * w->l1.block_time_ms + l1_batch_ms(w));
    struct host *healthy = expect_calm(w), *broken = scenarios_find_other_sequencer(w, healthy);
    reject_starts_except(w, healthy);
    if (broken != NULL && reorg_and_return(healthy)) {
        /* The healthy op-node hangs until the others have had their starts rejected. The operator then spares the run
         * the wait for evidence. */
        const struct block_id head = w->blocks[healthy->opnode.head].id;
        faults_hit(healthy, HOST_OP_NODE_HANGS, NEVER);
        for (const uint64_t end_ms = w->now_ms + STEP_MS; world_find_leader(w) == healthy && w->now_ms < end_ms;)
            run_ms(w, 100);
        run_ms(w, (uint64_t)REJECTED_ATTEMPT_MS * w->host_count);
        struct host *leader = world_find_leader(w);
        if (leader != NULL && !block_is_ancestor(w, healthy->opnode.head, w->chain_head))
            operator_adopt_head(leader, &head, true);
        run_ms(w, 100);
        faults_end_on(healthy);
        if (w->chain_head == healthy->opnode.head && knows_its_fault(leader))
            expect_to_make_way(healthy);
    }
    faults_end(w, false);
    expect_progress(w, 3);
    expect_good_chain(w);
}
