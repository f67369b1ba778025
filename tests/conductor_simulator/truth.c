/* Looks at the hosts, see truth.h. */
#include "consensus/entries/identity.h"
#include "tests/conductor_simulator/opnode_internal.h"

#define LOOK_MS 50
/* Gossip or the conductor brings a block sooner. */
#define BEHIND_MS 1500
/* By then every member has heard that all are well, and nobody is doubted for a first failure. */
#define SETTLED_MS 6000
#define BLOCKS_IN_A_ROW 5
/* The lower end of "about five" unpublished blocks. */
#define UNPUBLISHED_MIN 3
/* Gossip must work for 30 s, and the followers must report that. */
#define SUSPICION_MS 36000

/* These follow from a fault that was counted before. */
#define FLAWS_LATER (FLAW(DIVERGED) | FLAW(BEHIND) | FLAW(HELD))

const char *truth_name_flaw(enum flaw flaw)
{
    static const char *const NAMES[FLAW_COUNT] = {
        [FLAW_CONSENSUS] = "no working consensus",
        [FLAW_WORKER] = "a process that does not work",
        [FLAW_LINK] = "a broken link",
        [FLAW_FORBIDDEN] = "an order not to sequence",
        [FLAW_GONE] = "no op-node",
        [FLAW_CLIENT] = "a client that does not work",
        [FLAW_HIDDEN] = "a hidden fault",
        [FLAW_CLOCK] = "a wrong clock",
        [FLAW_RESET] = "a reset",
        [FLAW_L1] = "a wrong view of L1",
        [FLAW_DIVERGED] = "blocks outside the chain",
        [FLAW_BEHIND] = "missing blocks",
        [FLAW_HELD] = "a safe lag at the limit",
        [FLAW_PEERS] = "no peers",
        [FLAW_BUILDER_PARTIAL] = "an unhealthy builder",
        [FLAW_BUILDER_DOWN] = "an unhealthy rollup-boost",
        [FLAW_OLD_SAFE_HEAD] = "an old safe head",
        [FLAW_SLOW_DISK] = "a slow disk",
        [FLAW_SLOW_BLOCKS] = "slow blocks",
    };
    return NAMES[flaw];
}

/* ---- one host ---- */

static unsigned flaw_if(bool is_so, enum flaw flaw)
{
    return (unsigned)is_so << flaw;
}

static bool consensus_works(const struct host *h)
{
    uint64_t now = h->world->now_ms;
    bool is_frozen = h->cons.frozen_until_ms > later(now, h->storage.vote_done_ms);
    return h->cons.up && !is_frozen && h->storage.hangs_until_ms <= now && h->node->core.driver != NULL &&
           core_view(&h->node->core).lost_index == 0;
}

static unsigned find_conductor_flaws(const struct host *h)
{
    const struct world *w = h->world;
    /* The page is the only record of which orders have outlasted restarts. */
    bool is_forbidden = h->sup.up && (h->sup_page.paused || h->sup_page.stopped || h->leaving || h->orders.is_drained);
    return flaw_if(!consensus_works(h), FLAW_CONSENSUS) |
           flaw_if(!h->sup.up || h->sup.frozen_until_ms > w->now_ms || !h->health.up || !h->rpc.up, FLAW_WORKER) |
           flaw_if(h->loses_large_until_ms > w->now_ms, FLAW_LINK) | flaw_if(is_forbidden, FLAW_FORBIDDEN) |
           flaw_if(storage_write_ms(&h->storage) > 0, FLAW_SLOW_DISK);
}

static bool has_wrong_l1(const struct opnode *o)
{
    const struct world *w = o->host->world;
    const struct l1_source *s = &o->host->node_l1;
    return later(s->lag_until_ms, s->fork_until_ms) > w->now_ms || !l1_has(w, w->l1.head, o->l1_head) ||
           !l1_has(w, w->l1.head, o->l1_current) ||
           (o->next_origin != L1_NONE && !l1_has(w, w->l1.head, o->next_origin));
}

