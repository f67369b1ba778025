/* Faults that begin during a commit. */
#include "tests/conductor_simulator/scenarios.h"

#include <inttypes.h>

#define ELECTIONS 5
#define WAIT_MS 40000
/* op-node waits 1 s for a commit. The rest of that time is for the answer to reach it. */
#define IN_TIME_MS 950

static void step_until(struct world *w, uint64_t end_ms, const char *problem)
{
    if (w->now_ms > end_ms)
        world_fail(w, "%s", problem);
    world_step(w);
}

static bool is_replaced(struct world *w, const struct host *leader)
{
    const struct host *newest = world_find_leader(w);
    return newest != NULL && newest != leader;
}

/* The leader's entries reach the followers, but their replies are lost until they have elected another leader. */
static void interrupt_commit(struct world *w, struct host *leader)
{
    const uint64_t end_ms = w->now_ms + WAIT_MS;
    while (leader->opnode.state != OPNODE_COMMIT)
        step_until(w, end_ms, "the leader commits nothing");
    const struct sim_block *block = &w->blocks[leader->opnode.built];
    const uint64_t in_time_ms = w->now_ms + IN_TIME_MS;
    faults_cut_off(leader, false, true);
    truth_note_accident(w);
    world_wake(w);
    while (!is_replaced(w, leader))
        step_until(w, end_ms, "no other leader is elected");
    faults_heal_links(w);
    world_wake(w);
    while (w->now_ms < in_time_ms && leader->cons.up) {
        if (block->acked_ms == 0 && block_index_has(state_block_index(leader->node->core.state), &block->id))
            world_fail(w, "%s applies block %" PRIu64 " in time, but does not acknowledge it",
                       leader->options.server_id, block->id.number);
        world_step_until(w, in_time_ms);
    }
}

void scenario_election_during_commit(struct world *w)
{
    for (unsigned i = 0; i < ELECTIONS; i++) {
        struct host *leader = expect_calm(w);
        if (world_count_voters(w) < 3 || scenarios_find_other_sequencer(w, leader) == NULL)
            return;
        interrupt_commit(w, leader);
        expect_progress(w, 3);
    }
}
