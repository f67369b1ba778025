/* What is wrong with each host. It is read from what the simulator broke, from where op-nodes stand and from what L1
 * has, never from what a conductor thinks. The rules about progress and transfers go by it. */
#ifndef OC_TESTS_SIMULATION_TRUTH_H
#define OC_TESTS_SIMULATION_TRUTH_H

#include "tests/raft_simulator/sim_network.h"

#define TIMEOUTS_MAX 24
/* After this long, a conductor must know that its client does not respond. */
#define UNRESPONSIVE_MS 6000

struct host;
struct world;

enum flaw {
    /* With one of these, a host is not able. */
    FLAW_CONSENSUS, /* it is down or stands still, or its disk hangs */
    FLAW_WORKER,    /* the supervisor, healthd or rpcd */
    FLAW_LINK,      /* it loses large packets, or is cut off from a majority */
    FLAW_FORBIDDEN, /* it is paused, stopped or drained, or shuts down */
    FLAW_GONE,      /* it has no op-node that answers for this chain */
    FLAW_CLIENT,    /* op-node or its client answers, and does not work */
    FLAW_HIDDEN,    /* only a try shows that op-node gets no block through */
    FLAW_CLOCK,     /* op-node's clock is wrong */
    FLAW_RESET,     /* op-node resets, or is about to */
    FLAW_L1,        /* op-node's L1 is late, or on another branch */
    FLAW_DIVERGED,  /* op-node has blocks that are not in the chain */
    FLAW_BEHIND,    /* it lacks blocks that gossip or its conductor should have brought */
    FLAW_HELD,      /* it is at its limit on the safe lag */
    /* With one of these, it is able, and others may be better. */
    FLAW_PEERS,
    FLAW_BUILDER_PARTIAL, /* or worse */
    FLAW_BUILDER_DOWN,
    FLAW_OLD_SAFE_HEAD,
    FLAW_SLOW_DISK,
    FLAW_SLOW_BLOCKS,
    FLAW_COUNT
};

#define FLAW(name) (1U << FLAW_##name)
#define FLAWS_UNABLE (FLAW(PEERS) - 1)

/* Times are those of looks; 0: never. */
struct host_truth {
    unsigned flaws;
    uint64_t since_ms[FLAW_COUNT], last_ms[FLAW_COUNT]; /* of the newest stretch with that flaw */
    uint64_t unable_ms;                                 /* the last time with any of FLAWS_UNABLE */
    uint64_t chance_ms;     /* since when it is able, and a majority could make it the leader; 0: not now */
    uint64_t chance_faults; /* how many faults had begun then */
    uint64_t led_ms;        /* the last time */
    uint64_t asked_ms;      /* when an operator last told it to hand over */
    uint64_t consensus_start_ms;
    uint64_t handed_term;
    uint64_t elected_ms, active_ms;     /* when it last won an election, and when its sequencer last ran */
    uint64_t timeout_ms;                /* when it last transferred leadership while it was late */
    uint64_t cut_ms[NETWORK_NODES_MAX]; /* the last time without a link to each host */
    unsigned unpublished;               /* its consecutive fresh blocks that gossip brought to no working follower */
    uint64_t suspected_until_ms;        /* it may be suspected of not publishing until then */
};

struct true_deadline {
    uint64_t slow_ms, slow_number; /* the slowest recent block */
    unsigned timeouts;             /* since the last commit */
    uint64_t timeout_ms[TIMEOUTS_MAX];
    uint64_t apparent_hangs; /* how often a successor committed an overdue block at once */
};

