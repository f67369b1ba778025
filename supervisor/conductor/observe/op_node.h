/* What healthd reports about op-node, and the state table of what is known about its sequencer. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_H

#include "shared/clients/client_kinds.h"
#include "shared/proto/message_bodies.h"
#include "supervisor/conductor/observe/block_time.h"

#include <stdbool.h>
#include <stdint.h>

enum sequencer_state {
    SEQUENCER_DOWN,    /* op-node is down, or this node has no op-node */
    SEQUENCER_IDLE,    /* op-node says that it does not sequence */
    SEQUENCER_UNKNOWN, /* op-node has not said yet; a new op-node is idle */
    SEQUENCER_MAY_RUN, /* it ran or was told to start, but its present state is not known */
    SEQUENCER_RUNS,    /* op-node says so */
    SEQUENCER_STATE_COUNT
};

enum sequencer_observation {
    OBSERVED_NODE_DOWN,
    OBSERVED_NODE_UP,
    OBSERVED_IDLE,
    OBSERVED_RUNNING,
    OBSERVED_NO_ANSWER,      /* op-node does not answer, or healthd is down */
    OBSERVED_UNKNOWN_RESULT, /* it was told to start or to stop, and the result is not known */
    OBSERVED_COUNT
};

enum sequencer_state sequencer_state_next(enum sequencer_state state, enum sequencer_observation observation);
/* Converts op-node's answer to admin_sequencerActive (enum node_tristate). */
enum sequencer_observation sequencer_observation_of(uint32_t active);
/* Converts the state for the status page. */
enum node_tristate sequencer_state_as_tristate(enum sequencer_state state);

struct op_node {
    bool is_managed;
    uint32_t incarnation;
    enum sequencer_state sequencer;
    bool was_idle; /* the sequencer was idle once: if it runs now, it was started after this conductor */
    struct msg_health health;
    /* The last full check: */
    bool is_checked;  /* there was one of this op-node */
    uint32_t failing; /* see msg_health */
    uint64_t checked_ns;
    struct block_id last_head,
        last_el_head; /* the last heads of op-node and its execution client, to notice when they go back */
    bool was_unreachable;
    bool has_answered;            /* this process has, so it is no longer starting */
    uint64_t el_rewound_until_ns; /* the execution client has lost its head, so no permit is given until then */
    uint64_t moved_ns;            /* when op-node's unsafe head last rose; 0: never */
    uint64_t l1_timestamp;        /* of the newest L1 head that it has reported */
    struct block_time block_time;
};

/* What a report has shown. */
struct op_node_changes {
    bool is_accepted; /* false: it says nothing about this op-node */
    bool has_full_check;
    bool has_recovered; /* it reaches L1 again, or passes a check that does not depend on the chain's progress */
    bool may_be_new;    /* another process may have taken op-node's place */
    bool has_rewound, el_has_rewound;
    bool has_abandoned_blocks; /* see msg_health.left_count */
};

/* head: of consensus; NULL: none. is_clock_suspect: the check may have used a wrong clock. */
struct op_node_changes op_node_on_health(struct op_node *n, const struct msg_health *h, const struct block_id *head,
                                         bool is_clock_suspect, uint64_t now_ns);
/* The managed op-node was spawned or has exited. */
void op_node_on_process(struct op_node *n, bool is_up, uint32_t incarnation);
/* A command has read op-node's head. */
void op_node_on_result(struct op_node *n, const struct msg_node_result *result);
void op_node_on_healthd_down(struct op_node *n);
void op_node_observe_sequencer(struct op_node *n, enum sequencer_observation observation);

/* Returns false when op-node did not answer the last health check. */
static inline bool op_node_answers(const struct op_node *n)
{
    return !n->is_checked || n->health.node_reachable != 0;
}

/* Whether it has been checked, and answered. */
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

/* Whether it has no head, or one that its execution client lacks, and blocks would help. */
static inline bool op_node_needs_blocks(const struct op_node *n)
{
    return n->health.client.needs_from != 0;
}

/* The number of the newest block that op-node could build on. */
static inline uint64_t op_node_usable_head(const struct op_node *n)
{
    return op_node_needs_blocks(n) ? n->health.client.needs_from - 1 : n->health.unsafe_head.number;
}

static inline bool op_node_fails(const struct op_node *n, enum health_reason check)
{
    return (n->failing & HEALTH_BIT(check)) != 0;
}

/* Whether all checks pass, except perhaps that of the head's age. */
static inline bool op_node_is_healthy_except_age(const struct op_node *n)
{
    return (n->failing & ~HEALTH_BIT(HEALTH_UNSAFE_LAG)) == 0;
}

#endif
