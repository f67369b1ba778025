#include "supervisor/conductor/decide/round.h"

#include "shared/base/min_max.h"

#include <string.h>

uint64_t round_next_backoff_ms(uint64_t last_ms, enum attempt_result result)
{
    /* The more users get from the leader, the more another attempt can cost them. */
    static const uint64_t first_ms[ATTEMPT_RESULT_COUNT] = {
        [ATTEMPT_SLOW] = LIMIT_ROUND_MAX_MS,        [ATTEMPT_UNPUBLISHED] = LIMIT_ROUND_UNPUBLISHED_MS,
        [ATTEMPT_STALLED] = LIMIT_BACKOFF_FIRST_MS, [ATTEMPT_REJECTED] = LIMIT_BACKOFF_FIRST_MS,
        [ATTEMPT_EXITED] = LIMIT_BACKOFF_FIRST_MS,
    };
    return min_u64(max_u64(2 * last_ms, first_ms[result]), LIMIT_ROUND_MAX_MS);
}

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
    bool has_repaired_voter;
};

/* A leader with an earlier release reports no attempt. It counts as having failed, so that the backoff runs. */
static enum attempt_result infer_leader_result(const struct msg_status_report *r)
{
    if (r->failover.gossip == GOSSIP_MISSING)
        return ATTEMPT_UNPUBLISHED;
    return r->rank_inputs.is_behind != 0 ? ATTEMPT_SLOW : ATTEMPT_STALLED;
}

static struct survey take_survey(const struct facts *f, enum attempt_result own)
{
    const struct known_cluster *k = &f->cluster;
    struct survey survey = {.results = result_bit(own),
                            .has_repaired_voter = rank_find_way_to_repaired_voter(k) != NULL};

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
            survey.leader_result = attempt_report_is_sent(attempt) ? result : infer_leader_result(&s->report);
        } else {
            survey.follower_results |= result_bit(result);
        }
        survey.results |= result_bit(result);
        if (rank_awaits_attempt(s))
            survey.has_repaired_voter = true;
    }
    return survey;
}

bool round_has_failed_attempts(const struct facts *f)
{
    return f->round.last_backoff_ms != 0 || take_survey(f, ATTEMPT_NONE).results != 0;
}

/* It is not enough that no follower has missed a block yet. Suppose that A and B have failed signers, and that their
 * op-nodes restart in turn every few seconds. Each attempt would seem to end the outage, so each restart would be a
 * first repair, and a healthy C would never lead. Only a chain that is catching up needs no receipt, because its
 * followers replay blocks without waiting for gossip. */