static unsigned find_place_flaws(const struct opnode *o)
{
    const struct world *w = o->host->world;
    if (opnode_awaits_block(o))
        return FLAW(BEHIND);
    /* A client that inserts first is ahead during each commit. */
    bool is_ahead = opnode_is_committing(o) && o->built == o->head && opnode_head(o)->parent == w->chain_head;
    if (o->head == w->chain_head || !w->has_chain || is_ahead)
        return 0;
    uint64_t number = opnode_head(o)->id.number;
    const struct sim_block *next = &w->blocks[block_at(w, w->chain_head, number + 1)];
    if (next->parent != o->head || next->id.number != number + 1)
        return FLAW(DIVERGED);
    /* Nobody is given the newest block before it is acknowledged. */
    bool is_owed = next->acked_ms != 0 ? next->acked_ms + BEHIND_MS < w->now_ms : next != &w->blocks[w->chain_head];
    return flaw_if(is_owed || number + 1 < w->first_number, FLAW_BEHIND);
}

bool truth_is_op_node_shared(const struct host *h)
{
    for (const struct host *other = h->world->hosts; other < h->world->hosts + h->world->host_count; other++)
        if ((other->asks == &h->opnode) != (other == h))
            return true;
    return false;
}

static unsigned find_health_flaws(struct host *h)
{
    const struct world *w = h->world;
    const struct opnode *o = h->asks;
    long builder = h->options.boost_enabled ? builder_answer(h) : BUILDER_HEALTHY;
    /* Timestamps have whole seconds. */
    bool is_safe_old = w->blocks[o->safe].slot_ms + h->options.safe_interval_ms < world_true_ms(w) + 1000;
    return flaw_if(opnode_count_peers(o) < h->options.min_peer_count, FLAW_PEERS) |
           flaw_if(builder != BUILDER_HEALTHY, FLAW_BUILDER_PARTIAL) |
           flaw_if(builder == BUILDER_DOWN, FLAW_BUILDER_DOWN) |
           flaw_if(h->options.safe_enabled && is_safe_old, FLAW_OLD_SAFE_HEAD);
}

static unsigned find_op_node_flaws(struct host *h)
{
    const struct opnode *o = &h->opnode;
    uint64_t now = h->world->now_ms;
    if (h->witness || !o->up || o->foreign.is_on || h->asks != o)
        return FLAW(GONE);
    uint64_t client_ms = later(later(o->syncing_until_ms, o->client_hang_until_ms), o->blank_until_ms);
    uint64_t hidden_ms = later(later(o->refuse_until_ms, o->deaf_until_ms), o->stop_hangs_until_ms);
    hidden_ms = later(hidden_ms, later(o->idle_until_ms, o->spoiled_until_ms));
    bool resets = opnode_is_resetting(o) || o->reset_asked || o->reset_ms != NEVER || !opnode_is_executed(o);
    return flaw_if(o->hang_until_ms > now, FLAW_GONE) |
           flaw_if(client_ms > now || truth_is_op_node_shared(h), FLAW_CLIENT) |
           flaw_if(hidden_ms > now || opnode_holds_refused(o), FLAW_HIDDEN) | flaw_if(resets, FLAW_RESET) |
           flaw_if(has_wrong_l1(o), FLAW_L1) | flaw_if(opnode_is_at_safe_lag(o), FLAW_HELD) | find_place_flaws(o) |
           flaw_if(h->jump.until_ms > now, FLAW_CLOCK) |
           flaw_if(later(o->heavy.until_ms, o->heavy.busy_until_ms) > now, FLAW_SLOW_BLOCKS) | find_health_flaws(h);
}

/* ---- the record ---- */

/* What begins at one moment is one fault. */
static void count_fault(struct world *w)
{
    struct truth *t = &w->truth;
    t->faults += t->fault_ms + 1 < w->now_ms;
    t->fault_ms = w->now_ms;
    t->calm_ms = 0;
}

