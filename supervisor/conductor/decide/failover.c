#include "supervisor/conductor/decide/failover.h"

#include "shared/base/min_max.h"
#include "supervisor/conductor/decide/status_report.h"
#include "supervisor/conductor/decide/tenure.h"
#include "supervisor/conductor/decide/wait.h"

/* clang-format off */
static const struct {
    unsigned checks;    /* The failover delay is at least this many times limit_failover_delay_ms(). */
    uint64_t delay_ms;  /* The failover delay is also at least this long. */
    uint64_t repeat_ms; /* The minimum delay, doubling, after a transfer for this criterion did not help. */
    const char *why;
} criteria[CRITERION_COUNT] = {
    [CRITERION_ELIGIBILITY]    = {1, 0,               LIMIT_L1_NOTICE_MS, NULL},
    [CRITERION_PUBLISHING] = {0, 0,        LIMIT_BACKOFF_FIRST_MS, "no follower receives this node's blocks over P2P"},
    [CRITERION_CHECKS]     = {1, 0,               LIMIT_L1_NOTICE_MS, "this node fails more health checks than another voter"},
    [CRITERION_HEAD]       = {0, 0,           4 * LIMIT_L1_NOTICE_MS, "this node's unsafe head is stale and is not catching up"},
    [CRITERION_L1]         = {1, LIMIT_L1_NOTICE_MS, LIMIT_L1_NOTICE_MS, "this node's L1 head is behind that of another voter"},
    [CRITERION_SAFE]       = {1, LIMIT_L1_NOTICE_MS, LIMIT_L1_NOTICE_MS, "this node's safe head is stale, and another voter's is not"},
    [CRITERION_BUILDER]    = {1, 0,               LIMIT_L1_NOTICE_MS, "the builder of another voter is healthier"},
    [CRITERION_DISK]       = {1, LIMIT_L1_NOTICE_MS, LIMIT_L1_NOTICE_MS, "this node's disk is slow, and another voter's is not"},
};
/* clang-format on */

/* One sample of these criteria says little, because a batch reaches one node before another, and any disk is slow now
 * and then. Their failover delay applies even before the sequencer has started. */
#define CRITERIA_NOISY (CRITERION_BIT(CRITERION_SAFE) | CRITERION_BIT(CRITERION_DISK))

static const char *explain(const struct assessment *a, unsigned outranked)
{
    static const char *const by_eligibility[ELIGIBILITY_COUNT] = {
        [ELIGIBILITY_NONE] = "this node cannot sequence, and another voter may be able to",
        [ELIGIBILITY_HELD_DOWN] = "this node commits no blocks, and another voter may be able to",
        [ELIGIBILITY_MAYBE] = "this node cannot build blocks now, and another voter can",
        [ELIGIBILITY_DEGRADED] = "this node is still building blocks but is not ready, and another voter is ready",
    };
    const char *why = criteria[__builtin_ctz(outranked)].why;
    if (assessment_has(a, COND(DRAINED)))
        return "this node is drained";
    return why != NULL ? why : by_eligibility[a->rank.eligibility];
}

/* ---- choice of the target ---- */

static const struct page_server *find_target(const struct situation *s, const struct assessment *a,
                                             enum divergence tolerated, struct rank *ret_rank)
{
    const struct rank_filter filter = {s->facts->cluster.self_id, "", tolerated, s->tenure->term.failed_targets};
    return rank_find_best(&a->baseline, &filter, ret_rank);
}

const struct page_server *failover_find_any_target(const struct situation *s, const struct assessment *a)
{
    struct rank rank;
    return find_target(s, a, DIVERGENCE_AHEAD, &rank);
}

/* Returns how far the target's op-node may diverge from the committed chain. Early in a stall it may not diverge at
 * all, because a diverged voter would do no better than a leader whose op-node is merely restarting. The time counts
 * from the last change of the consensus head, so that the chain waits once, and not once for each leader. */
