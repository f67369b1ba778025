#include "supervisor/conductor/decide/ranking.h"

#include <string.h>

#define BUILDER_DOWN (HEALTH_BIT(HEALTH_BOOST_UNREACHABLE) | HEALTH_BIT(HEALTH_BOOST_UNHEALTHY))

/* Healthy op-nodes read L1 within so many blocks of each other. */
#define DERIVATION_SPREAD 8

/* An earlier release only says why it is not ready. */
static struct fitness guess_fitness(const struct msg_self_record *r)
{
    switch (r->reason) {
    case READY_OK:
        return (struct fitness){.ability = ABILITY_FULL};
    case READY_HELD_DOWN:
        return (struct fitness){.ability = ABILITY_DOUBTED};
    case READY_UNKNOWN:
    case READY_UNHEALTHY:
    case READY_LAGGING:
    case READY_COMPARING:
    case READY_OTHER_BRANCH:
        return (struct fitness){.ability = ABILITY_MAYBE};
    default:
        return (struct fitness){.ability = ABILITY_NONE};
    }
}

/* The report of the last leader is still fresh when it has just died. */
bool rank_is_reachable(const struct page_server *s)
{
    return s->suffrage == SUFFRAGE_VOTER && !s->is_absent &&
           limit_longer(s->contact_age_ms, s->record_age_ms) <= RECORD_MAX_AGE_MS;
}

bool rank_is_candidate(const struct page_server *s)
{
    return rank_is_reachable(s) && !s->is_drained && !s->record.paused;
}

static const struct page_server *end_of_servers(const struct page_consensus *page)
{
    return page->servers + limit_shorter(page->server_count, CLUSTER_SERVERS_MAX);
}

struct rank_scale rank_scale_of(const struct page_consensus *page, bool leads, const struct pace *pace)
{
    struct rank_scale scale = {.page = page,
                               .ahead_of = leads && page->head_valid ? page->head.number : UINT64_MAX,
                               .disk_max_ms = limit_disk_ms(pace)};
    for (const struct page_server *s = page->servers; s < end_of_servers(page); s++)
        if (rank_is_candidate(s) && s->record.fitness.ability > ABILITY_NONE) {
            scale.sequencers++;
            scale.current_l1 = limit_longer(scale.current_l1, s->record.derivation.current_l1);
            scale.l1_timestamp = limit_longer(scale.l1_timestamp, s->record.fitness.l1_timestamp);
            scale.safe_number = limit_longer(scale.safe_number, s->record.safe_head.number);
            if ((s->record.fitness.failing & HEALTH_BIT(HEALTH_SAFE_LAG)) == 0)
                scale.fresh_safe_number = limit_longer(scale.fresh_safe_number, s->record.safe_head.number);
        }
    return scale;
}

static uint64_t head_distance(const struct page_consensus *page, uint64_t number)
{
    if (!page->head_valid) /* the highest head is the nearest */
        return UINT64_MAX - number;
    return number > page->head.number ? number - page->head.number : page->head.number - number;
}

