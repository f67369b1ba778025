#include "supervisor/conductor/decide/rank_candidates.h"

#include "shared/base/min_max.h"

#include <string.h>

#define BUILDER_DOWN (HEALTH_BIT(HEALTH_BOOST_UNREACHABLE) | HEALTH_BIT(HEALTH_BOOST_UNHEALTHY))

/* The derivation pipelines of healthy op-nodes stay within this many L1 blocks of each other. */
#define DERIVATION_SPREAD 8

static bool is_recent_voter(const struct page_server *s)
{
    return s->suffrage == SUFFRAGE_VOTER && max_u64(s->contact_age_ms, s->report_age_ms) <= LIMIT_REPORT_AGE_MS;
}

static bool is_allowed(const struct page_server *s)
{
    return !s->is_drained && !s->report.paused;
}

/* Returns whether `s` is a voter that is in contact with this node. A fresh status report does not prove that, because
 * the last report of a leader that has just crashed is still fresh. A new leader therefore also excludes voters that
 * have not answered it in its term (is_absent). */
bool rank_is_reachable(const struct page_server *s)
{
    return is_recent_voter(s) && !s->is_absent;
}

bool rank_is_candidate(const struct page_server *s)
{
    return rank_is_reachable(s) && is_allowed(s);
}

uint32_t rank_unreachable_members(const struct known_cluster *k)
{
    uint32_t unreachable = 0;
    for (const struct page_server *s = NULL; (s = cluster_next_other(k, s)) != NULL;)
        if (!rank_is_reachable(s))
            unreachable |= cluster_member_bit(k, s);
    return unreachable;
}

bool rank_has_untried_voter_out_of_reach(const struct known_cluster *k)
{
    const uint32_t unreachable = rank_unreachable_members(k);
    for (const struct page_server *s = NULL; (s = cluster_next_other(k, s)) != NULL;)
        if (rank_is_reachable(s) && (s->report.attempt.untried_voters & unreachable) != 0)
            return true;
    return false;
}

static const struct page_server *end_of_servers(const struct page_consensus *page)
{
    return page->servers + min_u64(page->server_count, CLUSTER_SERVERS_MAX);
}

struct rank_baseline rank_baseline_of(const struct page_consensus *page, bool leads,
                                      const struct base_intervals *intervals)
{
    struct rank_baseline baseline = {.page = page,
                                     .ahead_of = leads && page->head_valid ? page->head.number : UINT64_MAX,
                                     .disk_max_ms = limit_slow_disk_ms(intervals)};
    for (const struct page_server *s = page->servers; s < end_of_servers(page); s++)
        if (rank_is_candidate(s) && s->report.rank_inputs.eligibility > ELIGIBILITY_NONE) {
            baseline.current_l1 = max_u64(baseline.current_l1, s->report.derivation.current_l1);
            baseline.l1_timestamp = max_u64(baseline.l1_timestamp, s->report.rank_inputs.l1_timestamp);
            baseline.unsafe_number = max_u64(baseline.unsafe_number, s->report.unsafe_head.number);
            baseline.safe_number = max_u64(baseline.safe_number, s->report.safe_head.number);
            if ((s->report.rank_inputs.failing & HEALTH_BIT(HEALTH_SAFE_LAG)) == 0)
                baseline.fresh_safe_number = max_u64(baseline.fresh_safe_number, s->report.safe_head.number);
        }
    return baseline;
}