static enum divergence find_tolerated(const struct facts *f, const struct assessment *a)
{
    if (f->now_ns < f->progress.moved_ns + LIMIT_NO_BLOCK_MS * MS_NS)
        return DIVERGENCE_NONE;
    return assessment_may_be_adopted(a) ? DIVERGENCE_BRANCH : DIVERGENCE_AHEAD;
}

/* Returns a voter that reaches a possible sequencer which this leader does not reach, or NULL. That sequencer lacks the
 * newest log entries and cannot win an election, so the returned voter must lead first and replicate them. */
static const struct page_server *find_intermediary(const struct known_cluster *k)
{
    uint64_t unreachable = 0;
    for (const struct page_server *s = NULL; (s = cluster_next_other(k, s)) != NULL;)
        unreachable |= (uint64_t)!rank_is_reachable(s) << (s - k->view.servers);
    for (const struct page_server *s = NULL; (s = cluster_next_other(k, s)) != NULL;)
        if (rank_is_reachable(s) && (s->report.failover.sequencers & unreachable) != 0)
            return s;
    return NULL;
}

/* ---- timing of the transfer ---- */

/* Returns whether the leader stays because of an operator's action. During a halt, only a drain moves leadership. On a
 * paused leader, the operator controls the sequencer until the hard deadline passes. A paused new cluster is still
 * being set up until another node has led it. */
static bool is_under_operator_control(const struct facts *f, const struct assessment *a)
{
    const bool may_run = f->node.sequencer > SEQUENCER_IDLE && a->health.readiness != READY_NODE_DOWN;
    const bool is_new = f->cluster.last.fresh_bootstrap != 0 && !f->cluster.others_led;
    return (a->conditions & (COND(HALTED) | COND(DRAINED))) == COND(HALTED) ||
           (assessment_has(a, COND(MANUAL)) && (is_new || (may_run && f->now_ns < a->hard_deadline_ns)));
}

/* Returns a short wait during which the leader stays although another voter outranks it, or an all-zero wait. */
static struct wait find_grace_period(const struct situation *s, const struct assessment *a)
{
    const struct facts *f = s->facts;
    const bool is_chosen = f->cluster.last.is_operator_choice != 0 && !assessment_has(a, COND(EL_LOST_BLOCKS));
    const uint64_t start_ns = f->cluster.since_ns + LIMIT_START_MS * MS_NS;
    const struct wait waits[] = {
        {WAIT_BLOCK, is_chosen ? (s->tenure->term.has_started ? min_u64(start_ns, a->soft_deadline_ns) : start_ns) : 0},
        {WAIT_HEALTH_CHECK, facts_first_check_due_ns(f)},
        {WAIT_EVIDENCE, assessment_has(a, COND(REWOUND)) ? a->soft_deadline_ns : 0},
        /* Each start of a sequencer builds one more block beyond the maximum safe lag, so no transfer happens there. */
        {WAIT_SAFE_HEAD, a->activity == ACTIVITY_AT_SAFE_LAG ? UINT64_MAX : 0},
        /* Another leader would build on the old consensus head, and so fork off blocks that a quorum's op-nodes may
         * have. */
        {WAIT_ADOPTION, assessment_may_be_adopted(a) ? a->hard_deadline_ns : 0},
    };
    /* A leader that certainly cannot sequence gets no grace period. A syncing execution client is not certain, because
     * it may have finished since the last health check. */
    if (conditions_evaluate(a->conditions & ~COND(EL_SYNCING), SCOPE_HEALTH, ELIGIBILITY_NONE).eligibility ==
            ELIGIBILITY_NONE ||
        assessment_has(a, COND(DRAINED) | COND(REJECTED)))
        return (struct wait){0};
    /* A paused leader starts nothing itself, so only the first wait applies: the operator who chose this leader may be
     * about to start its sequencer. */
    return wait_find_first(waits, assessment_has(a, COND(MANUAL)) ? 1 : sizeof waits / sizeof waits[0], f->now_ns);
}

