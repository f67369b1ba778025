/* The two repairs of a liveness run: first of one quorum and one sequencer, and at the end of everything. */
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>

#define RESTART_MS 500
#define RESTART_PERCENT 35

static bool is_in_quorum(const struct host *h)
{
    return (h->world->liveness.quorum & 1U << h->index) != 0;
}

/* ---- who is healed ---- */

/* A paused one only if there is no other. */
static struct host *choose_sequencer(struct world *w)
{
    const unsigned first = (unsigned)dice_below(&w->dice, w->host_count);
    struct host *chosen = NULL;
    for (unsigned i = 0; i < w->host_count; i++) {
        struct host *h = &w->hosts[(first + i) % w->host_count];
        const bool may_lose_vote = w->operator.move != MOVE_NONE && w->operator.host == h;
        if (!world_is_voter(h) || h->witness || may_lose_vote)
            continue;
        if (chosen == NULL || (chosen->orders.is_paused && !h->orders.is_paused))
            chosen = h;
    }
    if (chosen == NULL)
        world_fail(w, "the history has left no sequencer to heal");
    return chosen;
}

/* While the membership changes, only all hosts together are certain to hold a quorum. */
static unsigned choose_quorum(struct world *w, const struct host *sequencer)
{
    const bool needs_all = w->operator.move != MOVE_NONE || operator_is_change_pending(w);
    const unsigned first = (unsigned)dice_below(&w->dice, w->host_count);
    unsigned quorum = 1U << sequencer->index, missing = world_count_voters(w) / 2;
    for (unsigned i = 0; i < w->host_count; i++) {
        const struct host *h = &w->hosts[(first + i) % w->host_count];
        if (needs_all && !h->absent) {
            quorum |= 1U << h->index;
        } else if (missing > 0 && h != sequencer && world_is_voter(h)) {
            quorum |= 1U << h->index;
            missing--;
        }
    }
    return quorum;
}

/* ---- one host ---- */

static void heal_conductor(struct host *h)
{
    struct world *w = h->world;
    faults_end_on_conductor(h);
    h->clock_ms = 0;
    h->jump.includes_conductor = false;
    h->endpoint.own = (struct l1_source){.delay_ms = h->endpoint.own.delay_ms};
    h->endpoint.silent_until_ms = 0;
    if (h->sup.up && (h->sup_page.stopped || h->leaving))
        supervisor_kill(h);
    if (!h->sup.up)
        h->sup.up_at_ms = w->now_ms;
    for (struct host *other = w->hosts; other < h; other++)
        if (is_in_quorum(other))
            faults_heal_link(h, other);
}

/* Nobody but its operator can restart such a client, and some states end only with a restart. */
static bool needs_restart(const struct host *h)
{
    const struct opnode *o = &h->opnode;
    return !h->managed && (opnode_holds_refused(o) || (h->truth.flaws & FLAW(DIVERGED)) != 0);
}

static void heal_sequencer(struct host *h)
{
    struct world *w = h->world;
    struct opnode *o = &h->opnode;
    const bool restarts = !o->up || needs_restart(h) || dice_chance(&w->dice, RESTART_PERCENT);
    if (o->foreign.is_on || truth_is_op_node_shared(h))
        faults_end_mix_up(w);
    faults_end_on(h);
    h->node_l1 = (struct l1_source){.delay_ms = h->node_l1.delay_ms};
    w->liveness.recurring[h->index].kind = RECURS_NEVER;
    if (!restarts)
        return;
    opnode_kill(o, RESTART_MS, 0);
    if (h->sup.up || (h->powered && !h->managed)) /* else it starts with its supervisor or its machine */
        o->up_at_ms = w->now_ms + RESTART_MS;
}

static void keep_source_broken(const struct world *w, struct l1_source *s)
{
    faults_make_permanent(w, &s->lag_until_ms);
    faults_make_permanent(w, &s->balanced_until_ms);
    faults_make_permanent(w, &s->fork_until_ms);
}

static void keep_broken(struct host *h)
{
    const struct world *w = h->world;
    faults_make_permanent_on(h);
    keep_source_broken(w, &h->node_l1);
    keep_source_broken(w, &h->endpoint.own);
    faults_make_permanent(w, &h->endpoint.silent_until_ms);
    if (!h->sup.up && !is_in_quorum(h))
        h->sup.up_at_ms = NEVER;
    if (!h->opnode.up && !h->managed && w->liveness.recurring[h->index].kind != RECURS_RESTART)
        h->opnode.up_at_ms = NEVER;
}

/* ---- the cluster ---- */

void heal_quorum(struct world *w)
{
    struct liveness *l = &w->liveness;
    truth_look(w);
    l->healed = choose_sequencer(w);
    l->quorum = choose_quorum(w, l->healed);
    world_log(w, l->healed, "---- is healed, and the operator leaves");
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!is_in_quorum(h))
            continue;
        world_log(w, h, "is in the healed quorum");
        heal_conductor(h);
    }
    heal_sequencer(l->healed);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h != l->healed && !h->absent)
            keep_broken(h);
    faults_make_permanent(w, &w->l1.fork_until_ms);
    world_wake(w);
}

void heal_everything(struct world *w)
{
    w->liveness.healed = NULL;
    w->l1.batches_from_ms = 0;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        w->liveness.recurring[h->index].kind = RECURS_NEVER;
        if (h->sup.up && h->managed && !h->opnode.up)
            h->opnode.up_at_ms = earlier(h->opnode.up_at_ms, w->now_ms + RESTART_MS);
    }
    faults_end(w, false);
}
