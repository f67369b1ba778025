#include "supervisor/conductor/observe/op_node.h"

#include "shared/base/time_limits.h"

/* ---- sequencer state ---- */

/* The next state of the sequencer, by its current state (row) and the observation (column). */
/* clang-format off */
#define ROW(state, down, up, idle, running, no_answer, unknown_result)                   \
    [SEQUENCER_##state] = {SEQUENCER_##down,    SEQUENCER_##up,        SEQUENCER_##idle, \
                           SEQUENCER_##running, SEQUENCER_##no_answer, SEQUENCER_##unknown_result}
static const enum sequencer_state states[SEQUENCER_STATE_COUNT][OBSERVED_COUNT] = {
    /*  state  | NODE_DOWN NODE_UP  IDLE  RUNNING NO_ANSWER UNKNOWN_RESULT */
    ROW(DOWN,    DOWN,     UNKNOWN, DOWN, DOWN,   DOWN,     DOWN),
    ROW(IDLE,    DOWN,     UNKNOWN, IDLE, RUNS,   UNKNOWN,  MAY_RUN),
    ROW(UNKNOWN, DOWN,     UNKNOWN, IDLE, RUNS,   UNKNOWN,  MAY_RUN),
    ROW(MAY_RUN, DOWN,     UNKNOWN, IDLE, RUNS,   MAY_RUN,  MAY_RUN),
    ROW(RUNS,    DOWN,     UNKNOWN, IDLE, RUNS,   MAY_RUN,  MAY_RUN),
};
#undef ROW
/* clang-format on */

enum sequencer_state sequencer_state_next(enum sequencer_state state, enum sequencer_observation observation)
{
    return states[state][observation];
}

enum sequencer_observation sequencer_observation_of(uint32_t active)
{
    if (active == NODE_YES)
        return OBSERVED_RUNNING;
    if (active == NODE_NO)
        return OBSERVED_IDLE;
    return OBSERVED_NO_ANSWER;
}

enum node_tristate sequencer_state_as_tristate(enum sequencer_state state)
{
    if (state == SEQUENCER_RUNS)
        return NODE_YES;
    if (state == SEQUENCER_DOWN || state == SEQUENCER_IDLE)
        return NODE_NO;
    return NODE_DONT_KNOW;
}

void op_node_observe_sequencer(struct op_node *n, enum sequencer_observation observation)
{
    if (n->sequencer != SEQUENCER_RUNS)
        n->started_number = n->health.unsafe_head.number;
    n->sequencer = sequencer_state_next(n->sequencer, observation);
    if (n->sequencer <= SEQUENCER_IDLE)
        n->was_idle = true;
}

/* ---- health reports ---- */

static void store_full_check(struct op_node *n, uint64_t now_ns)
{
    const struct msg_health *h = &n->health;
    n->is_checked = true;
    n->failing = h->healthy != 0 ? 0 : h->failing | HEALTH_BIT(h->reason);
    n->checked_ns = now_ns;
    const bool had_no_peers = n->has_no_peers;
    n->has_no_peers = op_node_fails(n, HEALTH_PEERS) && h->peer_count == 0;
    if (!n->has_no_peers)
        return;
    if (!had_no_peers && (n->no_peers_last_ns == 0 || now_ns > n->no_peers_last_ns + LIMIT_RECOVERY_MS * MS_NS))
        n->no_peers_first_ns = now_ns;
    n->no_peers_last_ns = now_ns;
}

/* Returns whether the head `current` is lower than `previous`, or is another block at the same height, and stores
 * `current` in `previous`. An unknown head, which has number 0, is ignored. */
static bool detect_rewind(struct block_id *previous, const struct block_id *current)
{
    if (current->number == 0)
        return false;

    const bool has_rewound = current->number <= previous->number && !block_id_equal(current, previous);
    *previous = *current;
    return has_rewound;
}

static void compare_heads(struct op_node *n, const struct block_id *head, uint64_t now_ns,
                          struct op_node_changes *changes)
{
    const struct msg_health *h = &n->health;
    bool node_rewound = detect_rewind(&n->last_head, &h->unsafe_head);
    bool el_rewound = h->is_full_check && detect_rewind(&n->last_el_head, &h->el_head);
    bool was_unreachable = n->was_unreachable;
    n->was_unreachable = !h->node_reachable;
    if (!h->node_reachable)
        return;
    changes->may_be_new = was_unreachable && !n->is_managed;
    changes->has_rewound = node_rewound;
    changes->el_has_rewound = el_rewound;
    if (node_rewound || el_rewound || changes->may_be_new || !hash_is_known(h->unsafe_head.hash))
        n->committed = (struct own_block){0};
    if (el_rewound)
        n->el_rewound_until_ns = now_ns + LIMIT_EL_REWIND_MS * MS_NS;
    else if (h->is_full_check && head != NULL && h->el_head.number >= head->number)
        n->el_rewound_until_ns = 0;
}

/* Copies the facts about the conductor's own L1 endpoint (--l1.rpc). They do not depend on op-node, so they are valid
 * even in a health report that is otherwise ignored. */
static void copy_l1_endpoint(struct chain_facts *known, const struct chain_facts *reported)
{
    known->endpoint_state = reported->endpoint_state;
    known->endpoint_id = reported->endpoint_id;
    known->endpoint = reported->endpoint;
}

struct op_node_changes op_node_on_health(struct op_node *n, const struct msg_health *h, const struct block_id *head,
                                         bool is_clock_suspect, uint64_t now_ns)
{
    struct op_node_changes changes = {0};
    copy_l1_endpoint(&n->health.facts, &h->facts);
    n->health.endpoint = h->endpoint;
    /* The report is ignored if healthd has not checked op-node yet, if it describes a managed process that has exited
     * since, or if this node has no op-node. */
    if (h->checked_mono_ns == 0 || n->sequencer == SEQUENCER_DOWN ||
        (n->is_managed && h->node_incarnation != n->incarnation))
        return changes;
    changes.is_accepted = true;
    if (h->node_reachable != 0)
        n->has_answered = true;
    if (h->conductor_enabled != NODE_DONT_KNOW)
        n->lacks_conductor = h->conductor_enabled == NODE_NO;
    changes.has_abandoned_blocks = h->rewind_count > n->health.rewind_count;
    if (h->is_identified != 0 && chain_id_differs(&h->facts.chain, &n->health.facts.chain))
        n->block_time = (struct block_time){0};
    block_time_on_head(&n->block_time, h->unsafe_head.number, h->unsafe_timestamp);
    if (h->unsafe_head.number > n->health.unsafe_head.number)
        n->moved_ns = now_ns;
    const struct chain_facts known = n->health.facts;
    const bool has_l1_again = h->l1_timestamp > n->l1_timestamp + LIMIT_L1_NOTICE_MS / 1000;
    n->l1_timestamp = max_u64(n->l1_timestamp, h->l1_timestamp);
    const bool has_synced = n->health.el_syncing == NODE_YES && h->el_syncing == NODE_NO;
    const bool has_head_again = n->health.node_reachable != 0 && !hash_is_known(n->health.unsafe_head.hash) &&
                                hash_is_known(h->unsafe_head.hash);
    /* An execution client that hung when healthd started fails no check, because its address may be a dummy. */
    const bool has_el_answered = n->is_checked && n->health.el_head.number == 0 && h->el_head.number != 0;
    const bool has_started = n->health.client.is_in_first_reset != 0 && h->client.is_in_first_reset == 0;
    if (h->client.fault != n->health.client.fault || !block_id_equal(&h->client.block, &n->health.client.block))
        n->fault_ns = now_ns;
    const uint32_t kind = n->health.client.kind;
    n->health = *h;
    if (h->client.kind == CLIENT_AUTO)
        n->health.client.kind = kind;
    /* The last known chain ID and node ID stay until healthd has read them from op-node again. */
    if (h->is_identified == 0) {
        n->health.facts.chain = known.chain;
        n->health.facts.node_id = known.node_id;
    }
    n->health.text[TEXT_SIZE - 1] = '\0';
    if (h->reason >= HEALTH_REASON_COUNT)
        n->health.reason = HEALTH_UNKNOWN;
    changes.has_full_check = h->is_full_check && !(is_clock_suspect && h->reason == HEALTH_UNSAFE_LAG);
    const uint32_t failed = n->failing;
    const bool had_no_peers = n->has_no_peers;
    if (changes.has_full_check)
        store_full_check(n, now_ns);
    changes.has_peers_again = had_no_peers && !n->has_no_peers;
    changes.passes_again = failed & ~n->failing;
    changes.has_recovered =
        has_l1_again || has_synced || has_el_answered || has_head_again || has_started || changes.has_peers_again;
    compare_heads(n, head, now_ns, &changes);
    return changes;
}

void op_node_on_process(struct op_node *n, bool is_up, uint32_t incarnation)
{
    n->incarnation = incarnation;
    n->is_checked = n->has_answered = false;
    n->last_head = n->last_el_head = (struct block_id){0};
    n->el_rewound_until_ns = n->follower_commit_ns = 0;
    n->committed = (struct own_block){0};
    /* A new op-node does not sequence, but it counts as idle only after it has confirmed that. */
    op_node_observe_sequencer(n, is_up ? OBSERVED_NODE_UP : OBSERVED_NODE_DOWN);
}

void op_node_on_result(struct op_node *n, const struct msg_node_result *result)
{
    /* Two results do not carry op-node's head: a stop returns only a hash, and NODE_BAD_HASH returns the bad block. */
    if (result->verb != NODE_CMD_STOP && result->rc != NODE_BAD_HASH && result->head.number != 0)
        n->health.unsafe_head = result->head;
    /* op-node has rewound between two health checks, so the next start must export more blocks. */
    if (result->rc == NODE_GAP)
        n->committed = (struct own_block){0};
}

void op_node_on_healthd_down(struct op_node *n)
{
    n->health.rewind_count = 0; /* The next healthd process counts from zero. */
    if (n->health.facts.endpoint_state != L1_ENDPOINT_NONE)
        n->health.facts.endpoint_state = L1_ENDPOINT_UNREACHABLE;
    /* The result of the last health check is kept. The sequencer's state becomes uncertain, because without healthd the
     * sequencer may start or stop unobserved. */
    op_node_observe_sequencer(n, OBSERVED_NO_ANSWER);
}