static bool seems_published(const struct survey *survey, const struct known_cluster *k)
{
    const uint64_t gossip = survey->leader->report.failover.gossip;
    const bool needs_receipt = !status_report_has_stale_head(&survey->leader->report) ||
                               (survey->results & result_bit(ATTEMPT_UNPUBLISHED)) != 0;
    /* If nobody could confirm the blocks, the round would never end, and this leader's next fault would count as a
     * repair in vain. */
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

static bool is_last_block_timely(const struct survey *survey, const struct facts *f)
{
    if (survey->leader == NULL)
        return false;

    const struct msg_status_report *leader = &survey->leader->report;
    return leader->attempt.first_sign == ATTEMPT_NONE && !status_report_has_stale_head(leader) &&
           seems_published(survey, &f->cluster);
}

/* Returns whether the round rests on the word of a single follower that has had its attempt. Suppose that only B's P2P
 * is broken, and that A and B are the only sequencers. B misses A's blocks, takes over and publishes nothing, and A
 * returns. Each further round would cost users blocks that A would have published. The round therefore lasts until B
 * changes visibly, or a second follower misses the blocks too. */
static bool rests_on_one_follower(const struct survey *survey, const struct known_cluster *k)
{
    return survey->leader_result == ATTEMPT_UNPUBLISHED &&
           survey->follower_results == result_bit(ATTEMPT_UNPUBLISHED) && gossip_count_missing(k) < 2;
}

void round_note_fresh_safe_head(struct round *r, const struct facts *f, enum attempt_result own)
{
    if (own == ATTEMPT_UNPUBLISHED && !cluster_is_led_here(&f->cluster))
        r->has_changed = true;
}

/* Returns whether the chain has fallen so far behind that gossip drops its blocks, so that users see none of them. */
static bool is_too_old_for_gossip(const struct facts *f)
{
    return facts_is_within_window(f) &&
           facts_cluster_wall_ms(f) > f->node.health.unsafe_timestamp * 1000 + LIMIT_FRESH_MS;
}

/* Keeps `*since_ns` at the time from which `holds` has been true without interruption, or at 0 while it is false. */
static void track_since(uint64_t *since_ns, bool holds, uint64_t now_ns)
{
    if (!holds)
        *since_ns = 0;
    else if (*since_ns == 0)
        *since_ns = now_ns;
}

static void observe(struct round *r, const struct survey *survey, const struct facts *f, enum attempt_result own)
{
    if (r->number != f->round.number || !r->is_under_way)
        *r = (struct round){.number = f->round.number, .steady_ns = r->steady_ns, .repaired_ns = r->repaired_ns};
    else if (r->is_attempting)
        r->attempted_ns += f->now_ns - r->updated_ns;
    else
        r->waited_ns += f->now_ns - r->updated_ns;
    r->updated_ns = f->now_ns;
    if (survey->leader_result == ATTEMPT_SLOW)
        r->slow_waited_ns = r->waited_ns;
    if (own == ATTEMPT_NONE)
        r->own_failure_ns = r->attempted_ns + r->waited_ns;
    if (f->progress.block_ns > r->block_ns && !is_too_old_for_gossip(f))
        r->fresh_block_ns = r->attempted_ns + r->waited_ns;
    r->has_unpublished = (survey->results & result_bit(ATTEMPT_UNPUBLISHED)) != 0;
    r->has_stall = survey->results >= result_bit(ATTEMPT_STALLED);
    r->is_under_way = survey->results != 0;
    r->is_attempting = survey->leader != NULL && survey->leader_result == ATTEMPT_NONE;
    /* A voter that is restarted during a halt must not interrupt the first block after it. */
    track_since(&r->repaired_ns, survey->has_repaired_voter && !facts_is_halted(f), f->now_ns);
}

/* Returns how long the round may last while users see no blocks. This voter may have been repaired just after its
 * attempt, so its next one is due within twice the outage until then, plus 60 s. The outage includes the last backoff.
 * On a slow chain, it began only when the blocks became too old for gossip. */
static uint64_t find_limit_ms(const struct round *r, const struct facts *f, bool is_slow)
{
    const uint64_t outage_ms = f->round.last_backoff_ms + (is_slow ? r->fresh_block_ns : r->own_failure_ns) / MS_NS;
    return 2 * outage_ms + LIMIT_NEXT_ATTEMPT_MS;
}

/* Returns whether the attempts have taken so long that the round ends without its backoff. */
static bool are_attempts_overdue(const struct round *r, const struct facts *f, const struct survey *survey)
{
    /* Attempts can go on without helping or failing, as during a halt. The other voters' results still expire. */
    if (r->attempted_ns >= LIMIT_ROUND_MAX_MS * MS_NS)
        return true;

    /* The deadlines limit the first attempts, but not those that repairs earn. If the op-nodes of four broken voters
     * restart in turn, one of them is always untried, and the backoff would not begin for minutes. */
    const bool is_slow = (survey->results & result_bit(ATTEMPT_SLOW)) != 0;
    const bool is_earned = survey->leader != NULL && survey->leader->report.attempt.repair != VISIBLE_REPAIR_NONE;
    if (!is_earned || (is_slow && !is_too_old_for_gossip(f)))
        return false;
    return (r->attempted_ns + r->waited_ns) / MS_NS + LIMIT_ROUND_TRANSFERS_MS >= find_limit_ms(r, f, is_slow);
}

/* Returns how much of the backoff must pass. Long attempts shorten the first one. Suppose that seven sequencers fail,
 * and that the best publishes nothing, or is slow and so far behind that gossip drops its blocks. A voter that was
 * repaired just after its own attempt has waited for a minute, and must not wait for a full backoff. */
static uint64_t find_wait_ms(const struct round *r, const struct facts *f, const struct survey *survey,
                             enum attempt_result best, uint64_t backoff_ms)
{
    /* A slow leader finishes its block before it transfers. If that block never comes, the wait must not count as the
     * whole backoff of a stall, or a new round would begin before the other voters have tried. */
    if (best == ATTEMPT_STALLED)
        return max_u64(backoff_ms, r->slow_waited_ns / MS_NS + LIMIT_BACKOFF_FIRST_MS);

    /* Each follower watches its own limit. The leader has none, because a repair would show in its blocks at once. */
    const bool follows_unpublished = survey->leader_result == ATTEMPT_UNPUBLISHED && !cluster_is_led_here(&f->cluster);
    const bool is_dropped = survey->leader_result == ATTEMPT_SLOW && is_too_old_for_gossip(f);
    if (!(follows_unpublished || is_dropped) || f->round.last_backoff_ms != 0)
        return backoff_ms;

    const uint64_t left_ms = saturating_sub(find_limit_ms(r, f, is_dropped), r->attempted_ns / MS_NS);
    return min_u64(backoff_ms, max_u64(left_ms, LIMIT_BACKOFF_FIRST_MS));
}

struct round_step round_update(struct round *r, const struct facts *f, enum attempt_result own)
{
    const struct survey survey = take_survey(f, own);
    const bool has_steady_block = f->progress.steady_ns > r->steady_ns;
    struct round_step step = {.outcome = ROUND_CONTINUES,
                              .next = f->round,
                              .has_timely_block =
                                  f->progress.block_ns > r->block_ns && is_last_block_timely(&survey, f)};

    observe(r, &survey, f, own);
    r->steady_ns = f->progress.steady_ns;
    r->block_ns = f->progress.block_ns;
    if (has_steady_block && survey.leader != NULL && is_cured(&survey, &f->cluster)) {
        const struct msg_status_report *leader = &survey.leader->report;
        step.outcome = ROUND_HELPED;
        step.is_received = leader->failover.gossip == GOSSIP_RECEIVED;
        step.is_head_stale = status_report_has_stale_head(leader);
        if (r->is_under_way || f->round.last_backoff_ms != 0 || f->round.repaired_leaders != 0)
            step.next = (struct round_id){.number = f->round.number + 1};
        return step;
    }
    if (own == ATTEMPT_NONE || (rests_on_one_follower(&survey, &f->cluster) && !r->has_changed))
        return step;

    const enum attempt_result best = survey.leader_result != ATTEMPT_NONE ? survey.leader_result : own;
    const bool is_seen_slowly = best == ATTEMPT_SLOW && !is_too_old_for_gossip(f);
    uint64_t backoff_ms = round_next_backoff_ms(f->round.last_backoff_ms, best);
    if (best == ATTEMPT_SLOW && !is_seen_slowly)
        backoff_ms = min_u64(backoff_ms, max_u64(UINT64_C(2) * f->round.last_backoff_ms, LIMIT_ROUND_TOO_OLD_MS));
    const bool is_over = r->is_attempting ? are_attempts_overdue(r, f, &survey)
                                          : r->waited_ns >= find_wait_ms(r, f, &survey, best, backoff_ms) * MS_NS;
    if (!is_over)
        return step;

    /* The long backoff of a slow chain is not passed on, because a stall that follows must not start with it. */
    step.outcome = ROUND_FAILED;
    step.next.number++;
    step.next.last_backoff_ms = is_seen_slowly ? 0 : (uint32_t)backoff_ms;
    /* Suppose that a conductor restarts and leads just before the outage, which begins before a follower has confirmed
     * its blocks. Its first restart during the outage must not wait for a backoff that has grown since. */
    if (f->round.last_backoff_ms == 0)
        step.next.repaired_leaders = 0;
    return step;
}
