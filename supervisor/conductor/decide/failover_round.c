#include "supervisor/conductor/decide/failover_round.h"

#include "shared/base/min_max.h"

#include <string.h>

bool round_is_outage(const struct round *r, const struct facts *f)
{
    return r->is_under_way ||
           (f->progress.moved_ns != 0 && f->now_ns >= f->progress.moved_ns + LIMIT_RECOVERY_MS * MS_NS);
}

static unsigned result_bit(enum attempt_result result)
{
    return result != ATTEMPT_NONE ? 1U << result : 0;
}

/* What the status reports show about the current round. */
struct survey {
    const struct page_server *leader; /* It is NULL if no leader with a current status report is known. */
    enum attempt_result leader_result;
    unsigned results, follower_results; /* The result_bit()s that all members report, and all but the leader. */
};

static struct survey take_survey(const struct facts *f, enum attempt_result own)
{
    const struct known_cluster *k = &f->cluster;
    struct survey survey = {.results = result_bit(own)};

    if (cluster_is_led_here(k)) {
        survey.leader = cluster_find_member(k, k->self_id);
        survey.leader_result = own;
    } else {
        survey.follower_results = result_bit(own);
    }
    for (const struct page_server *s = NULL; (s = cluster_next_reporting(k, s)) != NULL;) {
        const struct attempt_report *attempt = &s->report.attempt;
        const enum attempt_result result = attempt_report_result(attempt, f->round.number);
        if (k->leadership == LEADERSHIP_ELSEWHERE && strcmp(s->id, k->last.leader_id) == 0) {
            survey.leader = s;
            survey.leader_result = result;
        } else {
            /* A repaired voter that has had its turns gets no attempt before the next round, so that one must come. */
            const bool is_spent = (cluster_list_spent_voters(k) & cluster_member_bit(k, s)) != 0;
            survey.follower_results |= result_bit(result == ATTEMPT_NONE && is_spent ? ATTEMPT_EXITED : result);
        }
        survey.results |= result_bit(result);
    }
    return survey;
}

/* It is not enough that no follower has missed a block yet. Suppose that A and B have failed signers, and that their
 * op-nodes restart in turn every few seconds. Each attempt would seem to end the outage, so their turns would be
 * forgotten, and a healthy C would never lead. Only a chain that is catching up needs no receipt, because its
 * followers replay blocks without waiting for gossip. */
static bool seems_published(const struct survey *survey, const struct known_cluster *k)
{
    const uint64_t gossip = survey->leader->report.failover.gossip;
    const bool needs_receipt = !status_report_has_stale_head(&survey->leader->report) ||
                               (survey->results & result_bit(ATTEMPT_UNPUBLISHED)) != 0;
    /* If nobody could confirm the blocks, the round would never end. */
    return gossip == GOSSIP_RECEIVED || (gossip != GOSSIP_MISSING && !(needs_receipt && gossip_can_be_confirmed(k)));
}

/* Returns whether a leader that has committed enough consecutive blocks in time has also cured what the earlier
 * attempts failed on. Those blocks alone do not show that, because followers need about as many to notice that nothing
 * is published, and a slow leader can have a few fast ones. If all nodes share such a fault, each attempt would then
 * seem to help, and leadership would rotate without a backoff. */
static bool is_cured(const struct survey *survey, const struct known_cluster *k)
{
    const struct msg_status_report *leader = &survey->leader->report;

    if (leader->attempt.first_sign != ATTEMPT_NONE || leader->rank_inputs.is_behind != 0 || !seems_published(survey, k))
        return false;
    return (survey->results & result_bit(ATTEMPT_SLOW)) == 0 || !status_report_has_stale_head(leader);
}

/* Returns whether the round rests on the word of a single follower that has had its attempt. Suppose that only B's P2P
 * is broken, and that A and B are the only sequencers. B misses A's blocks, takes over and publishes nothing, and A
 * returns. Each further round would cost users blocks that A would have published. The round therefore lasts until B
 * is visibly repaired, or a second follower misses the blocks too. */
static bool rests_on_one_follower(const struct survey *survey, const struct known_cluster *k)
{
    return survey->leader_result == ATTEMPT_UNPUBLISHED &&
           survey->follower_results == result_bit(ATTEMPT_UNPUBLISHED) && gossip_count_missing(k) < 2;
}

static void observe(struct round *r, const struct survey *survey, const struct facts *f)
{
    if (r->number != f->round.number || !r->is_under_way)
        *r = (struct round){.number = f->round.number};
    else if (r->is_attempting && r->attempted_ns < LIMIT_ROUND_ATTEMPTS_MS * MS_NS)
        r->attempted_ns += f->now_ns - r->updated_ns;
    else
        r->waited_ns += f->now_ns - r->updated_ns;
    r->updated_ns = f->now_ns;
    r->steady_ns = f->progress.steady_ns;
    r->has_unpublished = (survey->results & result_bit(ATTEMPT_UNPUBLISHED)) != 0;
    r->is_under_way = survey->results != 0;
    r->is_attempting = survey->leader != NULL && survey->leader_result == ATTEMPT_NONE;
}

/* The more users may get from the leader, the more another round can cost them, so the longer the first backoff is. Two
 * backoffs grow, because the leader may be working although its attempt has failed: it may be building a very slow
 * block, or the followers' P2P may be at fault. */
/* clang-format off */
static const struct {
    uint64_t first_ms;
    bool grows;
} backoffs[ATTEMPT_RESULT_COUNT] = {
    [ATTEMPT_SLOW]        = {LIMIT_ROUND_SLOW_MS,        false},
    [ATTEMPT_UNPUBLISHED] = {LIMIT_ROUND_UNPUBLISHED_MS, true},
    [ATTEMPT_STALLED]     = {LIMIT_ROUND_STALL_MS,       true},
    [ATTEMPT_REJECTED]    = {LIMIT_ROUND_STALL_MS,       false},
    [ATTEMPT_EXITED]      = {LIMIT_ROUND_STALL_MS,       false},
};
/* clang-format on */

static uint64_t find_backoff_ms(const struct facts *f, enum attempt_result result)
{
    const uint64_t grown_ms = min_u64(f->round.last_backoff_ms + LIMIT_ROUND_GROWTH_MS, LIMIT_ROUND_MAX_MS);
    return max_u64(backoffs[result].first_ms, backoffs[result].grows ? grown_ms : 0);
}

struct round_step round_update(struct round *r, const struct facts *f, enum attempt_result own)
{
    const struct survey survey = take_survey(f, own);
    const bool has_steady_block = f->progress.steady_ns > r->steady_ns;
    struct round_step step = {.outcome = ROUND_CONTINUES, .next = f->round};

    observe(r, &survey, f);
    if (has_steady_block && survey.leader != NULL && is_cured(&survey, &f->cluster)) {
        step.outcome = ROUND_HELPED;
        if (r->is_under_way || f->round.last_backoff_ms != 0)
            step.next = (struct round_id){.number = f->round.number + 1};
        return step;
    }
    if (own == ATTEMPT_NONE || rests_on_one_follower(&survey, &f->cluster))
        return step;

    const enum attempt_result best_result = (enum attempt_result)__builtin_ctz(survey.results);
    const enum attempt_result result = survey.leader_result != ATTEMPT_NONE ? survey.leader_result : best_result;
    const uint64_t backoff_ms = find_backoff_ms(f, result);
    if (r->waited_ns < backoff_ms * MS_NS)
        return step;

    step.outcome = ROUND_FAILED;
    step.next.number++;
    if (backoffs[result].grows)
        step.next.last_backoff_ms = (uint32_t)backoff_ms;
    return step;
}