struct truth {
    uint64_t look_ms;
    uint64_t faults, fault_ms; /* how many have begun, and when the last one did */
    bool is_rough;             /* the network loses or delays packets, or disks are uneven */
    /* The cluster is calm while blocks come on time and every member is able. */
    uint64_t calm_ms;      /* since when; 0: it is not */
    uint64_t settled_ms;   /* the last time at which it had been calm for long */
    uint64_t calm_faults;  /* `faults` then, less one that still kept blocks from being published */
    unsigned unable_hosts; /* since then; a bit for each */
    /* Trouble ends with some blocks in a row that are on time. */
    unsigned blocks_in_a_row;
    /* A leader has given way for publishing nothing, and no attempt has helped since. The blocks were on time
     * throughout, but a fault that comes now is the second one in a round of failover. */
    bool is_trying_publishers;
    uint64_t trouble_ms, trouble_transfers, transfer_ms;
    uint64_t block_faults;             /* `faults` at the last block */
    uint64_t late_ms;                  /* the last time at which a block was overdue */
    uint64_t committed_ms, overdue_ms; /* when the last block was applied, and the last late one */
    struct {
        uint64_t from_ms, to_ms;
    } slow_block;      /* the last block that took longer than the block time, whatever delayed it */
    uint64_t stale_ms; /* when a block was last committed on a stale head */
    uint64_t cut_ms;   /* the last time at which any link was cut */
    struct true_deadline deadline;
    const struct host *sequencer;
    uint64_t sequencer_term, sequencer_since_ms; /* of the last block, and of the first one in that term */
};

/* ---- truth.c ---- */
/* Call it at look_ms, or sooner. */
void truth_look(struct world *w);
/* A fault that may be over before the next look. */
void truth_note_flaw(struct host *h, enum flaw flaw);
/* A fault of no single host. */
void truth_note_accident(struct world *w);
/* An operator makes it give up leadership. */
void truth_note_order(struct host *h);
/* It is about to acknowledge a new block. */
void truth_note_block(struct host *h);
/* Its op-node has committed a fresh block, which gossip brings to at least one working follower, or to none. */
void truth_note_gossip(struct host *h, bool is_received);
/* When work on the next block can begin: at the last acknowledgement, unless the head's timestamp is in the future. */
uint64_t truth_head_ms(const struct world *w);
/* The last time with any of these flaws. */
uint64_t truth_last_ms(const struct host *h, unsigned flaws);
unsigned truth_count_sequencers(const struct world *w);
/* Its conductor asks another host's op-node, or another conductor asks its own. */
bool truth_is_op_node_shared(const struct host *h);
bool truth_is_settled(const struct world *w);
/* How long one write takes on the slowest disk. */
uint64_t truth_write_ms(const struct world *w);
const char *truth_name_flaw(enum flaw flaw);

/* ---- check_progress.c ---- */
/* No block is later than a bound while a majority and one able node exist. */
void check_progress(struct world *w);
/* How long a start waits for a client whose status asks L1. */
uint64_t progress_statuses_ms(const struct world *w);
/* The longest stall that a single fault may cause if no recent block was slow. */
uint64_t progress_single_fault_ms(const struct world *w);
/* What a block that takes delay_ms longer on every node adds to a stall, including the attempts that time out. */
uint64_t progress_slow_block_ms(const struct world *w, uint64_t delay_ms);

/* ---- deadline.c ---- */
/* The progress deadline without slow blocks, slow disks or timeouts. */
uint64_t deadline_normal_ms(const struct world *w);
/* What recent slow blocks and this many timeouts may add to it. */
uint64_t deadline_extension_ms(const struct world *w, unsigned timeouts);
/* The timeouts of the current block up to that time. */
unsigned deadline_count_timeouts(const struct world *w, uint64_t until_ms);
struct slow_block_cost {
    unsigned transfers;
    uint64_t lost_ms; /* the time until the attempt begins that finishes the block */
};
/* What a block may cost that takes delay_ms longer on every node. */
struct slow_block_cost deadline_cost_of(const struct world *w, uint64_t delay_ms);
void deadline_note_transfer(struct host *from);
/* Call it before committed_ms is updated. */
void deadline_note_commit(struct host *h);

/* ---- check_transfers.c ---- */
/* No transfer goes to a node that is no better. `to` is NULL if the leader names nobody. */
void check_transfer(struct host *from, const struct host *to);
/* A new block is applied for the first time anywhere. */
void check_transfer_note_commit(struct world *w);

#endif
