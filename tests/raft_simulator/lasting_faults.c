/* Faults that do not end: `lasting_faults SEEDS`. The cluster must have a leader that commits all the same, and within
 * a stated time. An election timeout is SIM_ET_MS here, a third of the product's default. */
#include "raft_sim.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define ET SIM_ET_MS
#define ALL SIM_NODES

enum event {
    KILL,
    KILL_AFTER_A_RESTART,
    HANG,
    TRANSFER,
    TRANSFER_AND_DIE,
    STEP_DOWN,
    STEP_DOWN_WITH_A_MINORITY_DOWN,
    ELECT_ONE_WHOSE_ENTRIES_ARE_LOST
};

struct scenario {
    const char *name;
    enum event event;
    unsigned slow_count, write_ms; /* followers first */
    unsigned delay_ms;             /* half a round trip */
    bool omits_disk_reports;
    unsigned within_ms; /* until another leader has committed an entry */
    unsigned terms_max; /* 0: any number */
};

static const struct scenario SCENARIOS[] = {
    {"killed", KILL, .within_ms = ET / 2, .terms_max = 1},
    {"killed just after a follower has restarted", KILL_AFTER_A_RESTART, .within_ms = ET / 2, .terms_max = 1},
    {"hangs", HANG, .within_ms = 2 * ET + 33, .terms_max = 1},
    {"killed, long round trip", KILL, .delay_ms = ET / 5, .within_ms = 2 * ET, .terms_max = 1},
    {"hangs, long round trip", HANG, .delay_ms = ET / 5, .within_ms = 4 * ET, .terms_max = 1},
    {"killed, round trip above the timeout", KILL, .delay_ms = 2 * ET, .within_ms = 150 * ET},
    {"killed, all slow", KILL, ALL, ET, .within_ms = 5 * ET, .terms_max = 1},
    {"killed, all very slow", KILL, ALL, 5 * ET, .within_ms = 17 * ET, .terms_max = 1},
    {"hangs, all slow", HANG, ALL, 4 * ET / 3, .within_ms = 8 * ET, .terms_max = 1},
    {"killed, one slow", KILL, 1, 7 * ET / 3, .within_ms = 9 * ET, .terms_max = 1},
    {"hangs, two very slow", HANG, 2, 5 * ET, .within_ms = 19 * ET, .terms_max = 1},
    {"killed, one very slow that does not say so", KILL, 1, 5 * ET, .omits_disk_reports = true, .within_ms = 150 * ET},
    {"transfer, all slow", TRANSFER, ALL, 7 * ET / 3, .within_ms = 11 * ET, .terms_max = 1},
    {"transfer, very slow target", TRANSFER, 1, 5 * ET, .within_ms = 17 * ET, .terms_max = 1},
    {"transfer, then only a slow voter is left", TRANSFER_AND_DIE, 1, 7 * ET / 3, .within_ms = ET / 3, .terms_max = 1},
    {"entries are lost", STEP_DOWN, .within_ms = ET / 3, .terms_max = 1},
    {"entries are lost, all slow", STEP_DOWN, ALL, 2 * ET, .within_ms = 9 * ET, .terms_max = 1},
    {"entries are lost, and its vote is needed", STEP_DOWN_WITH_A_MINORITY_DOWN, .within_ms = ET / 3, .terms_max = 1},
    {"entries of the next leader are lost", ELECT_ONE_WHOSE_ENTRIES_ARE_LOST, .within_ms = 3 * ET, .terms_max = 2},
};

static void kill_node(struct sim *s, struct sim_node *n)
{
    sim_node_crash(s, n);
    n->up_at_ms = UINT64_MAX;
    network_drop_of(&s->network, (unsigned)(n - s->nodes));
    for (unsigned i = 0; i < s->node_count; i++)
        if (s->nodes[i].driver != NULL)
            driver_peer_gone(s->nodes[i].driver, s->now_ms, n->id);
}

static struct sim_node *after(struct sim *s, const struct sim_node *n, unsigned steps)
{
    return &s->nodes[((unsigned)(n - s->nodes) + steps) % s->node_count];
}

static void expect_lease(struct sim *s)
{
    const struct sim_node *leader = sim_leader(s);
    if (leader == NULL || driver_lease_end_ms(leader->driver) <= s->now_ms)
        sim_fail(s, "the lease of a healthy leader has lapsed");
}

/* No faster than the slowest disk writes. */
static void expect_commits(struct sim *s, const struct scenario *p, struct sim_node *leader, unsigned count)
{
    const uint64_t term = driver_view(leader->driver).term;
    for (unsigned i = 0; i < count; i++) {
        const uint64_t index = sim_propose(s, leader);
        const unsigned writes = p->event == TRANSFER_AND_DIE ? 3 : 2; /* the slow voter's vote comes first */
        /* During the first commit, the leader may still be measuring a link or waiting for that vote. */
        sim_run_ms(s, ET + writes * p->write_ms + 4 * p->delay_ms, i > 0 ? expect_lease : NULL);
        if (index == 0 || leader->last_applied < index || driver_view(leader->driver).term != term)
            sim_fail(s, "%s: node %" PRIu64 " does not go on committing", p->name, leader->id);
    }
}

