/* Faults that elect a new leader without the old one noticing: `lease_faults SEEDS`. Random faults rarely line up like
 * this. sim_check_leases fails the run if the old leader's lease outlasts the failover. */
#include "raft_sim.h"

#include <stdio.h>
#include <stdlib.h>

#define ET ((uint64_t)SIM_ET_MS)

static void isolate(struct sim *s, unsigned node)
{
    for (unsigned i = 0; i < s->node_count; i++)
        s->network.cut[node][i] = s->network.cut[i][node] = true;
}

/* The queue grows slowly, so that the leader never misses a quorum. Then its own packets stop getting out. */
static void delay_replies(struct sim *s, unsigned leader)
{
    for (const uint64_t ms = sim_random(s, 15 * ET); s->network.queue_ms[leader] < ms; s->network.queue_ms[leader]++)
        sim_run_ms(s, 2, NULL);
    for (unsigned i = 0; i < s->node_count; i++)
        s->network.cut[leader][i] = true;
}

static void freeze_behind_a_queue(struct sim *s, unsigned leader)
{
    delay_replies(s, leader);
    s->nodes[leader].frozen_until_ms = s->now_ms + sim_random(s, 4 * ET);
}

/* The target reads TimeoutNow after the leader has aborted the transfer and renewed its lease. */
static void delay_transfer(struct sim *s, unsigned leader)
{
    struct sim_node *target = &s->nodes[(leader + 1) % s->node_count];
    const uint64_t frozen_ms = 2 * ET + sim_random(s, ET);
    target->frozen_until_ms = s->now_ms + frozen_ms;
    driver_transfer(s->nodes[leader].driver, s->now_ms, target->id, false);
    sim_run_ms(s, frozen_ms, NULL);
    if (!sim_claims_leadership(s, &s->nodes[leader]))
        sim_fail(s, "the lease does not return after an aborted transfer");
    for (unsigned i = 0; i < s->node_count; i++)
        s->network.cut[i][leader] = true;
}

/* A minority has lost the leader and campaigns. One more follower restarts, and votes for it at once. */
static void restart_follower(struct sim *s, unsigned leader)
{
    struct sim_node *follower = &s->nodes[(leader + 1) % s->node_count];
    for (unsigned i = 0; i < s->node_count / 2; i++)
        s->network.cut[leader][(leader + 2 + i) % s->node_count] = true;
    sim_run_ms(s, 10 * ET + sim_random(s, ET), NULL);
    isolate(s, leader);
    sim_node_crash(s, follower);
}

static void run(void (*fault)(struct sim *s, unsigned leader), unsigned voters, uint64_t seed)
{
    static struct sim s;
    sim_init(&s, seed);
    s.node_count = voters;
    sim_form_cluster(&s, voters);
    sim_run_ms(&s, 20 * ET, NULL);
    const struct sim_node *old = sim_leader(&s);
    if (old == NULL || !sim_claims_leadership(&s, old))
        sim_fail(&s, "no node holds a lease before the fault");
    fault(&s, (unsigned)(old - s.nodes));
    sim_run_ms(&s, 30 * ET, NULL);
    const struct sim_node *next = sim_leader(&s);
    if (next == NULL || next == old || !sim_claims_leadership(&s, next))
        sim_fail(&s, "no other node holds a lease after the fault");
    sim_free(&s);
}

int main(int argc, char **argv)
{
    const uint64_t seeds = argc > 1 ? strtoull(argv[1], NULL, 10) : 10;
    for (uint64_t seed = 1; seed <= seeds; seed++)
        for (unsigned voters = 3; voters <= SIM_NODES; voters += 2) {
            run(delay_replies, voters, seed);
            run(freeze_behind_a_queue, voters, seed);
            run(delay_transfer, voters, seed);
            run(restart_follower, voters, seed);
        }
    puts("no two leases overlapped");
    return 0;
}
