#include "supervisor/conductor/observe/op_node.h"

#include "shared/base/min_max.h"

/* ---- sequencer state ---- */

/* clang-format off */
#define ROW(state, down, up, idle, runs, silence, unclear)                          \
    [SEQUENCER_##state] = {SEQUENCER_##down, SEQUENCER_##up,      SEQUENCER_##idle, \
                           SEQUENCER_##runs, SEQUENCER_##silence, SEQUENCER_##unclear}

static const enum sequencer_state states[SEQUENCER_STATE_COUNT][OBSERVED_COUNT] = {
    /*  state  | NODE_DOWN NODE_UP  IDLE  RUNS  SILENCE  UNCLEAR */
    ROW(DOWN,    DOWN,     UNKNOWN, DOWN, DOWN, DOWN,    DOWN),
    ROW(IDLE,    DOWN,     UNKNOWN, IDLE, RUNS, UNKNOWN, MAY_RUN),
    ROW(UNKNOWN, DOWN,     UNKNOWN, IDLE, RUNS, UNKNOWN, MAY_RUN),
    ROW(MAY_RUN, DOWN,     UNKNOWN, IDLE, RUNS, MAY_RUN, MAY_RUN),
    ROW(RUNS,    DOWN,     UNKNOWN, IDLE, RUNS, MAY_RUN, MAY_RUN),
};
#undef ROW
/* clang-format on */

enum sequencer_state sequencer_state_next(enum sequencer_state state, enum sequencer_observation news)
{
    return states[state][news];
}

enum sequencer_observation sequencer_observation_of(uint32_t active)
{
    return active == NODE_YES ? OBSERVED_RUNNING : active == NODE_NO ? OBSERVED_IDLE : OBSERVED_NO_ANSWER;
}

enum node_tristate sequencer_state_as_tristate(enum sequencer_state state)
{
    return state == SEQUENCER_RUNS ? NODE_YES : state <= SEQUENCER_IDLE ? NODE_NO : NODE_DONT_KNOW;
}

void op_node_observe_sequencer(struct op_node *n, enum sequencer_observation news)
{
    n->sequencer = sequencer_state_next(n->sequencer, news);
    n->was_idle |= n->sequencer <= SEQUENCER_IDLE;
}

/* ---- health reports ---- */

static void store_full_check(struct op_node *n, uint64_t now_ns)
{
    const struct msg_health *h = &n->health;
    n->is_checked = true;
    n->failing = h->healthy != 0 ? 0 : h->failing | HEALTH_BIT(h->reason);
    n->checked_ns = now_ns;
}

/* Returns whether the head `now` is lower than the previous head `previous`, or is another block at the same height,
 * and stores the new head. An unknown head, which has number 0, is ignored. */
static bool detect_rewind(struct block_id *high, const struct block_id *now)
{
    bool back = now->number <= high->number && !block_id_equal(now, high);
    if (now->number == 0)
        return false;
    *high = *now;
    return back;
}

static void compare_heads(struct op_node *n, const struct block_id *head, uint64_t now_ns, struct op_node_changes *news)
{
    const struct msg_health *h = &n->health;
    bool node_back = detect_rewind(&n->last_head, &h->unsafe_head);
    bool client_back = h->is_full_check && detect_rewind(&n->last_el_head, &h->el_head);
    bool was_unreachable = n->was_unreachable;
    n->was_unreachable = !h->node_reachable;
    if (!h->node_reachable)
        return;
    news->may_be_new = was_unreachable && !n->is_managed;
    news->has_rewound = node_back;
    news->el_has_rewound = client_back;
    if (client_back)
        n->el_rewound_until_ns = now_ns + LIMIT_NO_BLOCK_MS * MS_NS;
    else if (h->is_full_check && head != NULL && h->el_head.number >= head->number)
        n->el_rewound_until_ns = 0;
}

/* Copies the facts about --l1.rpc. They do not depend on op-node, so they are valid even in a report that is otherwise
 * ignored. */
static void copy_l1_endpoint(struct chain_facts *known, const struct chain_facts *news)
{
    known->endpoint_state = news->endpoint_state;
    known->endpoint_id = news->endpoint_id;
    known->endpoint = news->endpoint;
}

struct op_node_changes op_node_on_health(struct op_node *n, const struct msg_health *h, const struct block_id *head,
                                         bool is_clock_suspect, uint64_t now_ns)
{
    struct op_node_changes news = {0};
    copy_l1_endpoint(&n->health.facts, &h->facts);
    n->health.endpoint = h->endpoint;
    /* The report is ignored if healthd has not checked op-node yet, if it describes a managed process that has exited
     * since, or if this node has no op-node. */
    if (h->checked_mono_ns == 0 || n->sequencer == SEQUENCER_DOWN ||
        (n->is_managed && h->node_incarnation != n->incarnation))
        return news;
    news.is_accepted = true;
    n->has_answered |= h->node_reachable != 0;
    news.has_abandoned_blocks = h->rewind_count > n->health.rewind_count;
    if (h->is_identified != 0 && chain_id_differs(&h->facts.chain, &n->health.facts.chain))
        n->block_time = (struct block_time){0};
    block_time_on_head(&n->block_time, h->unsafe_head.number, h->unsafe_timestamp);
    if (h->unsafe_head.number > n->health.unsafe_head.number)
        n->moved_ns = now_ns;
    const struct chain_facts known = n->health.facts;
    const bool has_l1_again = h->l1_timestamp > n->l1_timestamp + LIMIT_L1_NOTICE_MS / 1000;
    n->l1_timestamp = max_u64(n->l1_timestamp, h->l1_timestamp);
    const uint32_t kind = n->health.client.kind;
    n->health = *h;
    if (h->client.kind == CLIENT_AUTO)
        n->health.client.kind = kind;
    if (h->is_identified == 0) { /* The last known identity is preserved until healthd has identified op-node again. */
        n->health.facts.chain = known.chain;
        n->health.facts.node_id = known.node_id;
    }
    n->health.text[TEXT_SIZE - 1] = '\0';
    if (h->reason >= HEALTH_REASON_COUNT)
        n->health.reason = HEALTH_UNKNOWN;
    news.has_full_check = h->is_full_check && !(is_clock_suspect && h->reason == HEALTH_UNSAFE_LAG);
    uint32_t failed = n->failing & ~HEALTH_BITS_OF_PROGRESS;
    if (news.has_full_check)
        store_full_check(n, now_ns);
    news.has_recovered = (failed & ~n->failing) != 0 || has_l1_again;
    compare_heads(n, head, now_ns, &news);
    return news;
}

void op_node_on_process(struct op_node *n, bool is_up, uint32_t incarnation)
{
    n->incarnation = incarnation;
    n->is_checked = n->has_answered = false;
    n->last_head = n->last_el_head = (struct block_id){0};
    n->el_rewound_until_ns = 0;
    /* A new op-node does not sequence, but it counts as idle only after it has confirmed that. */
    op_node_observe_sequencer(n, is_up ? OBSERVED_NODE_UP : OBSERVED_NODE_DOWN);
}

void op_node_on_result(struct op_node *n, const struct msg_node_result *result)
{
    /* Two results do not carry op-node's head: a stop returns only a hash, and NODE_BAD_HASH returns the bad block. */
    if (result->verb != NODE_CMD_STOP && result->rc != NODE_BAD_HASH && result->head.number != 0)
        n->health.unsafe_head = result->head;
}

void op_node_on_healthd_down(struct op_node *n)
{
    n->health.rewind_count = 0; /* The next healthd process counts from zero. */
    if (n->health.facts.endpoint_state != L1_ENDPOINT_NONE)
        n->health.facts.endpoint_state = L1_ENDPOINT_UNREACHABLE;
    /* The last health check stays valid for a while, but the sequencer may start or stop unobserved. */
    op_node_observe_sequencer(n, OBSERVED_NO_ANSWER);
}
