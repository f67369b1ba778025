/* The states in which no failover can bring blocks, or only one that loses some. They are read from the simulated
 * world, never from what a conductor concludes. */
#include "tests/conductor_simulator/opnode_internal.h"

const char *liveness_name_exception(enum liveness_exception exception)
{
    static const char *const NAMES[EXCEPTION_COUNT] = {
        [EXCEPTION_HALT] = "a halt or pause",
        [EXCEPTION_SAFE_LAG] = "the safe lag",
        [EXCEPTION_LOST_ENTRIES] = "a quorum that lost log entries",
        [EXCEPTION_NO_SOURCE] = "a block without a source",
        [EXCEPTION_HEAD_CHANGE] = "a change of head that lacks evidence or op-nodes",
        [EXCEPTION_UNCONFIRMED] = "too few followers that can tell whether blocks are published",
    };
    return NAMES[exception];
}

static bool is_healed_voter(const struct host *h)
{
    return (h->world->liveness.quorum & 1U << h->index) != 0 && world_is_voter(h);
}

static bool is_quorum(const struct world *w, unsigned count)
{
    return count > world_count_voters(w) / 2;
}

static uint32_t find_batched(const struct world *w)
{
    return w->l1.blocks[w->l1.head].batched;
}

/* A paused leader leaves a running sequencer alone, whatever that does. */
static bool is_halted(struct world *w)
{
    const struct host *healed = w->liveness.healed, *leader = world_find_leader(w);
    return w->orders.halt >= HALT_PAUSED || healed->orders.is_paused || healed->orders.is_drained ||
           healed->sup_page.stopped || (leader != NULL && leader->orders.is_paused);
}

static bool has_lost_entries(const struct world *w)
{
    unsigned whole = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (is_healed_voter(h) && h->storage.disk.lost_index == 0)
            whole++;
    return !is_quorum(w, whole);
}

static bool is_retained_by_quorum(const struct world *w, uint32_t block)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (is_healed_voter(h) && retained_payloads_has(h, &w->blocks[block].id))
            return true;
    return false;
}

/* The healed sequencer lacks a block that is neither on L1 nor retained by a member of the quorum. */
static bool lacks_source(const struct world *w)
{
    const uint32_t own = w->liveness.healed->opnode.client_head;
    for (uint32_t b = w->chain_head; !block_is_ancestor(w, b, own) && !block_is_ancestor(w, b, find_batched(w));
         b = w->blocks[b].parent)
        if (!is_retained_by_quorum(w, b) && (b != w->chain_head || w->blocks[b].built_ms + TIMELY_MS < w->now_ms))
            return true;
    return false;
}

static bool is_source_sound(const struct world *w, const struct l1_source *s)
{
    return later(later(s->lag_until_ms, s->fork_until_ms), s->balanced_until_ms) <= w->now_ms;
}

/* Only an op-node that works and follows L1 can show where the chain must go on. A paused conductor does not give its
 * op-node the blocks from which it would rewind. */
static bool has_sound_op_node(const struct host *h)
{
    const struct world *w = h->world;
    const unsigned lasting = FLAW(GONE) | FLAW(CLIENT) | FLAW(HIDDEN) | FLAW(CLOCK) | FLAW(SLOW_BLOCKS);
    return h == w->liveness.healed || ((h->truth.flaws & lasting) == 0 && is_source_sound(w, &h->node_l1) &&
                                       !h->sup_page.paused && w->liveness.recurring[h->index].kind == RECURS_NEVER);
}

/* A member whose op-node is of another chain, or is also another member's, gives no evidence at all. */
static bool has_sound_endpoint(const struct host *h)
{
    const struct endpoint *e = &h->endpoint;
    if (h->opnode.foreign.is_on || truth_is_op_node_shared(h))
        return false;
    return e->source != NULL && e->network == NETWORK_RIGHT && is_source_sound(h->world, e->source);
}

/* The healed op-node stands on good blocks that consensus lacks or has discarded, and nothing makes it leave them. */
static bool is_beyond_head(const struct world *w)
{
    const struct opnode *o = &w->liveness.healed->opnode;
    return (o->host->truth.flaws & FLAW(DIVERGED)) != 0 && block_is_good(w, o->head);
}

/* Without an endpoint, only a conductor that has watched its op-node derive discarded blocks anew knows that L1 has
 * returned to them. */
