/* A quorum's clocks agree with each other, and are wrong. */
#include "tests/conductor_simulator/scenarios.h"

#define BEHIND_MS 300000

/* Every follower's clock steps back by the same time. Their op-nodes then drop the leader's gossip too, and none of
 * them would build a block for that long. */
void scenario_slow_clocks(struct world *w)
{
    struct host *leader = expect_calm(w);
    const uint64_t leaders = w->leaders_seen;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (h == leader || h->witness)
            continue;
        faults_hit(h, HOST_CLOCK_JUMPS, NEVER);
        h->jump.by_ms = -BEHIND_MS;
        h->jump.includes_conductor = true;
    }
    run_ms(w, BEHIND_MS / 5);
    if (w->leaders_seen != leaders || w->now_ms > w->last_acked_ms + 2 * w->block_time_ms)
        world_fail(w, "followers with slow clocks have stopped the leader");
    faults_end(w, false);
}
