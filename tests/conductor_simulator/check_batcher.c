/* The rules for op-batcher: it is left alone while it works, two overlap only briefly, orders stop it, and one works
 * once the faults have ended. */
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>

/* A shorter disturbance, such as the restart of a worker, is no reason for a move. */
#define DISTURBANCE_MS 10000
/* The consequence of a disturbance may come this much later. Disturbances that are closer together count as one. */
#define CONSEQUENCE_MS 6000
#define OVERLAP_MS 10000
#define OBEY_MS 1000
#define LOOK_MS 100

#define FLAWS_OF_CONDUCTOR (FLAW(CONSENSUS) | FLAW(WORKER) | FLAW(LINK) | FLAW(SLOW_DISK))
#define FLAWS_OF_SOURCE (FLAW(GONE) | FLAW(CLIENT) | FLAW(BEHIND) | FLAW(SLOW_BLOCKS))

static bool runs(const struct host *h)
{
    return batcher_of(h)->up && !batcher_of(h)->is_killed;
}

/* The replica has faults all the time, and truth.c does not look at it. */
static unsigned flaws_of(const struct host *h)
{
    return h->index < h->world->host_count ? h->truth.flaws : ~0U;
}

/* Its op-batcher may have loaded blocks that must not be posted, or that its op-node has just left. */
static bool has_wrong_blocks(const struct host *h)
{
    return (flaws_of(h) & (FLAW(DIVERGED) | FLAW(RESET) | FLAW(L1))) != 0 || h->opnode.foreign.is_on ||
           h->asks != &h->opnode;
}

static bool is_excused(const struct host *h)
{
    const struct world *w = h->world;
    return later(batcher_of(h)->excused_ms, w->batchers.excused_ms) + CONSEQUENCE_MS >= w->now_ms || h->leaving ||
           has_wrong_blocks(h);
}

static bool is_forbidden(const struct world *w)
{
    return w->batchers.is_stopped || (w->orders.halt == HALT_ORDERED && w->orders.withholds);
}

static void note_disturbance(struct host *h)
{
    const struct world *w = h->world;
    struct sim_batcher *b = batcher_of(h);
    if ((flaws_of(h) & (FLAWS_OF_CONDUCTOR | FLAWS_OF_SOURCE)) != 0 || w->truth.is_rough ||
        truth_last_ms(h, FLAWS_OF_CONDUCTOR) + LOOK_MS >= w->now_ms || w->truth.cut_ms == w->now_ms) {
        if (b->disturbed_ms + CONSEQUENCE_MS < w->now_ms)
            b->disturbed_from_ms = w->now_ms;
        b->disturbed_ms = w->now_ms;
    }
    const bool is_disturbed = b->disturbed_ms == w->now_ms && w->now_ms >= b->disturbed_from_ms + DISTURBANCE_MS;
    const bool may_be_removed = operator_is_busy(w) && w->operator.host == h;
    if (is_disturbed || may_be_removed || has_wrong_blocks(h) || !h->sup.up || h->leaving || h->orders.is_drained ||
        world_member(h) == NULL || b->fails_start || b->hangs || b->does_not_land)
        b->excused_ms = w->now_ms;
}

static void check_overlap(struct host *a, struct host *b)
{
    struct world *w = a->world;
    uint64_t *apart_ms = &w->batchers.apart_ms[a->index][b->index];
    const bool is_twice = runs(a) && runs(b);
    if (is_twice) /* Either may be the one that stops. */
        batcher_of(a)->excused_ms = batcher_of(b)->excused_ms = w->now_ms;
    if (!is_twice || ((flaws_of(a) | flaws_of(b)) & FLAWS_OF_CONDUCTOR) != 0 ||
        !world_is_connected(w, a->index, b->index))
        *apart_ms = w->now_ms;
    if (w->now_ms > *apart_ms + OVERLAP_MS)
        world_fail(w, "%s and %s both run op-batcher, although they are in contact", a->options.server_id,
                   b->options.server_id);
}

static void check_obedience(struct host *h)
{
    struct world *w = h->world;
    struct sim_batcher *b = batcher_of(h);
    const bool knows = is_forbidden(w) && (flaws_of(h) & (FLAW(CONSENSUS) | FLAW(WORKER))) == 0 &&
                       h->last_applied >= w->batchers.order_index;
    if (!knows)
        b->forbidden_ms = w->now_ms;
    if (runs(h) && w->now_ms > b->forbidden_ms + OBEY_MS)
        world_fail(w, "%s runs op-batcher, although it knows of a stop or a withheld halt", h->options.server_id);
}

static void note_cluster_events(struct world *w)
{
    struct batchers *all = &w->batchers;
    const uint64_t discards = w->rewinds + w->adoptions + w->forced_heads;
    const bool lands_nothing = w->l1.batches_from_ms > w->now_ms;
    if (discards != all->discards || lands_nothing || is_forbidden(w) || !block_is_good(w, w->chain_head))
        all->excused_ms = w->now_ms;
    all->discards = discards;
}

void check_batcher_look(struct world *w)
{
    if (!w->batchers.is_modelled)
        return;
    note_cluster_events(w);
    for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++) {
        note_disturbance(h);
        check_obedience(h);
        for (struct host *other = w->hosts; other < h; other++)
            check_overlap(h, other);
    }
}

void check_batcher_start(struct host *h)
{
    struct world *w = h->world;
    for (const struct host *other = w->hosts; other < w->hosts + w->machine_count; other++)
        if (runs(other) && !is_excused(other) && !is_excused(h))
            world_fail(w, "%s starts op-batcher, although that of %s is undisturbed", h->options.server_id,
                       other->options.server_id);
}

void check_batcher_stop(struct host *h, const char *why)
{
    note_cluster_events(h->world);
    if (!is_excused(h))
        world_fail(h->world, "%s stops an undisturbed op-batcher: %s", h->options.server_id, why);
}

static bool could_run(const struct host *h)
{
    const struct sim_batcher *b = batcher_of(h);
    return h->options.batcher_argv != NULL && world_member(h) != NULL && !h->lost && !h->orders.is_drained &&
           h->index < h->world->host_count && h->opnode.hang_until_ms != NEVER && !b->fails_start && !b->hangs &&
           !b->does_not_land;
}

struct host *expect_one_batcher(struct world *w, uint64_t within_ms)
{
    const uint64_t number = w->blocks[w->last_acked].id.number, end_ms = w->now_ms + within_ms;
    for (;; run_ms(w, LOOK_MS)) {
        struct host *holder = NULL;
        unsigned count = 0;
        bool has_candidate = false;
        for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++) {
            has_candidate |= could_run(h);
            if (runs(h) && !h->lost) {
                holder = h;
                count++;
            }
        }
        if (!has_candidate)
            return NULL;
        const uint32_t loaded = holder != NULL ? batcher_of(holder)->loaded : 0;
        if (count == 1 && w->blocks[loaded].id.number >= number && block_is_ancestor(w, loaded, w->chain_head) &&
            block_is_ancestor(w, loaded, w->batchers.posted) && !batcher_of(holder)->does_not_land)
            return holder;
        if (w->now_ms <= end_ms)
            continue;
        describe(w);
        world_fail(w, "after %" PRIu64 " ms, %u op-batchers run%s: %s", within_ms, count,
                   count == 1 ? ", but the head is not posted" : "", w->playing);
    }
}