static bool has_missed_return(const struct host *h)
{
    const struct world *w = h->world;
    return w->blocks[h->opnode.head].was_discarded && !has_sound_endpoint(h) &&
           h->truth.last_ms[FLAW_WORKER] > w->replica.served_ms;
}

/* A rewind must not be undone while an op-node is on the current chain, even one that does not work. */
static bool is_undo_forbidden(const struct world *w)
{
    if (!w->blocks[w->liveness.healed->opnode.head].was_discarded)
        return false;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (world_member(h) != NULL && h->opnode.up && h->sup.up && block_is_ancestor(w, h->opnode.head, w->chain_head))
            return true;
    return false;
}

/* The endpoints can only prove that blocks have lost their origin. If derivation has replaced a block below those, the
 * head must move again after the rewind, and only a quorum's op-nodes can show that. */
static bool is_replaced_below_orphans(const struct world *w)
{
    uint32_t kept = w->chain_head;
    while (kept != 0 && !l1_has(w, w->l1.head, w->blocks[kept].origin))
        kept = w->blocks[kept].parent;
    return w->l1.replaced != 0 && block_is_ancestor(w, w->l1.replaced, kept);
}

static bool lacks_evidence(const struct world *w)
{
    const bool is_head_good = block_is_good(w, w->chain_head);
    unsigned op_nodes = 0, endpoints = 0;
    if (is_head_good && block_is_ancestor(w, find_batched(w), w->chain_head) && !is_beyond_head(w))
        return false;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!is_healed_voter(h))
            continue;
        const bool shows_head = h->opnode.head == w->liveness.healed->opnode.head && !has_missed_return(h);
        if (has_sound_op_node(h) && (!is_head_good || shows_head))
            op_nodes++;
        if (has_sound_endpoint(h))
            endpoints++;
    }
    if (is_head_good)
        return !is_quorum(w, op_nodes) || (is_beyond_head(w) && is_undo_forbidden(w));
    if (!is_quorum(w, op_nodes) && is_replaced_below_orphans(w))
        return true;
    return !operator_could_prove(w, op_nodes, endpoints,
                                 !operator_has_stayed_behind(w, w->liveness.healed->opnode.head));
}

/* Its op-node lacks a block that its conductor no longer retains. */
static bool is_beyond_replay(const struct host *h)
{
    const struct world *w = h->world;
    const uint64_t next = w->blocks[h->opnode.head].id.number + 1;
    return next < w->blocks[w->chain_head].id.number &&
           !retained_payloads_has(h, &w->blocks[block_at(w, w->chain_head, next)].id);
}

/* Its conductor gets the leader's log, and its op-node imports blocks, so it can tell that gossip does not bring them.
 */
static bool can_miss_gossip(const struct host *h, const struct host *leader)
{
    const struct world *w = h->world;
    const struct opnode *o = &h->opnode;
    const unsigned blind = FLAW(CONSENSUS) | FLAW(WORKER) | FLAW(GONE) | FLAW(CLIENT) | FLAW(PEERS) | FLAW(CLOCK);
    if (h == leader || world_member(h) == NULL || !world_is_connected(w, leader->index, h->index) ||
        h->loses_large_until_ms > w->now_ms)
        return false;
    if (h == w->liveness.healed)
        return true;
    return (h->truth.flaws & (blind | FLAW(SLOW_BLOCKS) | FLAW(DIVERGED))) == 0 && !h->sup_page.paused &&
           h->clock_ms >= 0 && o->deaf_until_ms <= w->now_ms && w->liveness.recurring[h->index].kind == RECURS_NEVER &&
           !is_beyond_replay(h);
}

/* A leader commits blocks that nobody gets. If no follower can tell, the conductors see exactly what they see beside a
 * leader that publishes. If one can, and has itself published nothing as leader, they see what they see if only that
 * follower's P2P is broken. In both of those worlds, each further attempt would cost users blocks. */
static bool is_unconfirmed(const struct world *w)
{
    const struct liveness *l = &w->liveness;
    const struct host *leader = w->truth.sequencer, *follower = NULL;
    if (leader == NULL || (leader->opnode.unsigned_until_ms <= w->now_ms && (leader->truth.flaws & FLAW(CLOCK)) == 0) ||
        l->unpublished_ms[leader->index] + w->block_time_ms + TIMELY_MS < w->now_ms)
        return false;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!can_miss_gossip(h, leader))
            continue;
        if (follower != NULL)
            return false;
        follower = h;
    }
    return follower == NULL ||
           l->unpublished_ms[follower->index] > later(w->replica.served_ms, l->restarted_ms[follower->index]);
}

