/* The supervisor's view of op-node: healthd's reports, and a state machine that tracks whether op-node's sequencer is
 * running. The functions change only struct op_node. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_H

#include "shared/base/min_max.h"
#include "shared/clients/client_kinds.h"
#include "shared/proto/chain_facts.h"
#include "shared/proto/health_reason.h"
#include "shared/proto/messages_common.h"
#include "shared/proto/messages_supervisor_healthd.h"
#include "supervisor/conductor/observe/block_time.h"

#include <stdbool.h>
#include <stdint.h>

/* What is known about op-node's sequencer. The states are ordered by how likely the sequencer is to be running, and
 * callers compare them with < and >. */
enum sequencer_state {
    SEQUENCER_DOWN,    /* op-node is down, or this node has no op-node. */
    SEQUENCER_IDLE,    /* op-node reports that it is not sequencing. */
    SEQUENCER_UNKNOWN, /* The state is unknown, but op-node was just started or was last seen idle. */
    SEQUENCER_MAY_RUN, /* The state is unknown, but the sequencer was last seen running or was told to start or stop. */
    SEQUENCER_RUNS,    /* op-node reports that it is sequencing. */
    SEQUENCER_STATE_COUNT
};

enum sequencer_observation {
    OBSERVED_NODE_DOWN,
    OBSERVED_NODE_UP,
    OBSERVED_IDLE,
    OBSERVED_RUNNING,
    OBSERVED_NO_ANSWER,      /* op-node does not answer, or healthd is down. */
    OBSERVED_UNKNOWN_RESULT, /* op-node was sent a start or a stop, and the result is unknown. */
    OBSERVED_COUNT
};

enum sequencer_state sequencer_state_next(enum sequencer_state state, enum sequencer_observation observation);
/* Converts op-node's answer to admin_sequencerActive (an enum node_tristate) into an observation. */
enum sequencer_observation sequencer_observation_of(uint32_t active);
/* Converts the state into the `active` field of the supervisor's page. */
enum node_tristate sequencer_state_as_tristate(enum sequencer_state state);

struct own_block {
    uint64_t number, timestamp;
};

struct op_node {
    bool is_managed;
    uint32_t incarnation;
    enum sequencer_state sequencer;
    bool was_idle; /* The sequencer has been seen idle, so if it runs now, it was started after this conductor. */
    uint64_t started_number; /* The unsafe head when the sequencer was last found to have started. */
    bool lacks_conductor; /* op-node has last reported its conductor as disabled. This outlasts an outage of op-node. */
    struct msg_health health;
    /* The next three fields describe the last full health check. */
    bool is_checked;  /* The current op-node process has had a full check. */
    uint32_t failing; /* The HEALTH_BIT()s of the checks that failed. */
    uint64_t checked_ns;
    bool has_no_peers; /* op-node fails its peer check, and has not a single peer. */
    /* When that was first and last so. A short time with peers in between does not count as an end. */
    uint64_t no_peers_first_ns, no_peers_last_ns;
    /* The previous heads of op-node and its execution client, for detecting rewinds. */
    struct block_id last_head, last_el_head;
    bool was_unreachable;
    bool has_answered; /* The current op-node process has answered a call, so it is no longer starting. */
    /* After the execution client has rewound, a running sequencer gets no commit permit before this time. The field is
     * cleared when the execution client reaches the consensus head. */
    uint64_t el_rewound_until_ns;
    uint64_t fault_ns;           /* Since when healthd has reported the current health.client.fault. */
    uint64_t follower_commit_ns; /* When a commit last arrived while this node did not lead, or 0. */
    uint64_t moved_ns;           /* When op-node's unsafe head last rose, or 0 if it never has. */
    uint64_t l1_timestamp;       /* The timestamp of the newest L1 head that op-node has reported. */
    struct block_time block_time;
    /* The last block that op-node has committed, or all zero once it may have lost that block. The newest op-node keeps
     * building while its derivation waits for L1, and its sync status shows an old head meanwhile. */
    struct own_block committed;
};