static uint64_t abs_difference(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

static uint64_t head_distance(const struct page_consensus *page, uint64_t number)
{
    if (!page->head_valid) /* Without a consensus head, the highest unsafe head counts as the nearest. */
        return UINT64_MAX - number;
    return abs_difference(number, page->head.number);
}

static enum divergence find_divergence(const struct msg_status_report *report, const struct rank_baseline *baseline)
{
    if (report->unsafe_head.number > baseline->ahead_of)
        return DIVERGENCE_AHEAD;
    if (report->reason == READY_OTHER_BRANCH)
        return DIVERGENCE_BRANCH;
    return DIVERGENCE_NONE;
}

/* The report's own eligibility is not used, because it includes a hold-down until the member learns that the round has
 * ended. The first member to learn that would otherwise get the next attempt, instead of the best-ranked one. */
static void rank_attempt(struct rank *r, const struct attempt_report *attempt, uint64_t unsafe_number,
                         const struct rank_baseline *baseline)
{
    enum attempt_result result = attempt_report_result(attempt, baseline->round);

    r->attempt_term = attempt->term;
    r->pace_ms = attempt->pace_ms;
    /* A voter without peers would certainly publish nothing, so it needs no attempt to show that. */
    if (baseline->is_unpublished && attempt->has_no_peers != 0 && !attempt_is_stall(result)) {
        result = ATTEMPT_UNPUBLISHED;
        r->attempt_term = UINT64_MAX;
    }
    /* Nor does a voter below another's head, whose block would be rejected as the first of a new cluster. */
    if (baseline->is_stalled && !baseline->page->head_valid && unsafe_number < baseline->unsafe_number)
        result = (enum attempt_result)max_u64(result, ATTEMPT_REJECTED);
    r->faults[CRITERION_ATTEMPT] = result;
    r->without_hold_down = r->eligibility;
    if (attempt_is_stall(result))
        r->eligibility = (enum eligibility)min_u64(r->eligibility, ELIGIBILITY_BACKOFF);
}

/* Having no peer at all counts as one more failing check. If --healthcheck.min-peer-count is the usual number of peers,
 * a leader that loses all of its peers makes every follower fail that check too. */
static uint64_t checks_fault(const struct rank_inputs *inputs, const struct attempt_report *attempt)
{
    const unsigned failing = (unsigned)__builtin_popcount(inputs->failing & ~HEALTH_BITS_OF_PROGRESS);
    return attempt->has_no_peers != 0 ? failing + 1 : failing;
}

static uint64_t head_fault(enum divergence divergence, const struct rank_inputs *inputs)
{
    if (divergence != DIVERGENCE_NONE)
        return 2;
    return inputs->is_behind != 0 ? 1 : 0;
}

static uint64_t builder_fault(const struct rank_inputs *inputs)
{
    if ((inputs->failing & BUILDER_DOWN) != 0)
        return 2;
    return (inputs->failing & HEALTH_BITS_BUILDER) != 0 ? 1 : 0;
}

struct rank rank_of(const struct msg_status_report *report, const struct rank_baseline *baseline)
{
    const struct rank_inputs *inputs = &report->rank_inputs;
    const struct attempt_report *attempt = &report->attempt;
    const uint64_t safe_number = report->safe_head.number;
    struct rank r = {
        .eligibility = (enum eligibility)min_u64(max_u64(attempt->eligibility, ELIGIBILITY_NONE), ELIGIBILITY_FULL),
        .divergence = find_divergence(report, baseline),
        .is_deriving = safe_number < baseline->safe_number &&
                       report->derivation.current_l1 + DERIVATION_SPREAD < baseline->current_l1,
        .clock_error = abs_difference(report->wall_ms, baseline->wall_ms) / LIMIT_FUTURE_MS,
        .failures = inputs->failures,
        .priority = report->priority,
        .distance = head_distance(baseline->page, report->unsafe_head.number),
    };

    /* A member cannot build a block immediately if its op-node is on blocks outside the committed chain, or if it is at
     * --sequencer.max-safe-lag while another voter is not. Both are judged against this node's consensus head, which
     * the member may not have yet, so the eligibility that the member reports cannot account for them. */
    const bool is_held_back = safe_number < baseline->min_safe_head && baseline->safe_number >= baseline->min_safe_head;
    if (is_held_back || r.divergence != DIVERGENCE_NONE)
        r.eligibility = (enum eligibility)min_u64(r.eligibility, ELIGIBILITY_MAYBE);
    rank_attempt(&r, attempt, report->unsafe_head.number, baseline);

    const bool lacks_l1 = baseline->l1_timestamp > inputs->l1_timestamp + LIMIT_L1_NOTICE_MS / 1000;
    /* A stale safe head is a fault only if another voter has a higher one that is not stale. Clocks and settings may
     * differ, so the same safe head can look stale on one node only. */
    const bool lacks_batches =
        (inputs->failing & HEALTH_BIT(HEALTH_SAFE_LAG)) != 0 && safe_number < baseline->fresh_safe_number;

    r.faults[CRITERION_ELIGIBILITY] = ELIGIBILITY_FULL - r.eligibility;
    r.faults[CRITERION_CHECKS] = checks_fault(inputs, attempt);
    r.faults[CRITERION_HEAD] = head_fault(r.divergence, inputs);
    r.faults[CRITERION_L1] = lacks_l1;
    r.faults[CRITERION_SAFE] = lacks_batches;
    r.faults[CRITERION_BUILDER] = builder_fault(inputs);
    r.faults[CRITERION_DISK] = report->disk_ms > baseline->disk_max_ms;
    return r;
}

/* Returns -1, 0 or 1 if `a` is less than, equal to or greater than `b`. */
static int compare(uint64_t a, uint64_t b)
{
    if (a == b)
        return 0;
    return a < b ? -1 : 1;
}

static int compare_faults(const struct rank *a, const struct rank *b)
{
    for (unsigned criterion = 0; criterion < CRITERION_COUNT; criterion++)
        if (a->faults[criterion] != b->faults[criterion])
            return compare(a->faults[criterion], b->faults[criterion]);
    return 0;
}

/* Returns a negative number if the attempt of `a` did better than that of `b`. */
static int compare_attempts(const struct rank *a, const struct rank *b)
{
    const uint64_t result = a->faults[CRITERION_ATTEMPT];

    if (result != b->faults[CRITERION_ATTEMPT])
        return compare(result, b->faults[CRITERION_ATTEMPT]);
    /* If no leader's blocks arrive, the fault may be with the followers' P2P. The first leader may then have been
     * publishing to the replicas all along, so it returns. */
    if (result == ATTEMPT_UNPUBLISHED)
        return compare(a->attempt_term, b->attempt_term);
    return result == ATTEMPT_SLOW ? compare(a->pace_ms, b->pace_ms) : 0;
}

static bool did_clearly_better(const struct rank *a, const struct rank *b)
{
    /* Two equally slow nodes never measure quite the same pace, and must not take leadership from each other. */
    if (a->faults[CRITERION_ATTEMPT] == ATTEMPT_SLOW && b->faults[CRITERION_ATTEMPT] == ATTEMPT_SLOW)
        return a->pace_ms < b->pace_ms - b->pace_ms / 4;
    return compare_attempts(a, b) < 0;
}

unsigned rank_outranks(const struct rank *a, const struct rank *b)
{
    unsigned criteria = did_clearly_better(a, b) ? CRITERION_BIT(CRITERION_ATTEMPT) : 0;
    if (a->faults[CRITERION_ATTEMPT] != ATTEMPT_NONE && b->faults[CRITERION_ATTEMPT] == ATTEMPT_NONE &&
        b->eligibility >= ELIGIBILITY_MAYBE)
        return 0;
    if (a->eligibility != b->eligibility)
        return a->eligibility > b->eligibility ? criteria | CRITERION_BIT(CRITERION_ELIGIBILITY) : 0;
    if (a->faults[CRITERION_ATTEMPT] != ATTEMPT_NONE || b->faults[CRITERION_ATTEMPT] != ATTEMPT_NONE)
        return a->eligibility > ELIGIBILITY_NONE ? criteria : 0;
    if (a->eligibility != ELIGIBILITY_FULL || a->attempt_term > b->attempt_term || compare_faults(a, b) >= 0)
        return 0;
    for (unsigned criterion = 0; criterion < CRITERION_COUNT; criterion++)
        if (a->faults[criterion] < b->faults[criterion])
            criteria |= CRITERION_BIT(criterion);
    return criteria;
}

bool rank_has_earlier_turn(const struct rank *a, const struct rank *b)
{
    return a->eligibility == ELIGIBILITY_FULL && a->faults[CRITERION_ATTEMPT] == ATTEMPT_NONE &&
           b->faults[CRITERION_ATTEMPT] == ATTEMPT_NONE && a->attempt_term < b->attempt_term;
}

struct candidate {
    const struct page_server *server;
    struct rank rank;
    bool has_failed;
};

/* Returns whether `a` is a better transfer target than `b`. The first comparison that is not a tie decides, and a
 * negative result favours `a`. */
static bool goes_first(const struct page_consensus *page, const struct candidate *a, const struct candidate *b)
{
    const struct rank *x = &a->rank, *y = &b->rank;
    const int comparisons[] = {
        compare(y->eligibility, x->eligibility),
        compare(a->has_failed, b->has_failed),
        /* A transfer times out unless its target receives the whole log within seconds. */
        compare(replication_lags(a->server->replication.lag_ms), replication_lags(b->server->replication.lag_ms)),
        /* The first block that a cluster commits must be above every member's unsafe head. Until there is a consensus
         * head, the voter with the highest unsafe head must therefore lead. */
        page->head_valid ? 0 : compare(x->distance, y->distance),
        compare_attempts(x, y),
        /* The voters take turns whatever else is wrong with them, because a lesser fault may be a result of the stall.
         */
        compare(x->attempt_term, y->attempt_term),
        compare_faults(x, y),
        compare(x->clock_error > 0, y->clock_error > 0),
        compare(x->is_deriving, y->is_deriving),
        compare(x->failures, y->failures),
        compare(y->priority, x->priority),
        compare(x->distance, y->distance),
    };
    for (size_t i = 0; i < sizeof comparisons / sizeof comparisons[0]; i++)
        if (comparisons[i] != 0)
            return comparisons[i] < 0;
    return strcmp(a->server->id, b->server->id) < 0;
}

const struct page_server *rank_find_best(const struct rank_baseline *baseline, const struct rank_filter *filter,
                                         struct rank *ret_rank)
{
    const struct page_consensus *page = baseline->page;
    struct candidate best = {0};
    for (const struct page_server *s = page->servers; s < end_of_servers(page); s++) {
        if (!rank_is_candidate(s) || strcmp(s->id, filter->self_id) == 0 || strcmp(s->id, filter->other_id) == 0)
            continue;
        const uint32_t bit = UINT32_C(1) << (s - page->servers);
        const bool lacks_quorum = s->report.attempt.lacks_quorum != 0;
        struct candidate c = {.server = s,
                              .rank = rank_of(&s->report, baseline),
                              .has_failed = lacks_quorum || (filter->failed_targets & bit) != 0};
        /* It gets the worst result, or it would be the best voter beside op-nodes that reject every start. */
        if ((baseline->spent_voters & bit) != 0 && c.rank.faults[CRITERION_ATTEMPT] == ATTEMPT_NONE) {
            c.rank.faults[CRITERION_ATTEMPT] = ATTEMPT_EXITED;
            c.rank.eligibility = (enum eligibility)min_u64(c.rank.eligibility, ELIGIBILITY_BACKOFF);
        }
        if (c.rank.eligibility == ELIGIBILITY_NONE || c.rank.divergence > filter->tolerated)
            continue;
        if (filter->to_outrank != NULL && (lacks_quorum || rank_outranks(&c.rank, filter->to_outrank) == 0))
            continue;
        if (best.server == NULL || goes_first(page, &c, &best))
            best = c;
    }
    *ret_rank = best.rank;
    return best.server;
}