/* The healed sequencer has had its attempt, and has published blocks. But each follower that could have confirmed that
 * has a broken P2P, so the conductors have seen exactly what they see if that sequencer's signer fails. */
static bool is_wrongly_accused(struct world *w)
{
    const struct host *healed = w->liveness.healed;
    bool is_accused = false;
    const uint64_t since_ms = later(w->replica.served_ms, w->liveness.repaired_ms[healed->index]);
    if (world_find_leader(w) == healed || w->liveness.published_ms[healed->index] < since_ms)
        return false;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        /* op-node drops blocks from its future, and its conductor cannot know that if its own clock is right. */
        const bool has_own_slow_clock =
            h->jump.until_ms > w->now_ms && h->jump.by_ms < 0 && !h->jump.includes_conductor;
        const bool is_deaf = h->opnode.no_gossip_until_ms > w->now_ms || has_own_slow_clock;
        if (!is_deaf && can_miss_gossip(h, healed))
            return false;
        is_accused = is_accused || (is_deaf && h->opnode.up && world_member(h) != NULL);
    }
    return is_accused;
}

/* The healed op-node may lack the last blocks. They would not help it if L1 has too few batches. */
static bool is_at_safe_lag(const struct world *w)
{
    const struct host *healed = w->liveness.healed;
    const uint64_t limit = healed->options.max_safe_lag;
    return opnode_is_at_safe_lag(&healed->opnode) ||
           (limit != 0 && w->blocks[w->chain_head].id.number >= w->blocks[find_batched(w)].id.number + limit);
}

/* The end of one of these may look like a repair to the other members. */
#define FLAWS_VISIBLE                                                                                                  \
    (FLAW(CONSENSUS) | FLAW(WORKER) | FLAW(LINK) | FLAW(FORBIDDEN) | FLAW(GONE) | FLAW(CLIENT) | FLAW(RESET) |         \
     FLAW(PEERS) | FLAW(BUILDER_PARTIAL) | FLAW(BUILDER_DOWN) | FLAW(OLD_SAFE_HEAD))

void liveness_note_repair(const struct host *h, unsigned flaws)
{
    struct world *w = h->world;
    if ((flaws & FLAWS_VISIBLE) != 0)
        w->liveness.repaired_ms[h->index] = w->now_ms;
    if ((flaws & FLAW(GONE)) != 0)
        w->liveness.restarted_ms[h->index] = w->now_ms;
}

enum liveness_exception liveness_find_exception(struct world *w)
{
    if (is_halted(w))
        return EXCEPTION_HALT;
    if (has_lost_entries(w))
        return EXCEPTION_LOST_ENTRIES;
    if (lacks_evidence(w))
        return EXCEPTION_HEAD_CHANGE;
    if (lacks_source(w))
        return EXCEPTION_NO_SOURCE;
    if (is_unconfirmed(w) || is_wrongly_accused(w))
        return EXCEPTION_UNCONFIRMED;
    return is_at_safe_lag(w) ? EXCEPTION_SAFE_LAG : EXCEPTION_NONE;
}

bool liveness_has_taken_unretained_block(const struct host *h, uint32_t previous_head)
{
    const uint32_t head = h->opnode.head;
    return head != previous_head && block_is_ancestor(h->world, previous_head, head) &&
           block_is_ancestor(h->world, head, find_batched(h->world)) && !is_retained_by_quorum(h->world, head);
}

bool liveness_is_client_busy(const struct host *h, uint32_t batched)
{
    const struct world *w = h->world;
    const struct opnode *o = &h->opnode;
    if (!o->up || o->blank_until_ms > w->now_ms || opnode_is_resetting(o) || o->reset_asked || o->reset_ms != NEVER)
        return true;
    /* A slow block that was under way at the repair takes its time. */
    if (o->heavy.busy_until_ms > w->now_ms && (o->heavy.importing != 0 || o->state == OPNODE_BUILD))
        return true;
    const bool has_missed_reorg = !l1_has(w, w->l1.head, o->l1_head) || !l1_has(w, w->l1.head, o->l1_current);
    const bool lacks_batches = !block_is_ancestor(w, block_is_good(w, o->head) ? batched : find_batched(w), o->head);
    return !opnode_awaits_block(o) && (has_missed_reorg || lacks_batches);
}
