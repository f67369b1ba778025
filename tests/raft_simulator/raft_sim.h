/* A simulated cluster of Raft drivers: each has a simulated disk, all share one simulated network and clock, and the
 * seed decides everything. check.c has the invariants, recovery.c what must hold after the last fault. */
#ifndef OC_TESTS_SIM_H
#define OC_TESTS_SIM_H

#include "consensus/raft/driver.h"
#include "consensus/state/state_machine.h"
#include "tests/raft_simulator/agreement.h"
#include "tests/raft_simulator/dice.h"
#include "tests/raft_simulator/sim_disk.h"
#include "tests/raft_simulator/sim_network.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SIM_NODES 5
#define SIM_ET_MS 100

enum sim_fault {
    SIM_FAULT_LINKS,
    SIM_FAULT_CRASH,
    SIM_FAULT_POWER, /* of all nodes */
    SIM_FAULT_FREEZE,
    SIM_FAULT_DISK,
    SIM_FAULT_TRANSFER,
    SIM_FAULT_MEMBERS,
    SIM_FAULT_SLOW_DISK,
    SIM_FAULT_LARGE, /* the leader's entries are lost, its heartbeats are not */
    SIM_FAULT_STEP_DOWN,
    SIM_FAULT_COUNT
};

struct sim_node {
    struct sim *sim;
    uint64_t id;
    struct driver *driver; /* NULL: down */
    struct state_machine *state;
    struct sim_disk disk;
    uint64_t last_applied; /* index, for order */
    uint64_t up_at_ms;     /* when down: when to come back */
    uint64_t crash_at_ms;  /* when up: when to end; 0: nothing is planned */
    uint64_t frozen_until_ms;
    uint64_t writes_until_ms; /* its term and vote: what it sends leaves only then */
    /* proposals of the present life, not committed yet */
    struct {
        uint64_t index, term;
    } pending[64];
    unsigned pending_count;
};

struct sim {
    uint64_t seed;
    struct dice dice;
    uint64_t now_ms;
    unsigned node_count;
    struct sim_node nodes[SIM_NODES];
    struct network network;
    /* Mean milliseconds between two of a kind, over all nodes; 0: none in this run. */
    uint64_t mean_ms[SIM_FAULT_COUNT];
    unsigned changes_left; /* of the members, asked for directly after one another */
    uint64_t remove_next;  /* who is to be removed next; 0: anybody may be */
    /* what was seen */
    struct agreement agreement;
    uint64_t max_acknowledged, acknowledged_count, changes_count;
    uint64_t fork;
    uint64_t ready_term;     /* the highest term that has had a ready leader */
    bool omits_disk_reports; /* no node reports how slow its disk is */
    bool verbose;
};

static inline uint64_t sim_random(struct sim *s, uint64_t below)
{
    return dice_below(&s->dice, below);
}

static inline bool sim_chance(struct sim *s, unsigned percent)
{
    return dice_chance(&s->dice, percent);
}

/* world.c */
void sim_init(struct sim *s, uint64_t seed);
/* The first `voters` nodes form the cluster. The others have nothing yet. */
void sim_form_cluster(struct sim *s, unsigned voters);
void sim_free(struct sim *s);
void sim_node_start(struct sim *s, struct sim_node *n);
void sim_node_crash(struct sim *s, struct sim_node *n);
void sim_node_free(struct sim_node *n);
void sim_run_ms(struct sim *s, uint64_t ms, void (*every_ms)(struct sim *s));
struct sim_node *sim_leader(struct sim *s); /* ready, of the highest term; NULL: none */
/* Proposes something on a node that thinks it leads. Returns its index or 0. */
uint64_t sim_propose(struct sim *s, struct sim_node *n);

/* faults.c */
void sim_load(struct sim *s);
void sim_plan_faults(struct sim *s);
/* Perhaps injects faults. Called once a millisecond. */
void sim_inject_faults(struct sim *s);
/* Ends all faults, but some nodes stay dead. */
void sim_end_faults(struct sim *s, unsigned dead);

/* members.c */
void sim_fill_member(struct member *m, uint64_t id);
/* One millisecond: asks for the next of the changes that are left. */
void sim_change_members(struct sim *s);

/* recovery.c: after the last fault the cluster recovers, and then elects nobody any more. */
void sim_expect_recovery(struct sim *s);
/* This leader has all that was ever applied or acknowledged, and so have the members that are up. */
void sim_expect_complete(struct sim *s, const struct sim_node *leader);

/* check.c: aborts and tells the seed when an invariant is broken. */
void sim_fail(struct sim *s, const char *format, ...) __attribute__((format(printf, 2, 3), noreturn));
void sim_check_applied(struct sim *s, struct sim_node *n, uint64_t index, uint64_t term, struct entry *e);
void sim_check_restored(struct sim *s, struct sim_node *n, const struct snapshot *snapshot);
void sim_check_view(struct sim *s, struct sim_node *n);
/* Whether this node would answer conductor_leader with true. rpcd does that even while consensus is frozen. */
bool sim_claims_leadership(const struct sim *s, const struct sim_node *n);
/* Once a leader is ready, no leader of an earlier term claims leadership. */
void sim_check_leases(struct sim *s);
/* After every step: it goes by the newest configuration in its log. */
void sim_check_members(struct sim *s, struct sim_node *n);

#endif
