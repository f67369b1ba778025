/* Random faults, during which one disk after another is replaced by an older copy of itself: `copied_storage [SEEDS]`.
 * Nothing may be lost, and the cluster must recover without an operator, also after all disks were moved at once. */
#include "raft_sim.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { RESTORES = 6, FAULTS_MS = 2500, RECOVERY_MS = 15000 };

/* Makes `to` hold what is durable on `from`. */
static void copy_disk(struct sim_disk *to, const struct sim_disk *from)
{
    to->term = from->term;
    to->voted_for = from->voted_for;
    to->lost_term = from->lost_term;
    to->lost_index = from->lost_index;
    snapshot_unref(to->snapshot);
    to->snapshot = from->snapshot != NULL ? snapshot_ref(from->snapshot) : NULL;
    logcache_reset(&to->log, from->log.first);
    for (uint64_t index = from->log.first; index <= from->log.last; index++)
        if (logcache_append(&to->log, entry_ref(logcache_get(&from->log, index))) != 0)
            abort();
    to->is_copy = true;
}

/* The node's connections end with its process. */
static void stop_node(struct sim *s, struct sim_node *n)
{
    if (n->driver != NULL)
        sim_node_crash(s, n);
    network_drop_of(&s->network, (unsigned)(n - s->nodes));
    n->up_at_ms = s->now_ms + sim_random(s, 500);
}

static void expect_recovery(struct sim *s)
{
    sim_end_faults(s, 0);
    sim_run_ms(s, RECOVERY_MS, NULL);
    if (sim_leader(s) == NULL)
        sim_fail(s, "there is no leader, although all nodes are up");
    sim_expect_complete(s, sim_leader(s));
    for (unsigned i = 0; i < s->node_count; i++)
        if (s->nodes[i].disk.is_copy)
            sim_fail(s, "node %u has not adopted its copy", i + 1);
}

static void restore_one(struct sim *s)
{
    struct sim_node *n = &s->nodes[sim_random(s, s->node_count)];
    struct sim_disk copy;
    sim_plan_faults(s);
    s->mean_ms[SIM_FAULT_MEMBERS] = s->mean_ms[SIM_FAULT_FREEZE] = 0; /* Both change the members. */
    sim_run_ms(s, sim_random(s, FAULTS_MS), sim_inject_faults);
    sim_disk_init(&copy, &s->dice);
    copy_disk(&copy, &n->disk);
    sim_run_ms(s, sim_random(s, FAULTS_MS), sim_inject_faults);
    if (sim_chance(s, 40))
        expect_recovery(s);
    stop_node(s, n);
    copy_disk(&n->disk, &copy);
    sim_disk_free(&copy);
    if (sim_chance(s, 70))
        sim_run_ms(s, FAULTS_MS, sim_inject_faults);
    expect_recovery(s);
}

static void move_all(struct sim *s)
{
    for (unsigned i = 0; i < s->node_count; i++) {
        stop_node(s, &s->nodes[i]);
        s->nodes[i].disk.is_copy = true;
    }
    sim_plan_faults(s);
    s->mean_ms[SIM_FAULT_MEMBERS] = s->mean_ms[SIM_FAULT_FREEZE] = 0;
    sim_run_ms(s, sim_random(s, FAULTS_MS), sim_inject_faults);
    expect_recovery(s);
}

int main(int argc, char **argv)
{
    static struct sim s;
    const uint64_t seeds = argc > 1 ? strtoull(argv[1], NULL, 10) : 100;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        sim_init(&s, seed);
        s.node_count = 2 + (unsigned)sim_random(&s, SIM_NODES - 1);
        sim_form_cluster(&s, s.node_count);
        for (unsigned i = 0; i < RESTORES; i++)
            restore_one(&s);
        move_all(&s);
        sim_free(&s);
    }
    printf("%" PRIu64 " seeds: no copy has lost an entry\n", seeds);
    return 0;
}