/* Returns the earliest time at which any criterion in out->outranked has held for its failover delay. */
static uint64_t find_delay_end_ns(const struct situation *s, const struct failover *out)
{
    const struct tenure *t = s->tenure;
    uint64_t end_ns = UINT64_MAX;
    for (unsigned outranked = out->outranked; outranked != 0; outranked &= outranked - 1) {
        const int c = __builtin_ctz(outranked);
        const uint64_t since_ns =
            (t->term.outranked & CRITERION_BIT(c)) != 0 ? t->term.outranked_ns[c] : s->facts->now_ns;
        uint64_t ms =
            max_u64(criteria[c].checks * limit_failover_delay_ms(&s->facts->timing.intervals), criteria[c].delay_ms);
        if (t->criteria[c].transfers > 0 && out->target->report.rank_inputs.failures > 0)
            ms = max_u64(ms, limit_backoff_ms(t->criteria[c].transfers, criteria[c].repeat_ms, LIMIT_HISTORY_MS));
        const uint64_t shared_ns = c == CRITERION_HEAD ? s->facts->progress.shared_until_ns : 0;
        end_ns = min_u64(end_ns, max_u64(since_ns + ms * MS_NS, shared_ns));
    }
    return end_ns;
}

static struct wait find_wait(const struct situation *s, const struct assessment *a, const struct failover *out)
{
    const struct term *t = &s->tenure->term;
    struct wait waits[] = {find_grace_period(s, a), {WAIT_RETRY, t->urgent_retry_ns}, {WAIT_FAILOVER_DELAY, 0}};
    if (out->kind == TRANSFER_PLANNED) {
        /* Before the sequencer has started, a transfer interrupts nothing, so it needs no failover delay. */
        const bool is_free =
            !t->has_started && a->activity < ACTIVITY_EXEMPT && (out->outranked & ~CRITERIA_NOISY) != 0;
        waits[1].until_ns = t->planned_retry_ns;
        waits[2].until_ns = !is_free && a->rank.eligibility > ELIGIBILITY_MAYBE ? find_delay_end_ns(s, out) : 0;
    }
    return wait_find_first(waits, sizeof waits / sizeof waits[0], s->facts->now_ns);
}

static struct failover decide_indirect(const struct situation *s, const struct assessment *a)
{
    const struct facts *f = s->facts;
    const struct page_server *target = find_intermediary(&f->cluster);
    /* A new leader waits one election timeout, because it has not yet been in contact with every voter. */
    const uint64_t earliest_ns =
        max_u64(s->tenure->step_down_ns, f->cluster.since_ns + f->timing.intervals.election_ms * MS_NS);
    if (target == NULL || a->rank.eligibility > ELIGIBILITY_HELD_DOWN || assessment_has(a, COND(HALTED)) ||
        f->now_ns < earliest_ns)
        return (struct failover){0};
    struct failover out = {.outranked = CRITERION_BIT(CRITERION_ELIGIBILITY),
                           .target = target,
                           .kind = TRANSFER_INDIRECT,
                           .why =
                               "this node cannot sequence, and only another voter reaches a node that may be able to"};
    out.wait = find_wait(s, a, &out);
    return out;
}

struct failover failover_decide(const struct situation *s, const struct assessment *a)
{
    const struct facts *f = s->facts;
    const struct rank own = status_report_own_rank(s, a);
    struct rank best;
    struct failover out = {.target = find_target(s, a, find_tolerated(f, a), &best)};
    if (is_under_operator_control(f, a))
        return (struct failover){0};
    out.outranked = rank_outranks(&best, &own);
    if (out.outranked == 0)
        return decide_indirect(s, a);
    out.why = explain(a, out.outranked);
    if (a->rank.is_urgent || (own.eligibility <= ELIGIBILITY_MAYBE && f->now_ns >= a->block_due_ns))
        out.kind = f->now_ns < s->tenure->step_down_ns ? TRANSFER_URGENT : TRANSFER_OR_STEP_DOWN;
    out.wait = find_wait(s, a, &out);
    return out;
}