static void add_flaws(struct host *h, unsigned flaws)
{
    struct world *w = h->world;
    struct host_truth *t = &h->truth;
    /* A host that comes back from a fault passes through other flaws. */
    bool comes_back = (t->flaws & FLAW(GONE)) != 0 && (flaws & ~t->flaws & (FLAW(CONSENSUS) | FLAW(WORKER))) == 0;
    if ((flaws & ~t->flaws & FLAWS_UNABLE & ~FLAWS_LATER) != 0 && (!comes_back || h->witness))
        count_fault(w);
    for (unsigned left = flaws; left != 0; left &= left - 1) {
        unsigned flaw = (unsigned)__builtin_ctz(left);
        if ((t->flaws & 1U << flaw) == 0) {
            t->since_ms[flaw] = w->now_ms;
            world_log(w, h, "truth: it has %s", truth_name_flaw((enum flaw)flaw));
        }
        t->last_ms[flaw] = w->now_ms;
    }
    t->flaws |= flaws;
    if ((flaws & FLAWS_UNABLE) != 0) {
        t->unable_ms = w->now_ms;
        t->chance_ms = 0;
    }
    if ((flaws & FLAWS_UNABLE & ~flaw_if(h->witness, FLAW_GONE)) != 0 && world_member(h) != NULL) {
        w->truth.unable_hosts |= 1U << h->index;
        w->truth.calm_ms = 0;
    }
}

void truth_note_flaw(struct host *h, enum flaw flaw)
{
    add_flaws(h, 1U << flaw);
}

void truth_note_accident(struct world *w)
{
    count_fault(w);
    w->truth.unable_hosts = ~0U;
}

void truth_note_order(struct host *h)
{
    count_fault(h->world);
    h->truth.asked_ms = h->world->now_ms;
}

void truth_note_block(struct host *h)
{
    struct world *w = h->world;
    struct truth *t = &w->truth;
    uint64_t term = core_view(&h->node->core).term;
    if (!w->liveness.is_on)
        check_progress(w);
    if (w->now_ms > w->last_acked_ms + deadline_normal_ms(w))
        t->late_ms = w->now_ms;
    if (t->sequencer != h || t->sequencer_term != term)
        t->sequencer_since_ms = w->now_ms;
    t->blocks_in_a_row = t->late_ms == w->now_ms || t->sequencer_since_ms == w->now_ms ? 1 : t->blocks_in_a_row + 1;
    t->sequencer = h;
    t->sequencer_term = term;
    t->block_faults = t->faults;
    if (t->blocks_in_a_row < BLOCKS_IN_A_ROW)
        return;
    t->trouble_ms = w->now_ms;
    t->trouble_transfers = 0;
    t->is_trying_publishers = false;
}

void truth_note_gossip(struct host *h, bool is_received)
{
    struct host_truth *t = &h->truth;
    t->unpublished = is_received ? 0 : t->unpublished + 1;
    if (t->unpublished >= UNPUBLISHED_MIN)
        t->suspected_until_ms = NEVER;
    else if (is_received && t->suspected_until_ms == NEVER)
        t->suspected_until_ms = h->world->now_ms + SUSPICION_MS;
}

uint64_t truth_head_ms(const struct world *w)
{
    uint64_t start_ms = world_true_ms(w) - w->now_ms;
    return later(start_ms + w->last_acked_ms, w->blocks[w->chain_head].slot_ms - OPNODE_SEALING_MS) - start_ms;
}

uint64_t truth_last_ms(const struct host *h, unsigned flaws)
{
    uint64_t last_ms = 0;
    for (; flaws != 0; flaws &= flaws - 1)
        last_ms = later(last_ms, h->truth.last_ms[__builtin_ctz(flaws)]);
    return last_ms;
}

unsigned truth_count_sequencers(const struct world *w)
{
    unsigned count = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (world_is_voter(h) && !h->witness)
            count++;
    return count;
}

bool truth_is_settled(const struct world *w)
{
    return w->truth.calm_ms != 0 && w->now_ms >= w->truth.calm_ms + SETTLED_MS && !w->truth.is_trying_publishers;
}

uint64_t truth_write_ms(const struct world *w)
{
    uint64_t write_ms = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->truth.last_ms[FLAW_SLOW_DISK] >= w->last_acked_ms)
            write_ms = later(write_ms, h->storage.slow_write_ms);
    return write_ms;
}

/* ---- the cluster ---- */

/* Sets of hosts, with a bit for each. */
struct reach {
    unsigned voters;
    unsigned working;          /* of these */
    unsigned heard[HOSTS_MAX]; /* the hosts that each has a whole link to, and itself */
    bool is_cut;               /* anywhere */
};

