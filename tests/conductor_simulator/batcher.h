/* A model of the managed op-batchers, and the rules for them. The rules know nothing of the assignment: they see only
 * which processes run, what was broken, and what the operator has ordered. */
#ifndef OC_TESTS_SIMULATION_BATCHER_H
#define OC_TESTS_SIMULATION_BATCHER_H

#include "tests/raft_simulator/sim_network.h"

/* After the last fault, op-batcher may have to wait for a source, or for a move that backs off. */
#define BATCHER_RECOVERY_MS 90000
/* The sequencing window. The modelled op-nodes do not enforce it. */
#define BATCHER_WINDOW_BLOCKS 3600

struct host;
struct world;

struct sim_batcher {
    bool up, has_called, is_killed;
    uint64_t due_ms; /* of its next poll, or of its end if it is killed */
    uint32_t loaded; /* the newest block that it has loaded */
    /* Faults, which last until they are cleared. */
    bool fails_start, hangs, does_not_land;
    /* For the rules: the newest stretch in which its host was disturbed, and since when it has had to stop. */
    uint64_t disturbed_from_ms, disturbed_ms, excused_ms, forbidden_ms;
};

struct batchers {
    bool is_modelled;
    /* L1 gets only the batches that the model posts. Otherwise it gets all, which the rules for reorgs rely on. */
    bool feeds_l1;
    uint32_t posted;
    uint64_t starts, moves;
    const struct host *last_started;
    bool is_stopped;      /* in the committed log */
    uint64_t order_index; /* of the entry that has stopped it, or has begun a withheld halt */
    uint64_t excused_ms;  /* when anything last happened that may restart or move it on any host */
    uint64_t discards;
    uint64_t apart_ms[NETWORK_NODES_MAX][NETWORK_NODES_MAX]; /* when two hosts last did not both run one in contact */
    struct sim_batcher on[NETWORK_NODES_MAX];
};

/* ---- batcher.c ---- */
/* Call it before the conductors start. With `everywhere`, each host that has an op-node is a candidate. */
void batcher_choose_candidates(struct world *w, bool everywhere);
struct sim_batcher *batcher_of(const struct host *h);
/* For struct conductor_io. */
void batcher_start(void *ctx, uint64_t channel_duration);
void batcher_stop(void *ctx, const char *why);
/* The process ends by itself. */
void batcher_exit(struct host *h, const char *how);
uint64_t batcher_due_ms(const struct host *h);
void batcher_step(struct host *h);

/* ---- check_batcher.c ---- */
/* Call it after the hosts' flaws were updated. */
void check_batcher_look(struct world *w);
void check_batcher_start(struct host *h);
void check_batcher_stop(struct host *h, const char *why);
/* Lets time pass until exactly one op-batcher runs on the hosts that are not lost, and has posted the present head.
 * Returns its host, or NULL if no candidate could run one. */
struct host *expect_one_batcher(struct world *w, uint64_t within_ms);

#endif
