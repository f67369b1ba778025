/* All that the conductor knows. Each part has an observer in this folder, which takes news in, says what has changed,
 * and touches nothing else. The other folders only read. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_FACTS_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_FACTS_H

#include "supervisor/conductor/observe/clock_check.h"
#include "supervisor/conductor/observe/cluster.h"
#include "supervisor/conductor/observe/op_node.h"
#include "supervisor/conductor/observe/op_node_owner.h"
#include "supervisor/conductor/observe/op_node_position.h"
#include "supervisor/conductor/observe/pause_watch.h"
#include "supervisor/conductor/observe/progress.h"
#include "supervisor/conductor/observe/progress_deadline.h"
#include "supervisor/conductor/observe/rpcd_health.h"
#include "supervisor/conductor/observe/safe_lag.h"
#include "supervisor/config/options.h"

enum pause {
    PAUSE_NONE,
    PAUSE_BY_OPERATOR,          /* by an operator */
    PAUSE_BY_FENCE,             /* by the conductor: the cluster is new, or another sequencer is running */
    PAUSE_UNTIL_CLUSTER_STARTS, /* by the conductor: nobody has told the initial members to start the chain */
};

/* What this node has been told to do. */
struct controls {
    enum pause pause;
    bool stopped, overridden, is_shutting_down;
    uint64_t resumed_ns; /* 0: never */
    enum pause_state pause_state;
    struct halt_drain_state orders; /* those of the whole cluster. They stay while consensus is down */
    uint64_t lifts_halt;            /* see msg_status_report */
    uint64_t unbarred_ns;           /* when the logged orders last ceased to keep this node from sequencing */
};

struct facts {
    const struct options *opts;
    uint64_t now_ns, wall_ms; /* when the current event arrived */
    bool healthd_up;
    struct controls controls;
    struct known_cluster cluster;
    struct pause_watch pause_watch;
    struct progress progress;
    struct deadline_state deadline;
    struct deadline_settings timing;
    struct op_node node;
    uint64_t lag_blocks; /* of op-node behind the consensus head, at the last health check */
    uint64_t
        last_check_interval_ms; /* --healthcheck.interval at the last health check: a reload may have cut it since */
    struct safe_lag safe_lag;
    struct op_node_position position;
    struct rpcd_health rpcd;
    struct clock_check clock;
};

void facts_init(struct facts *f, const struct options *opts, uint64_t now_ns);
/* Moves on to the next event. Returns for how long this process stood still before it; 0: it did not. That time does
 * not count against anybody, because the messages of the workers still wait in their channels. */
uint64_t facts_advance_time(struct facts *f, uint64_t now_ns, uint64_t wall_ms);
/* building_ns: since when this node, if it leads, has worked on the next block without an outage. */
void facts_read_page(struct facts *f, uint64_t building_ns);
/* Call it when op-node's head may have changed. */
void facts_update_position(struct facts *f);
struct op_node_changes facts_on_health(struct facts *f, const struct msg_health *h);
void facts_on_healthd(struct facts *f, bool is_up);

/* ---- what follows from several of them ---- */

/* The median of the members' clocks, which stays right if this machine's is wrong. */
uint64_t facts_cluster_wall_ms(const struct facts *f);
struct base_intervals facts_intervals(const struct facts *f);
/* The progress deadline for the first attempt at a block. */
uint64_t facts_first_deadline_ns(const struct facts *f);
/* Whether this node leads, and has committed a block that recently. */
bool facts_is_building(const struct facts *f);
/* When the last health check gets too old to count; 0: there is none. */
uint64_t facts_health_expires_ns(const struct facts *f);
/* Until when a new leader waits for its first health check; 0: it does not. */
uint64_t facts_first_check_due_ns(const struct facts *f);
/* The consensus head. Without one, this is NULL and cluster.last.head is all zero. */
const struct block_id *facts_consensus_head(const struct facts *f);
/* Whether op-node is above the consensus head. */
bool facts_is_ahead(const struct facts *f);
/* Whether consensus still has the blocks that op-node lacks … */
bool facts_can_catch_up(const struct facts *f);
/* … and whether they are few enough to take over at once. */
bool facts_is_within_window(const struct facts *f);
/* With a lower safe head, an op-node builds nothing on purpose (safe_lag.h) … */
uint64_t facts_min_safe_head(const struct facts *f);
/* … and whether this node's has one. */
bool facts_is_at_safe_lag(const struct facts *f);
struct ownership facts_ownership(const struct facts *f);
/* Whether healthd is up, and op-node is this node's to command. */
bool facts_may_command(const struct facts *f);
/* Whether this node was paused, or the whole cluster. */
bool facts_is_paused(const struct facts *f);
/* Whether operators have halted the chain, in either way (enum halt_kind) … */
bool facts_is_halted(const struct facts *f);
/* … and whether no commit is accepted. */
bool facts_is_halted_by_order(const struct facts *f);
bool facts_is_drained(const struct facts *f);
/* What this node tells its peers about its pause. */
enum pause_state facts_pause_state(const struct facts *f);
/* Whether an operator controls the sequencer, or wants none. */
bool facts_is_manual(const struct facts *f);

#endif