static void step_down(struct sim *s, const struct scenario *p, struct sim_node *leader, const struct sim_node *target)
{
    s->network.loses_large[leader - s->nodes] = true;
    sim_propose(s, leader);
    if (driver_is_replication_overdue(leader->driver, s->now_ms, target->id))
        sim_fail(s, "%s: an entry is overdue at once", p->name);
    sim_run_ms(s, ET + 3 * p->write_ms + 10, NULL);
    if (!driver_is_replication_overdue(leader->driver, s->now_ms, target->id) ||
        driver_step_down(leader->driver, s->now_ms, target->id))
        sim_fail(s, "%s: the leader does not step down", p->name);
}

/* Returns the node that must lead next; NULL: any other. */
static struct sim_node *begin_event(struct sim *s, const struct scenario *p, struct sim_node *leader)
{
    struct sim_node *target = after(s, leader, 1);
    switch (p->event) {
    case KILL:
        kill_node(s, leader);
        return NULL;
    case KILL_AFTER_A_RESTART:
        sim_node_crash(s, target);
        sim_run_ms(s, ET / 2, NULL);
        driver_set_campaign_delay(target->driver, s->now_ms, CAMPAIGN_DELAY_NONE);
        kill_node(s, leader);
        return NULL;
    case HANG:
        leader->frozen_until_ms = UINT64_MAX;
        return NULL;
    case TRANSFER:
        sim_propose(s, leader);
        driver_transfer(leader->driver, s->now_ms, target->id, false);
        return target;
    case TRANSFER_AND_DIE:
        target = after(s, leader, 2);
        driver_transfer(leader->driver, s->now_ms, target->id, false);
        sim_run_ms(s, ET / 4, NULL);
        kill_node(s, leader);
        return target;
    case STEP_DOWN_WITH_A_MINORITY_DOWN:
        for (unsigned i = 0; i < s->node_count / 2; i++)
            kill_node(s, after(s, target, 1 + i));
        step_down(s, p, leader, target);
        return target;
    case STEP_DOWN:
        step_down(s, p, leader, target);
        return target;
    case ELECT_ONE_WHOSE_ENTRIES_ARE_LOST:
        s->network.loses_large[target - s->nodes] = true;
        driver_transfer(leader->driver, s->now_ms, target->id, false);
        return NULL;
    }
    return NULL;
}

static struct sim_node *wait_for_leader(struct sim *s, const struct scenario *p, uint64_t above_term,
                                        uint64_t within_ms)
{
    for (const uint64_t end_ms = s->now_ms + within_ms; s->now_ms < end_ms;) {
        struct sim_node *leader = sim_leader(s);
        if (leader != NULL && driver_view(leader->driver).term > above_term)
            return leader;
        if (leader != NULL && p->event == TRANSFER) /* a leader goes on if it thinks that the transfer has failed */
            sim_propose(s, leader);
        sim_run_ms(s, 1, NULL);
    }
    sim_fail(s, "%s: no leader within %" PRIu64 " ms", p->name, within_ms);
}

static uint64_t run(const struct scenario *p, unsigned voters, uint64_t seed)
{
    static struct sim s;
    sim_init(&s, seed);
    s.node_count = voters;
    s.omits_disk_reports = p->omits_disk_reports;
    sim_form_cluster(&s, voters);
    sim_run_ms(&s, 1, NULL);
    for (unsigned i = 0; i < voters; i++)
        driver_set_campaign_delay(s.nodes[i].driver, s.now_ms, CAMPAIGN_DELAY_NONE);
    sim_run_ms(&s, UINT64_C(20) * ET, NULL);
    struct sim_node *old = wait_for_leader(&s, p, 0, 1);
    for (unsigned i = 0; i < p->slow_count; i++)
        after(&s, old, 1 + i)->disk.slow_ms = p->write_ms;
    for (; s.network.delay_ms < p->delay_ms; s.network.delay_ms++)
        sim_run_ms(&s, 5, NULL);
    expect_commits(&s, p, old, 5);

    const uint64_t old_term = driver_view(old->driver).term;
    const struct sim_node *target = begin_event(&s, p, old);
    const uint64_t began_ms = s.now_ms;
    struct sim_node *leader = wait_for_leader(&s, p, old_term, p->within_ms);
    const uint64_t took_ms = s.now_ms - began_ms, terms = driver_view(leader->driver).term - old_term;
    if ((target != NULL && leader != target) || (p->terms_max > 0 && terms > p->terms_max))
        sim_fail(&s, "%s: node %" PRIu64 " leads after %" PRIu64 " elections", p->name, leader->id, terms);
    expect_commits(&s, p, leader, 20);
    sim_free(&s);
    return took_ms;
}

int main(int argc, char **argv)
{
    const uint64_t seeds = argc > 1 ? strtoull(argv[1], NULL, 10) : 10;
    for (size_t i = 0; i < sizeof SCENARIOS / sizeof SCENARIOS[0]; i++)
        for (unsigned voters = 3; voters <= SIM_NODES; voters += 2) {
            uint64_t longest_ms = 0;
            for (uint64_t seed = 1; seed <= seeds; seed++) {
                const uint64_t took_ms = run(&SCENARIOS[i], voters, seed);
                longest_ms = took_ms > longest_ms ? took_ms : longest_ms;
            }
            printf("%s, %u voters: at most %" PRIu64 " ms\n", SCENARIOS[i].name, voters, longest_ms);
        }
    return 0;
}
