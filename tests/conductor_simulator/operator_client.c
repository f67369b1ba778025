/* An operator who helps a client, and only where the conductor cannot. */
#include "tests/conductor_simulator/world.h"

#define REACT_MS 3000
#define RESTART_MS 500
#define NOTICE_MS 10000

/* ---- doctor asks for the restart of a client that is not managed ---- */

static bool is_asked_for(const struct host *h)
{
    const struct world *w = h->world;
    if (h->managed || !h->health.up || !h->opnode.up || h->asks != &h->opnode)
        return false;
    /* While blocks come, one of them must give it a head. */
    return h->trouble == CLIENT_FAULT_WEDGED || h->trouble == CLIENT_FAULT_STUCK || h->trouble == CLIENT_FAULT_GAP ||
           (h->trouble == CLIENT_FAULT_NO_HEAD && opnode_awaits_block(&h->opnode) &&
            w->now_ms > w->last_acked_ms + REACT_MS);
}

/* A known limit (docs/reference/client-details.md): a new healthd finds the sequencer inactive, so it sends no stop
 * that could show the client to be wedged. The operator sees the rejected commits in the client's log. */
static bool is_wedged_unnoticed(const struct host *h)
{
    return h->opnode.up && h->opnode.is_stop_forgotten && opnode_holds_refused(&h->opnode);
}

/* In follow mode, only a restart takes op-node off orphaned blocks if its sequencer notices nothing, and doctor asks
 * for one (on_discarded_blocks). Elsewhere another sequencer takes over, but the healed one may be the only one. */
static bool stays_on_orphaned_blocks(struct host *h)
{
    struct world *w = h->world;
    return h == w->liveness.healed && !h->managed && h->opnode.up && h->opnode.follows_source &&
           h->cons_page.body.head_position == POSITION_ON_DISCARDED && !block_is_good(w, h->opnode.head);
}

/* In follow mode, an op-node at the safe lag does not look at L1. If no endpoint proves the reorg either, the
 * conductors see only that no batch arrives, and doctor asks for a restart (safe_lag_limit). */
static bool waits_for_batch_of_orphans(const struct host *h)
{
    const struct opnode *o = &h->opnode;
    return o->up && o->follows_source && opnode_is_at_safe_lag(o) && !block_is_good(h->world, o->head) &&
           h->cons_page.body.head_position == POSITION_ON_CHAIN;
}

bool operator_restart_client(struct host *h)
{
    struct world *w = h->world;
    if (!is_asked_for(h) && !is_wedged_unnoticed(h) && !stays_on_orphaned_blocks(h) && !waits_for_batch_of_orphans(h)) {
        h->trouble_ms = 0;
        return false;
    }
    if (h->trouble_ms == 0)
        h->trouble_ms = w->now_ms;
    if (w->now_ms < h->trouble_ms + (is_asked_for(h) ? REACT_MS : NOTICE_MS))
        return false;
    world_log(w, h, "operator restarts op-node, as the runbook says");
    h->opnode.disables_el_sync = h->trouble == CLIENT_FAULT_NO_HEAD || h->trouble == CLIENT_FAULT_GAP;
    h->trouble_ms = 0;
    opnode_kill(&h->opnode, RESTART_MS, 0);
    return true;
}

/* ---- clients keep a lost origin, and no endpoint can prove that. The operator sees the safe head stand still ---- */

static void tell_all(struct world *w, enum admin_verb verb)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->sup.up && (h->sup_page.paused != 0) != (verb == ADMIN_PAUSE))
            supervisor_admin(h, verb, "");
}

static uint32_t find_last_good(const struct world *w, uint32_t block)
{
    while (block != 0 && !block_is_good(w, block))
        block = w->blocks[block].parent;
    return block;
}

static bool is_held_somewhere(const struct world *w, uint32_t block)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (world_member(h) != NULL && !h->lost && h->opnode.up && h->opnode.hang_until_ms != NEVER &&
            block_is_ancestor(w, block, h->opnode.client_head))
            return true;
    return false;
}

/* Returns whether it had to. */
static bool put_back(struct host *h)
{
    struct world *w = h->world;
    struct opnode *o = &h->opnode;
    if (!o->up || o->foreign.is_on || (!o->active && block_is_good(w, o->head) && block_is_good(w, o->client_head)))
        return false;
    uint64_t good_number = w->blocks[find_last_good(w, o->client_head)].id.number;
    world_log(w, h, "operator puts the execution client back");
    opnode_kill(o, RESTART_MS, (unsigned)(w->blocks[o->client_head].id.number - good_number));
    return true;
}

void operator_put_clients_back(struct world *w)
{
    struct operator* op = & w->operator;
    struct host *leader = world_find_leader(w);
    if (!w->like->keeps_lost_origins)
        return;
    uint32_t good = find_last_good(w, w->chain_head);
    /* The clients leave blocks that L1 has replaced by themselves, when they derive the replacement. */
    const bool is_origin_lost = !l1_has(w, w->l1.head, w->blocks[w->chain_head].origin);
    const bool is_dead = w->like->takes == TAKES_ANY ? good != w->chain_head : is_origin_lost;
    bool is_needed = is_dead && !operator_is_needless(w), is_done = true;
    /* Once one client has been rewound, the cluster discards the blocks, and the other clients are still on them. */
    for (struct host *h = w->hosts; good == w->chain_head && h < w->hosts + w->host_count; h++)
        if (w->like->takes != TAKES_ANY && h->sup.up && h->sup_page.ready_reason != READY_OK && !h->opnode.active)
            (void)put_back(h);
    op->dead_ms = !is_needed ? 0 : op->dead_ms != 0 ? op->dead_ms : w->now_ms;
    if (!is_needed && op->has_paused)
        tell_all(w, ADMIN_RESUME);
    op->has_paused &= is_needed;
    if (!is_needed || w->now_ms < op->dead_ms + NOTICE_MS || !is_held_somewhere(w, good))
        return;
    tell_all(w, ADMIN_PAUSE);
    op->has_paused = true;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        is_done &= !put_back(h);
    if (is_done && leader != NULL && leader->rpc.up && op->move == MOVE_NONE)
        operator_adopt_head(leader, &w->blocks[good].id, true);
}
