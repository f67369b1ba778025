#include "supervisor/conductor/decide/readiness.h"

#include "supervisor/conductor/conductor_internal.h"

#include <string.h>

#define VERDICT_KEEP_MIN_NS (3000 * MS_NS)
#define ELECTION_MIN_NS (1000 * MS_NS)
/* A block is late after two block times, or after this time if that is longer. */
#define LATE_MIN_NS (1000 * MS_NS)
/* While the block time is not known. */
#define BLOCK_TIME_MS 2000

uint64_t readiness_expires_ns(const struct conductor *c)
{
    uint64_t keep_ns = max_ns(2 * c->opts->health_interval_ms * MS_NS, VERDICT_KEEP_MIN_NS);
    return c->node.is_checked ? c->node.verdict_ns + keep_ns : 0;
}

bool readiness_can_catch_up(const struct conductor *c)
{
    uint64_t number = c->node.health.unsafe_head.number, head = c->lead.last.head.number;
    uint64_t window = c->opts->window_payloads;
    /* When payloads are large, the window holds fewer of them than configured. A window that is nearly empty is only
     * new and does not count: op-node's head is reported late, so op-node would seem to lag. */
    if (c->view.window_count > 0 && c->view.window_count < window && c->view.window_bytes >= c->opts->window_bytes / 2)
        window = c->view.window_count;
    return !c->lead.last.head_valid || number >= head || head - number <= window;
}

bool readiness_is_stuck(const struct conductor *c)
{
    uint64_t block_ms = c->node.block_time_ms != 0 ? c->node.block_time_ms : BLOCK_TIME_MS;
    return leadership_is_ours(c) && (!op_node_answers(c) || c->node.health.el_useless != 0) &&
           c->now_ns >= c->progress_ns + max_ns(2 * block_ms * MS_NS, LATE_MIN_NS);
}

/* Whether nothing is wrong except that nobody has built a block for a while. op-node has the consensus head, or its
 * parent if the leader failed before it could gossip the last block. */
static bool whole_chain_stands_still(const struct conductor *c)
{
    return !leadership_is_ours(c) && c->node.health.only_old_head && c->lead.last.head_valid &&
           c->node.health.unsafe_head.number + 1 >= c->lead.last.head.number;
}

/* Whether a leader is needed, op-node only lacks blocks that consensus has, and no ready voter lacks fewer. A node that
 * is not ready lets the others go first in an election. If all did, they would only lose time. */
static bool is_as_good_as_any(const struct conductor *c)
{
    if (*c->lead.last.leader_id != '\0' || !c->node.health.only_old_head || !c->lead.last.head_valid ||
        c->node.health.unsafe_head.number == 0 || c->feed.failures > 0)
        return false;
    for (const struct page_server *s = NULL; (s = conductor_next_other(c, s)) != NULL;)
        if (s->suffrage == SUFFRAGE_VOTER && strcmp(s->id, c->lead.leader_id) != 0 &&
            s->record_age_ms < RECORD_MAX_AGE_MS && s->record.reason == READY_OK &&
            s->record.unsafe_head.number > c->node.health.unsafe_head.number)
            return false;
    return true;
}

/* Whether nothing is wrong except that the leader's op-node went back, and the chain is being built anew from there. */
static bool is_rebuilding(const struct conductor *c)
{
    return leadership_is_ours(c) && c->node.health.only_old_head && left_excuses_old_head(c);
}

enum ready_reason readiness_of_node(const struct conductor *c)
{
    const struct msg_health *h = &c->node.health;
    if (c->opts->raft_witness)
        return READY_WITNESS;
    if (c->sequencer.state == SEQUENCER_DOWN)
        return READY_NODE_DOWN;
    if (!rpcd_health_serves(&c->rpcd, c->now_ns))
        return READY_NO_RPC;
    if (c->now_ns >= readiness_expires_ns(c))
        return READY_UNKNOWN;
    if (h->conductor_enabled == NODE_NO)
        return READY_CONDUCTOR_DISABLED;
    if (c->left.state == LEFT_ALONE || (!leadership_is_ours(c) && c->view.op_node_left != 0))
        return READY_OTHER_BRANCH;
    if (feed_is_refused(c))
        return READY_REFUSES;
    if ((!c->node.is_healthy && !whole_chain_stands_still(c) && !is_as_good_as_any(c) && !is_rebuilding(c)) ||
        readiness_is_stuck(c))
        return h->node_reachable ? READY_UNHEALTHY : READY_NODE_DOWN;
    if (left_asks_others(c))
        return READY_COMPARING;
    if (h->el_syncing == NODE_YES)
        return READY_EL_SYNCING;
    if (!readiness_can_catch_up(c))
        return READY_LAGGING;
    return c->now_ns < c->hold_down.until_ns ? READY_HELD_DOWN : READY_OK;
}

enum ready_reason readiness_for_peers(const struct conductor *c)
{
    if (c->operators.stopped || c->is_shutting_down)
        return READY_STOPPED;
    if (rival_is_heard(c))
        return READY_RIVAL;
    enum ready_reason own = readiness_of_node(c);
    if (own == READY_WITNESS && c->operators.pause == PAUSE_UNSTARTED) /* the others must not wait for its head */
        return own;
    /* The members compare their blocks for a paused leader, too. */
    return c->operators.pause != PAUSE_NONE && own != READY_COMPARING ? READY_PAUSED : own;
}

enum ready_reason readiness_for_people(const struct conductor *c)
{
    enum ready_reason own = readiness_for_peers(c);
    uint64_t patience_ns = max_ns(3 * c->opts->election_timeout_ms * MS_NS, ELECTION_MIN_NS);
    if (c->view.outside[0] != '\0' && own != READY_STOPPED && own != READY_RIVAL)
        return READY_NOT_MEMBER;
    if (own != READY_OK)
        return own;
    if (!c->consensus_up)
        return READY_NO_CONSENSUS;
    if (c->view_valid && conductor_find_member(c, c->opts->server_id) == NULL)
        return READY_NOT_MEMBER;
    if (c->lead.leaderless_ns != 0 && c->now_ns - c->lead.leaderless_ns > patience_ns)
        return READY_NO_LEADER;
    return READY_OK;
}
