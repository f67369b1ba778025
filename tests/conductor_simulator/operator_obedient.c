/* An operator who does what doctor says as soon as it says so, and never looks at the true L2 chain. check_chain.c
 * fails the run if that discards a good block. */
#include "tests/conductor_simulator/answers.h"
#include "tests/conductor_simulator/world.h"

/* So long after an import has ended, the advice may still be shown. */
#define SHOWN_MS 3000

/* The one check that doctor asks for before a forced rewind. */
static bool has_l1_lost(const struct world *w, const struct block_id *origin)
{
    if (!hash_is_known(origin->hash) || origin->number > w->l1.blocks[w->l1.head].number)
        return false;
    const struct block_id canonical = ref_of_l1(w, l1_at(w, w->l1.head, origin->number)).id;
    return !block_id_equal(&canonical, origin);
}

/* Before a rejected block is discarded, the runbook asks whether the clients' logs show that they are only slow. */
static bool is_any_client_slow(const struct world *w)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->opnode.heavy.busy_until_ms != 0 && h->opnode.heavy.busy_until_ms + SHOWN_MS > w->now_ms)
            return true;
    return false;
}

bool operator_obey(struct world *w)
{
    struct host *leader = world_find_leader(w);
    for (const struct host *h = w->hosts; leader != NULL && leader->rpc.up && h < w->hosts + w->host_count; h++) {
        const struct recovery_advice *advice = &h->cons_page.body.recovery;
        const bool is_forced = advice->state == RECOVERY_UNPROVEN && has_l1_lost(w, &advice->origin);
        const bool is_shown = h->cons.up && h->rpc.up && ms_from_ns(h->cons_page.beat_ns) + PAGE_STALE_MS > w->now_ms;
        if (advice->state == RECOVERY_REFUSED && is_any_client_slow(w))
            continue;
        if (is_shown && (advice->is_advised != 0 || is_forced)) {
            world_log(w, h, "advises a rewind in state %u: %s", (unsigned)advice->state, advice->cost.text);
            operator_adopt_head(leader, &advice->head, is_forced);
            return true;
        }
    }
    return false;
}
