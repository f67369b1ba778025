/* Injects faults into the simulated hosts and network. */
#ifndef OC_TESTS_CONDUCTOR_SIMULATOR_FAULTS_H
#define OC_TESTS_CONDUCTOR_SIMULATOR_FAULTS_H

#include "tests/conductor_simulator/opnode.h"

struct host;
struct world;

/* ---- faults.c ---- */
/* Chooses which faults this run has, and how often … */
void faults_plan(struct world *w);
/* … or only faults that must cost nothing: rpcd and healthd crash, or supervisors stand still. */
void faults_plan_gently(struct world *w, bool freezes);
/* Lets so much time pass, with the faults of the plan. */
void faults_run(struct world *w, uint64_t ms);
/* Ends all faults. With `lasting`, a minority may stay broken. */
void faults_end(struct world *w, bool lasting);
/* Its links to all others break: those from it, those to it, or both. */
void faults_cut_off(struct host *h, bool from_it, bool to_it);
/* Only the link between these two breaks, in both directions. */
void faults_cut_link(const struct host *a, const struct host *b);
void faults_heal_link(struct host *a, struct host *b);
void faults_heal_links(struct world *w);
/* Ends the random losses and delays of the network, the disks and resets. */
void faults_calm_network(struct world *w);
/* With all its processes, for so long; NEVER: until faults_end. */
void faults_power_off(struct host *h, uint64_t down_ms);

/* Any host that exists. */
struct host *faults_any_host(struct world *w);

/* ---- faults_host.c: the faults that last for a time ---- */
enum host_fault {
    HOST_OP_NODE_HANGS,
    HOST_REFUSES_START,
    HOST_STOP_HANGS,
    HOST_SYNCS,
    HOST_ADOPTS_NOTHING,
    HOST_CLIENT_HANGS,
    HOST_BUILDS_NOTHING,
    HOST_COMMITS_REFUSED,
    HOST_NO_L1,
    HOST_CLOCK_JUMPS,
    HOST_NO_PEERS, /* from here on, they are not op-node's */
    HOST_BUILDER_PARTIAL,
    HOST_BUILDER_DOWN,
    HOST_BUILDER_OVERLOADED,
    HOST_SIGNER_FAILS,
    HOST_RECEIVES_NO_GOSSIP,
    HOST_SLOW_BLOCKS,
    HOST_LOSES_LARGE_PACKETS, /* from here on, they hit the conductor */
    HOST_SLOW_DISK,
    HOST_DISK_HANGS,
    HOST_CONSENSUS_FREEZES,
    HOST_SUPERVISOR_FREEZES,
    HOST_FAULT_COUNT
};
void faults_hit(struct host *h, enum host_fault fault, uint64_t until_ms);
void faults_hit_all(struct world *w, enum host_fault fault, uint64_t until_ms);
/* Like HOST_SLOW_BLOCKS, but the caller chooses the blocks and delays. */
void faults_slow_down(struct host *h, struct slowdown slowdown, uint64_t until_ms);
const char *faults_name(enum host_fault fault);
void faults_end_on(struct host *h);
/* Ends only the faults of its conductor, its disk and its link. */
void faults_end_on_conductor(struct host *h);
/* If that fault has not ended yet, it lasts until faults_end. */
void faults_make_permanent(const struct world *w, uint64_t *until_ms);
void faults_make_permanent_on(struct host *h);

#endif