struct rank rank_of(const struct msg_self_record *record, const struct rank_scale *scale)
{
    bool is_told = record->fitness.ability != ABILITY_UNTOLD && record->fitness.ability < ABILITY_COUNT;
    const struct fitness f = is_told ? record->fitness : guess_fitness(record);
    struct rank r = {.ability = (enum ability)f.ability,
                     .is_deriving = record->safe_head.number < scale->safe_number &&
                                    record->derivation.current_l1 + DERIVATION_SPREAD < scale->current_l1,
                     .failures = f.failures,
                     .priority = record->priority,
                     .distance = head_distance(scale->page, record->unsafe_head.number)};
    r.clock_error = (limit_longer(record->wall_ms, scale->wall_ms) - limit_shorter(record->wall_ms, scale->wall_ms)) /
                    LIMIT_FUTURE_MS;
    bool lacks_l1 = is_told && scale->l1_timestamp > f.l1_timestamp + LIMIT_NOTICE_MS / 1000;
    /* Clocks and settings may differ, so the same safe head may look old on one node only. */
    bool lacks_batches =
        (f.failing & HEALTH_BIT(HEALTH_SAFE_LAG)) != 0 && record->safe_head.number < scale->fresh_safe_number;
    if (record->reason == READY_OTHER_BRANCH)
        r.divergence = DIVERGENCE_BRANCH;
    if (record->unsafe_head.number > scale->ahead_of)
        r.divergence = DIVERGENCE_AHEAD;
    /* A member cannot know these two things about itself, because it may not have the leader's head yet. */
    bool is_held_back = record->safe_head.number < scale->safe_needed && scale->safe_number >= scale->safe_needed;
    if (is_held_back || r.divergence != DIVERGENCE_NONE)
        r.ability = (enum ability)limit_shorter(r.ability, ABILITY_MAYBE);
    /* Of two sequencers, B has lost its P2P network. A is suspected and transfers to B, whose blocks then reach nobody.
     * So the one that was suspected first ranks higher. With more sequencers, several followers confirm a suspicion. */
    r.flaws[CRITERION_PUBLISHING] =
        limit_shorter(record->failover.suspected_term, scale->sequencers > 2 ? 1 : UINT64_MAX);
    r.flaws[CRITERION_ABILITY] = ABILITY_FULL - r.ability;
    r.flaws[CRITERION_CHECKS] = (unsigned)__builtin_popcount(f.failing & ~HEALTH_BITS_OF_PROGRESS);
    r.flaws[CRITERION_HEAD] = r.divergence != DIVERGENCE_NONE ? 2 : f.is_behind != 0;
    r.flaws[CRITERION_L1] = lacks_l1;
    r.flaws[CRITERION_SAFE] = lacks_batches;
    r.flaws[CRITERION_BUILDER] = (f.failing & BUILDER_DOWN) != 0 ? 2 : (f.failing & HEALTH_BITS_BUILDER) != 0;
    r.flaws[CRITERION_DISK] = record->disk_ms > scale->disk_max_ms;
    return r;
}

/* Below zero: `a` is better. */
static int compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int compare_flaws(const struct rank *a, const struct rank *b)
{
    for (unsigned g = 0; g < CRITERION_COUNT; g++)
        if (a->flaws[g] != b->flaws[g])
            return compare(a->flaws[g], b->flaws[g]);
    return 0;
}

unsigned rank_outranks(const struct rank *a, const struct rank *b)
{
    unsigned criteria = 0;
    if (a->ability != b->ability)
        return a->ability > b->ability ? CRITERION_BIT(CRITERION_ABILITY) : 0;
    if (a->ability != ABILITY_FULL || compare_flaws(a, b) >= 0)
        return 0;
    for (unsigned g = 0; g < CRITERION_COUNT; g++)
        criteria |= a->flaws[g] < b->flaws[g] ? CRITERION_BIT(g) : 0;
    return criteria;
}

struct candidate {
    const struct page_server *server;
    struct rank rank;
    bool has_failed;
};

static bool goes_first(const struct page_consensus *page, const struct candidate *a, const struct candidate *b)
{
    const struct rank *x = &a->rank, *y = &b->rank;
    const int order[] = {
        compare(y->ability, x->ability),
        compare(a->has_failed, b->has_failed),
        /* Consensus does not begin below the head of any member. */
        page->head_valid ? 0 : compare(x->distance, y->distance),
        /* When nobody is known to be able, they take turns. */
        x->ability > ABILITY_MAYBE ? 0 : compare(x->failures, y->failures),
        compare_flaws(x, y),
        compare(x->clock_error > 0, y->clock_error > 0),
        compare(x->is_deriving, y->is_deriving),
        compare(x->failures, y->failures),
        compare(y->priority, x->priority),
        compare(x->distance, y->distance),
    };
    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++)
        if (order[i] != 0)
            return order[i] < 0;
    return strcmp(a->server->id, b->server->id) < 0;
}

const struct page_server *rank_find_best(const struct rank_scale *scale, const struct rank_filter *filter,
                                         struct rank *ret_rank)
{
    const struct page_consensus *page = scale->page;
    struct candidate best = {0};
    for (const struct page_server *s = page->servers; s < end_of_servers(page); s++) {
        if (!rank_is_candidate(s) || strcmp(s->id, filter->self_id) == 0 || strcmp(s->id, filter->other_id) == 0)
            continue;
        const struct candidate c = {s, rank_of(&s->record, scale), (filter->failed_targets >> (s - page->servers)) & 1};
        if (c.rank.ability == ABILITY_NONE || c.rank.divergence > filter->tolerated)
            continue;
        if (best.server == NULL || goes_first(page, &c, &best))
            best = c;
    }
    *ret_rank = best.rank;
    return best.server;
}
