/* What is wrong with each host. It is read from what the simulator broke, from where op-nodes stand and from what L1
 * has, never from what a conductor thinks. The rules about progress and handovers go by it. */
#ifndef OC_TESTS_SIMULATION_TRUTH_H
#define OC_TESTS_SIMULATION_TRUTH_H

#include "tests/raft_simulator/sim_network.h"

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
    FLAW_RESET,     /* op-node resets, or is about to */
    FLAW_L1,        /* op-node's L1 is late, or on another branch */
    FLAW_ASTRAY,    /* op-node has blocks that are not in the chain */
    FLAW_BEHIND,    /* it lacks blocks that gossip or its conductor should have brought */
    FLAW_HELD,      /* it is at its limit on the safe lag */
    /* With one of these, it is able, and others may be better. */
    FLAW_PEERS,
    FLAW_BUILDER_PARTIAL, /* or worse */
    FLAW_BUILDER_DOWN,
    FLAW_OLD_SAFE_HEAD,
    FLAW_SLOW_DISK,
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
};

struct truth {
    uint64_t look_ms;
    uint64_t faults, fault_ms; /* how many have begun, and when the last one did */
    bool is_rough;             /* the network loses or delays packets, or disks are uneven */
    /* The cluster is calm while blocks come on time and every member is able. */
    uint64_t calm_ms;      /* since when; 0: it is not */
    uint64_t settled_ms;   /* the last time at which it had been calm for long */
    uint64_t calm_faults;  /* `faults` then */
    unsigned unable_hosts; /* since then; a bit for each */
    /* Trouble ends with some blocks in a row that are on time. */
    unsigned blocks_in_a_row;
    uint64_t trouble_ms, trouble_handovers, handover_ms;
    uint64_t block_faults;             /* `faults` at the last block */
    uint64_t late_ms;                  /* the last time at which a block was overdue */
    uint64_t committed_ms, overdue_ms; /* when the last block was applied, and the last late one */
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
/* The last time with any of these flaws. */
uint64_t truth_last_ms(const struct host *h, unsigned flaws);
bool truth_is_settled(const struct world *w);
/* How long one write takes on the slowest disk. */
uint64_t truth_write_ms(const struct world *w);
const char *truth_name_flaw(enum flaw flaw);

/* ---- check_progress.c ---- */
/* No block is later than a bound while a majority and one able node exist. */
void check_progress(struct world *w);
/* How long a start waits for a client whose status asks L1. */
uint64_t progress_statuses_ms(const struct world *w);
/* After so long without a block, a leader is late. */
uint64_t progress_late_ms(const struct world *w);

/* ---- check_handover.c ---- */
/* No handover goes to a node that is no better. `to` is NULL if the leader names nobody. */
void check_handover(struct host *from, const struct host *to);
/* A new block is applied for the first time anywhere. */
void check_handover_note_commit(struct world *w);

#endif