static bool is_majority(const struct reach *r, unsigned hosts)
{
    return 2 * __builtin_popcount(hosts & r->voters) > __builtin_popcount(r->voters);
}

static void find_reach(const struct world *w, struct reach *r)
{
    for (unsigned i = 0; i < w->host_count; i++) {
        r->voters |= (unsigned)world_is_voter(&w->hosts[i]) << i;
        for (unsigned k = 0; k < w->host_count; k++)
            r->heard[i] |= (unsigned)world_is_connected(w, i, k) << k;
        r->is_cut |= r->heard[i] + 1 != 1U << w->host_count;
    }
}

/* Two quorums overlap, so every leader reaches this voter directly or through another one. */
static bool can_be_chosen(const struct reach *r, unsigned index)
{
    return (r->voters & 1U << index) != 0 && is_majority(r, r->heard[index] & r->working);
}

/* The next block needs neither evidence against the head, nor an operator, nor a majority of other members. */
static bool can_chain_grow(const struct world *w)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->opnode.overridden ||
            (h->cons.up && core_membership(&h->node->core)->index > w->cluster->committed.index))
            return false;
    return w->acked_count > 0 && w->orders.halt < HALT_PAUSED && block_is_good(w, w->chain_head) &&
           block_is_ancestor(w, w->l1.blocks[w->l1.head].batched, w->chain_head);
}

static void look_at_host(struct host *h, struct reach *r)
{
    unsigned flaws = find_conductor_flaws(h) | find_op_node_flaws(h);
    flaws |= flaw_if(!is_majority(r, r->heard[h->index]), FLAW_LINK);
    add_flaws(h, flaws);
    if ((flaws & FLAWS_UNABLE) == 0 && (h->truth.flaws & FLAWS_UNABLE) != 0)
        world_log(h->world, h, "truth: it is able");
    liveness_note_repair(h, h->truth.flaws & ~flaws);
    h->truth.flaws = flaws;
    check_orders_look(h, !r->is_cut);
    r->working |= (unsigned)((flaws & (FLAW(CONSENSUS) | FLAW(LINK))) == 0) << h->index;
    if (h->cons.up && core_view(&h->node->core).state == RAFT_ROLE_LEADER)
        h->truth.led_ms = h->world->now_ms;
    if (h->opnode.active)
        h->truth.active_ms = h->world->now_ms;
    for (unsigned i = 0; r->is_cut && i < h->world->host_count; i++)
        if ((r->heard[h->index] & 1U << i) == 0)
            h->truth.cut_ms[i] = h->world->truth.cut_ms = h->world->now_ms;
}

void truth_look(struct world *w)
{
    struct truth *t = &w->truth;
    struct reach r = {0};
    bool can_grow = can_chain_grow(w);
    t->look_ms = w->now_ms + LOOK_MS;
    if (t->calm_ms == 0)
        t->calm_ms = w->now_ms; /* unless this look finds something */
    find_reach(w, &r);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        look_at_host(h, &r);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!can_grow || (h->truth.flaws & FLAWS_UNABLE) != 0 || !can_be_chosen(&r, h->index)) {
            h->truth.chance_ms = 0;
        } else if (h->truth.chance_ms == 0) {
            h->truth.chance_ms = w->now_ms;
            h->truth.chance_faults = t->faults;
        }
    }
    if (w->now_ms > w->last_acked_ms + deadline_normal_ms(w))
        t->late_ms = w->now_ms;
    if (t->is_rough || !can_grow)
        t->unable_hosts = ~0U;
    if (t->is_rough || !can_grow || r.is_cut || t->late_ms == w->now_ms)
        t->calm_ms = 0;
    if (truth_is_settled(w)) {
        t->settled_ms = w->now_ms;
        /* Blocks that nobody gets are on time, but their leader may already have decided to give way. */
        const bool is_unpublished = t->sequencer != NULL && t->sequencer->truth.unpublished >= UNPUBLISHED_MIN;
        t->calm_faults = t->faults - is_unpublished;
        t->unable_hosts = 0;
    }
    check_batcher_look(w);
    if (!w->liveness.is_on)
        check_progress(w);
}
