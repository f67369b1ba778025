/* The scenarios. Each seed runs one of them. */
#ifndef OC_TESTS_SIMULATION_SCENARIOS_H
#define OC_TESTS_SIMULATION_SCENARIOS_H

#include "tests/conductor_simulator/world.h"

struct scenario {
    const char *name;
    void (*run)(struct world *w);
    unsigned share; /* of the seeds, out of SHARES in scenarios.c */
    bool changes_l1;
};

/* ---- scenarios.c ---- */
struct scenario;
/* NULL: none has this name. */
const struct scenario *scenarios_find(const char *name);
/* s may be NULL. */
unsigned scenarios_hosts_min(const struct scenario *s);
/* chosen is NULL if the seed decides. */
void scenarios_run(struct world *w, const struct scenario *chosen);
/* Any voter but the leader that has an op-node; NULL: none. */
struct host *scenarios_find_other_sequencer(struct world *w, const struct host *leader);

/* ---- scenarios_chain.c: one accident of L1 or of the clients, played to its end ---- */
void scenario_reorg(struct world *w);
void scenario_reorg_in_halt(struct world *w);
void scenario_misleading_l1(struct world *w);
void scenario_fork_after_reorg(struct world *w);
void scenario_stuck_endpoints(struct world *w);
void scenario_lost_blocks(struct world *w);
void scenario_deep_loss(struct world *w);
void scenario_wrong_op_node(struct world *w);
void scenario_override(struct world *w);
void scenario_override_during_commit(struct world *w);
void scenario_lost_builder(struct world *w);
void scenario_blind_leader(struct world *w);

/* ---- scenarios_progress.c: faults in a settled cluster, where the rules of truth.h are tight ---- */
void scenario_single_fault(struct world *w);
void scenario_slow_disks(struct world *w);
void scenario_shared_fault(struct world *w);
void scenario_shared_stall(struct world *w);
void scenario_safe_lag(struct world *w);
void scenario_planned_transfers(struct world *w);

/* ---- scenarios_failover.c: gray failures and shared slowdowns ---- */
void scenario_heavy_block(struct world *w);
void scenario_shared_slowdown(struct world *w);
void scenario_slow_node(struct world *w);
void scenario_failed_signer(struct world *w);
void scenario_all_signers_fail(struct world *w);
void scenario_follower_without_gossip(struct world *w);
void scenario_clock_jump(struct world *w);
void scenario_partial_partition(struct world *w);
void scenario_overloaded_builders(struct world *w);
void scenario_waiting_event_loops(struct world *w);
void scenario_wrong_parents(struct world *w);

/* ---- scenarios_clocks.c ---- */
void scenario_slow_clocks(struct world *w);

/* ---- scenarios_commits.c ---- */
void scenario_election_during_commit(struct world *w);

/* ---- scenarios_starts.c: clients that reject a start or ignore a stop ---- */
void scenario_refused_commits(struct world *w);
void scenario_wedged_follower(struct world *w);
void scenario_rewind_among_rejected_starts(struct world *w);
void scenario_return_among_rejected_starts(struct world *w);

/* ---- scenarios_restart_loop.c ---- */
void scenario_restart_loop(struct world *w);
void scenario_unpublished_restart_loops(struct world *w);
void scenario_unpublished_leaders_restart(struct world *w);
void scenario_endless_repairs(struct world *w);

/* ---- scenarios_orders.c: halts and drains ---- */
void scenario_ordered_halt(struct world *w);
void scenario_halt_by_pauses(struct world *w);
void scenario_unpaused_voter(struct world *w);
void scenario_drain(struct world *w);
void scenario_orders_among_faults(struct world *w);

/* ---- scenarios_batcher.c ---- */
void scenario_lost_holder(struct world *w);
void scenario_batcher_stays(struct world *w);
void scenario_batcher_fails(struct world *w);
void scenario_batcher_is_stopped(struct world *w);
void scenario_batcher_among_faults(struct world *w);

/* ---- scenarios_non_voter.c: --raft.replace-voter-after ---- */
void scenario_dead_voter(struct world *w);
void scenario_interrupted_replacement(struct world *w);
void scenario_slow_standby(struct world *w);
void scenario_failed_promotion(struct world *w);
void scenario_replacements_among_faults(struct world *w);

#endif
