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

static uint64_t count_lacking(const struct conductor *c)
{
    uint64_t number = c->node.health.unsafe_head.number, head = c->lead.last.head.number;
    return c->lead.last.head_valid && head > number ? head - number : 0;
}

/* Whether op-node lacks few enough blocks to take over at once. */
static bool is_near(const struct conductor *c)
{
    /* When payloads are large, fewer of them may be kept. If nearly nothing is kept, the chain is only new here:
     * op-node's head is reported late, so op-node would seem to lag. */
    bool is_kept = count_lacking(c) <= c->view.kept_count || c->view.kept_bytes < c->opts->window_bytes / 2;
    return count_lacking(c) <= c->opts->window_payloads && is_kept;
}

bool readiness_can_catch_up(const struct conductor *c)
{
    return count_lacking(c) <= c->view.kept_count || is_near(c);
}

static uint64_t block_time_ns(const struct conductor *c)
{
    return (c->node.block_time_ms != 0 ? c->node.block_time_ms : BLOCK_TIME_MS) * MS_NS;
}

bool readiness_is_stuck(const struct conductor *c)
{
    return leadership_is_ours(c) && (!op_node_answers(c) || c->node.health.el_useless != 0) &&
           c->now_ns >= c->progress_ns + max_ns(2 * block_time_ns(c), LATE_MIN_NS);
}

void readiness_excuse_old_head(struct conductor *c)
{
    uint64_t length_ns = COURSE_HOLD_NS + max_ns(block_time_ns(c), c->opts->health_interval_ms * MS_NS);
    if (c->now_ns < c->progress_ns + length_ns) /* else an op-node that resets again and again would lead for ever */
        c->old_head.excused_until_ns = c->now_ns + length_ns;
}

void readiness_watch_old_head(struct conductor *c, const struct msg_health *h)
{
    const struct msg_health *before = &c->node.health;
    uint64_t now_s = c->io.wall_ms(c->io.ctx) / 1000;
    uint64_t age_s = now_s > h->unsafe_timestamp ? now_s - h->unsafe_timestamp : 0;
    bool resets = !hash_is_known(h->unsafe_head.hash) && hash_is_known(before->unsafe_head.hash);
    bool catches_up = h->is_full_check && c->now_ns < c->old_head.excused_until_ns && age_s < c->old_head.age_s;
    if (resets || catches_up || h->left_count > before->left_count)
        readiness_excuse_old_head(c);
    if (h->is_full_check)
        c->old_head.age_s = age_s;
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

/* Whether nothing is wrong except that op-node went back, and the chain is being built anew from there, or must be. */
static bool is_rebuilding(const struct conductor *c)
{
    return c->node.health.only_old_head &&
           (c->place.placement == PLACED_LEFT || (leadership_is_ours(c) && c->now_ns < c->old_head.excused_until_ns));
}

enum ready_reason readiness_of_node(const struct conductor *c)
{
    const struct msg_health *h = &c->node.health;
    enum ready_reason owner = op_node_ownership(c).reason, course = decide_course(c).reason;
    if (c->opts->raft_witness)
        return READY_WITNESS;
    if (c->sequencer.state == SEQUENCER_DOWN)
        return READY_NODE_DOWN;
    if (!rpcd_health_serves(&c->rpcd, c->now_ns))
        return READY_NO_RPC;
    if (c->now_ns >= readiness_expires_ns(c))
        return READY_UNKNOWN;
    if (owner != READY_OK)
        return owner;
    if (h->conductor_enabled == NODE_NO)
        return READY_CONDUCTOR_DISABLED;
    if (course != READY_OK && (c->node.is_healthy || h->only_old_head) && !readiness_is_stuck(c))
        return course;
    if (feed_is_refused(c))
        return READY_REFUSES;
    if ((!c->node.is_healthy && !whole_chain_stands_still(c) && !is_as_good_as_any(c) && !is_rebuilding(c)) ||
        readiness_is_stuck(c))
        return h->node_reachable ? READY_UNHEALTHY : READY_NODE_DOWN;
    if (h->el_syncing == NODE_YES)
        return READY_EL_SYNCING;
    if (!is_near(c) && c->place.placement != PLACED_LEFT)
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
    return c->operators.pause != PAUSE_NONE ? READY_PAUSED : own;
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