/* The changes that one health report has shown. */
struct op_node_changes {
    bool is_accepted; /* The report is about the current op-node process. If not, all other fields are false. */
    bool has_full_check;
    uint32_t passes_again; /* The HEALTH_BIT()s of the checks that had failed, and now pass. */
    /* op-node has L1, peers or a head again, or has ended its first reset, or its execution client has finished syncing
     * or answers at last. */
    bool has_recovered;
    bool has_peers_again; /* op-node had no peer at all, and has one now. */
    bool may_be_new;      /* An unmanaged op-node answers again after an outage, so it may have been restarted. */
    bool has_rewound, el_has_rewound;
    bool has_abandoned_blocks; /* op-node has rewound although its execution client had lost no blocks. */
};

/* Stores a health report. `head` is the consensus head, or NULL if there is none. With `is_clock_suspect`, a check that
 * failed for a stale unsafe head is ignored, because the check may have used a wrong clock. */
struct op_node_changes op_node_on_health(struct op_node *n, const struct msg_health *h, const struct block_id *head,
                                         bool is_clock_suspect, uint64_t now_ns);
/* Notes that the managed op-node was spawned (`is_up`) or has exited. */
void op_node_on_process(struct op_node *n, bool is_up, uint32_t incarnation);
/* Stores the unsafe head from a command's result, which is newer than that of the last health check. */
void op_node_on_result(struct op_node *n, const struct msg_node_result *result);
void op_node_on_healthd_down(struct op_node *n);
void op_node_observe_sequencer(struct op_node *n, enum sequencer_observation observation);

/* Returns false if op-node did not answer the last health check, and true before the first check. */
static inline bool op_node_answers(const struct op_node *n)
{
    return !n->is_checked || n->health.node_reachable != 0;
}

/* Returns whether op-node has been checked and answered the last check. */
static inline bool op_node_is_reached(const struct op_node *n)
{
    return n->is_checked && n->health.node_reachable != 0;
}

static inline bool op_node_is_healthy(const struct op_node *n)
{
    return n->is_checked && n->failing == 0;
}

static inline bool op_node_may_build(const struct op_node *n)
{
    return n->sequencer >= SEQUENCER_MAY_RUN && n->health.node_gone == 0;
}

static inline bool op_node_has_quirk(const struct op_node *n, uint32_t quirks)
{
    return client_has(n->health.client.kind, quirks);
}

/* Returns whether op-node needs replayed blocks because it has no head, or a head that its execution client lacks. */
static inline bool op_node_needs_blocks(const struct op_node *n)
{
    return n->health.client.needs_from != 0;
}

/* Returns the number of the newest block on which op-node could build. */
static inline uint64_t op_node_usable_head(const struct op_node *n)
{
    return op_node_needs_blocks(n) ? n->health.client.needs_from - 1 : n->health.unsafe_head.number;
}

/* Returns op_node_usable_head(), or a higher block if op-node's commits prove that it has that one. A commit proves
 * only the parent, because op-node imports a block afterwards. The proof is of no use with a client that would start
 * its sequencer on any head, because only its status can make a start safe. */
static inline uint64_t op_node_proven_head(const struct op_node *n)
{
    const bool has_proof = op_node_has_quirk(n, QUIRK_CHECKS_START) && !op_node_needs_blocks(n);
    return max_u64(op_node_usable_head(n), has_proof ? saturating_sub(n->committed.number, 1) : 0);
}

static inline bool op_node_fails(const struct op_node *n, enum health_reason check)
{
    return (n->failing & HEALTH_BIT(check)) != 0;
}

/* Returns whether all health checks pass, except perhaps the check of the unsafe head's age. */
static inline bool op_node_is_healthy_except_age(const struct op_node *n)
{
    return (n->failing & ~HEALTH_BIT(HEALTH_UNSAFE_LAG)) == 0;
}

#endif
