/* A power failure of all nodes, after which two of three disks lack the acknowledged end of their logs:
 * `lost_log_tail [SEEDS]`. Nothing may be lost, however long the third node is down, unless an operator accepts it.
 */
#include "raft_sim.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES = 3, LOST = 5, LONG_MS = 60000, SOON_MS = 10000 };

static bool has_leader_within(struct sim *s, uint64_t ms)
{
    for (uint64_t end_ms = s->now_ms + ms; s->now_ms < end_ms && sim_leader(s) == NULL;)
        sim_run_ms(s, 10, NULL);
    return sim_leader(s) != NULL;
}

/* So many entries at the end of every log are in no snapshot. */
static bool are_tails_uncompacted(const struct sim *s)
{
    for (unsigned i = 0; i < NODES; i++) {
        const struct sim_disk *d = &s->nodes[i].disk;
        if (d->log.last <= d->log.first + LOST || (d->snapshot != NULL && d->snapshot->index + LOST > d->log.last))
            return false;
    }
    return true;
}

/* Commits some entries on all nodes, and crashes them all. Only the third node keeps the last entries. */
static void lose_tails(struct sim *s)
{
    if (!has_leader_within(s, SOON_MS))
        sim_fail(s, "no first leader");
    do {
        sim_propose(s, sim_leader(s));
        sim_run_ms(s, 100, NULL);
    } while (!are_tails_uncompacted(s));
    for (unsigned i = 0; i < NODES; i++) {
        struct sim_node *n = &s->nodes[i];
        struct logcache *log = &n->disk.log;
        sim_node_crash(s, n);
        n->up_at_ms = s->now_ms + sim_random(s, 500);
        if (i + 1 == NODES)
            continue;
        n->disk.lost_index = log->last;
        n->disk.lost_term = entry_term(logcache_get(log, log->last));
        logcache_truncate(log, log->last + 1 - LOST);
    }
}

static void check_nothing_is_lost(struct sim *s)
{
    if (!has_leader_within(s, SOON_MS))
        sim_fail(s, "no leader, although all are back");
    sim_run_ms(s, 5000, NULL);
    if (sim_leader(s) == NULL)
        sim_fail(s, "the leader is gone again");
    sim_expect_complete(s, sim_leader(s));
}

/* What was committed behind the longest log that is left may be something else from now on. */
static void accept_lost_tails(struct sim *s)
{
    uint64_t last = 0;
    for (unsigned i = 0; i + 1 < NODES; i++) {
        struct driver *d = s->nodes[i].driver;
        if (!driver_awaits_log_end_of(d, s->nodes[NODES - 1].id) || driver_accept_lost_tail(d) != 0)
            sim_fail(s, "node %u does not wait for the one that is away", i + 1);
        if (driver_view(d).last_index > last)
            last = driver_view(d).last_index;
    }
    if (last >= s->agreement.max_applied)
        sim_fail(s, "nothing was lost");
    while (s->agreement.max_applied > last)
        s->agreement.by_index[s->agreement.max_applied--].known = false;
}

static void run(struct sim *s)
{
    struct sim_node *away = &s->nodes[NODES - 1];
    lose_tails(s);
    check_nothing_is_lost(s); /* all are back soon */
    lose_tails(s);
    away->up_at_ms = UINT64_MAX;
    if (has_leader_within(s, LONG_MS))
        sim_fail(s, "a leader without what was acknowledged");
    away->up_at_ms = 0;
    check_nothing_is_lost(s);
    lose_tails(s);
    away->up_at_ms = UINT64_MAX;
    sim_run_ms(s, SOON_MS, NULL);
    accept_lost_tails(s);
    if (!has_leader_within(s, SOON_MS))
        sim_fail(s, "no leader, although the loss was accepted");
}

int main(int argc, char **argv)
{
    static struct sim s;
    uint64_t seeds = argc > 1 ? strtoull(argv[1], NULL, 10) : 100;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        sim_init(&s, seed);
        s.node_count = NODES;
        sim_form_cluster(&s, NODES);
        run(&s);
        sim_free(&s);
    }
    printf("%" PRIu64 " seeds: nothing lost that was not given up\n", seeds);
    return 0;
}
