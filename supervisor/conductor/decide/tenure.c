#include "supervisor/conductor/decide/tenure.h"

#include "shared/base/min_max.h"

void tenure_begin(struct tenure *t, uint64_t now_ns)
{
    t->term = (struct term){.began_ns = now_ns, .from_ns = now_ns, .building_ns = now_ns};
}

void tenure_begin_elected(struct tenure *t, uint64_t now_ns)
{
    const struct term last = t->term;

    tenure_begin(t, now_ns);
    if (t->led_last) {
        t->term.failed_targets = last.failed_targets;
        t->term.failed_transfers = last.failed_transfers;
        /* A transfer can time out just before this node wins the election that its target has lost. Without the
         * backoff, it would choose the same target again before it knows which other voters it reaches. */
        t->term.urgent_retry_ns = last.urgent_retry_ns;
        t->term.planned_retry_ns = last.planned_retry_ns;
    }
    if (t->awaited_target != 0)
        tenure_note_failed_transfer(t, t->awaited_target - 1, now_ns);
    t->awaited_target = 0;
    t->led_last = true;
}

void tenure_end(struct tenure *t, uint64_t now_ns)
{
    if (t->term.transfer_criteria == 0 && !t->term.has_failed)
        return;
    if (t->failures < UINT8_MAX)
        t->failures++;
    t->failed_ns = now_ns;
    if (t->term.was_building && t->term.transfer_criteria != 0 &&
        (t->term.transfer_criteria & CRITERION_BIT(CRITERION_ATTEMPT)) == 0) {
        if (now_ns >= t->degraded_until_ns)
            t->degraded_criteria = 0;
        t->degraded_criteria |= t->term.transfer_criteria;
        t->degraded_until_ns = now_ns + LIMIT_ROUND_MAX_MS * MS_NS;
    }
}

uint64_t tenure_building_since_ns(const struct tenure *t, uint64_t start_ms)
{
    const uint64_t latest_ns = t->term.began_ns + start_ms * MS_NS;
    return max_u64(t->term.building_ns, t->term.has_started ? min_u64(t->term.started_ns, latest_ns) : latest_ns);
}

static void restart_deadlines(struct term *t, uint64_t from_ns)
{
    t->from_ns = t->building_ns = max_u64(t->from_ns, from_ns);
}

void tenure_note(struct tenure *t, enum tenure_event event, uint64_t now_ns)
{
    switch (event) {
    /* TENURE_STARTED restarts the deadlines only once per term. Otherwise a sequencer that keeps being restarted would
     * never be late. */
    case TENURE_STARTED:
        t->term.from_ns = max_u64(t->term.from_ns, now_ns);
        t->term.started_ns = now_ns;
        t->term.has_started = true;
        break;
    case TENURE_SUSPENDED:
        restart_deadlines(&t->term, now_ns);
        break;
    case TENURE_CHOSEN:
        tenure_begin(t, now_ns);
        t->failures = 0;
        t->degraded_until_ns = 0;
        break;
    /* A rewind or adoption of the consensus head usually follows a rejected commit, after which op-node waits for
     * LIMIT_RESPONSE_MS before it tries again. The leader's deadlines therefore restart with that delay. */
    case TENURE_HEAD_REPLACED:
        restart_deadlines(&t->term, now_ns + LIMIT_RESPONSE_MS * MS_NS);
        t->term.replayed_number = 0;
        t->failures = 0;
        break;
    case TENURE_HELPED:
        t->step_downs = 0;
        break;
    case TENURE_PROGRESSED:
        t->term.grace_ns = now_ns + LIMIT_RECOVERY_MS * MS_NS;
        break;
    }
}

void tenure_note_replay(struct tenure *t, uint64_t number, uint64_t now_ns)
{
    /* An op-node on a wrong L1 fork rewinds after each start, and gets the same blocks again. That is no progress. */
    if (number <= t->term.replayed_number)
        return;
    t->term.replayed_number = number;
    tenure_note(t, TENURE_PROGRESSED, now_ns);
}

/* Returns whether this leader's op-node is resetting, and no other voter's op-node has a head to build on either. */
static bool are_all_resetting(const struct facts *f, const struct assessment *a)
{
    if (!assessment_has(a, COND(RESETTING)) || assessment_has(a, COND(NO_HEAD)))
        return false;
    for (const struct page_server *s = NULL; (s = cluster_next_other(&f->cluster, s)) != NULL;)
        if (s->suffrage == SUFFRAGE_VOTER && s->report.rank_inputs.eligibility != ELIGIBILITY_NONE &&
            hash_is_known(s->report.unsafe_head.hash))
            return false;
    return true;
}

static bool are_all_recovering(const struct facts *f, const struct assessment *a)
{
    const bool derives_lost_blocks = f->cluster.view.recovery.state == RECOVERY_CATCHING_UP && !facts_can_catch_up(f);
    return (derives_lost_blocks || are_all_resetting(f, a)) && !rank_has_untried_voter_out_of_reach(&f->cluster);
}

static void update_term(struct tenure *all, const struct facts *f, const struct assessment *a, unsigned outranked)
{
    struct term *t = &all->term;
    if (t->failed_commit_ns <= a->deadline_from_ns)
        t->failed_commit_ns = f->progress.failed_ns;
    const bool has_failed_commit = t->failed_commit_ns > a->deadline_from_ns;
    if (a->activity != ACTIVITY_BUILDING || a->deadline_from_ns > t->from_ns || assessment_has(a, COND(REJECTED)) ||
        has_failed_commit)
        t->building_ns = max_u64(a->deadline_from_ns, f->now_ns);
    t->from_ns = a->deadline_from_ns;
    t->has_failed = a->result != ATTEMPT_NONE;
    if (!t->has_failed)
        t->round = f->round.number;
    /* A transfer stops the sequencer. A leader that only its commits make eligible, because its execution client is
     * syncing, would then seem to have failed instead of being degraded, and would transfer again in every term. */
    if (t->transfer_criteria == 0)
        t->was_building = a->rank.eligibility > ELIGIBILITY_MAYBE && t->has_started;
    if (a->activity == ACTIVITY_RECOVERING)
        t->recovering_ns = f->now_ns;
    /* If this leader times out, its successor gets twice the progress deadline. That does not apply if it was
     * recovering or a commit failed, because more time would not have helped. */
    t->if_replaced = f->deadline;
    if (a->result == ATTEMPT_STALLED && a->activity != ACTIVITY_RECOVERING && !has_failed_commit)
        t->if_replaced.timeouts++;
    /* While all op-nodes are at the maximum safe lag, reset, or derive lost blocks from L1, no other leader would be
     * faster. That counts as progress, which postpones this leader's timeout. */
    if (a->activity == ACTIVITY_AT_SAFE_LAG || are_all_recovering(f, a))
        tenure_note(all, TENURE_PROGRESSED, f->now_ns);
    /* While the conductor is paused or stopped, an operator may run the sequencer without commits. A rise of op-node's
     * own head then counts as progress. */
    else if (assessment_has(a, COND(MANUAL)))
        tenure_note(all, TENURE_PROGRESSED, f->node.moved_ns);
    for (unsigned c = 0; c < CRITERION_COUNT; c++)
        if ((t->outranked & CRITERION_BIT(c)) == 0)
            t->outranked_ns[c] = f->now_ns;
    t->outranked = outranked;
}

/* Returns whether the leader, which is another node, is at least as healthy as this one. */
static bool has_sound_successor(const struct known_cluster *k, const struct rank_baseline *baseline)
{
    const struct rank own = rank_of(&cluster_member_or_blank(k, k->self_id)->report, baseline);
    const struct rank leader = rank_of(&cluster_member_or_blank(k, k->last.leader_id)->report, baseline);
    return rank_outranks(&own, &leader) == 0;
}

/* A successor that stays sound for LIMIT_LASTING_FAULT_MS shows that this node's transfer has helped. */
static void watch_successor(struct tenure *t, const struct facts *f, const struct rank_baseline *baseline)
{
    if (t->degraded_until_ns <= f->now_ns || t->leader_term != f->cluster.last.term ||
        f->cluster.leadership != LEADERSHIP_ELSEWHERE || !has_sound_successor(&f->cluster, baseline))
        t->leader_term_ns = f->now_ns;
    t->leader_term = f->cluster.last.term;
    if (f->now_ns >= t->leader_term_ns + LIMIT_LASTING_FAULT_MS * MS_NS)
        t->degraded_until_ns = 0;
}

void tenure_update(struct tenure *t, const struct facts *f, const struct assessment *a, unsigned outranked)
{
    const struct progress *p = &f->progress;
    watch_successor(t, f, &a->baseline);
    if (f->cluster.leadership == LEADERSHIP_ELSEWHERE) {
        t->awaited_target = 0;
        t->led_last = false;
    }
    if (p->steady_ns > t->failed_ns + LIMIT_HISTORY_MS * MS_NS)
        t->failures = 0;
    if (!cluster_is_led_here(&f->cluster))
        return;
    update_term(t, f, a, outranked);
    if (p->on_time_blocks == LIMIT_BLOCKS_IN_A_ROW)
        t->failures = 0;
}

void tenure_note_failed_transfer(struct tenure *t, unsigned position, uint64_t now_ns)
{
    const uint32_t bit = UINT32_C(1) << position;
    t->term.transfer_criteria = 0;
    if (t->term.failed_transfers < UINT8_MAX)
        t->term.failed_transfers++;
    const unsigned count = t->term.failed_transfers;
    t->term.urgent_retry_ns = now_ns + limit_backoff_ms(count, LIMIT_RETRY_MS, LIMIT_TRANSFER_MS) * MS_NS;
    /* Each failed transfer interrupts the sequencer, so a leader that still builds blocks retries less often. */
    t->term.planned_retry_ns = now_ns + limit_backoff_ms(count, LIMIT_BACKOFF_FIRST_MS, LIMIT_BACKOFF_MAX_MS) * MS_NS;
    /* failed_targets marks the voters to which a transfer has failed, so that the others are tried first. If a marked
     * voter fails again, all of them have been tried. The marks are then cleared, except for this target's. */
    t->term.failed_targets = (t->term.failed_targets & bit) != 0 ? bit : t->term.failed_targets | bit;
}

_Static_assert(CLUSTER_SERVERS_MAX < 32, "each position, and one for an unknown target, has a bit");

void tenure_note_step_down(struct tenure *t, uint64_t now_ns)
{
    if (t->step_downs < UINT8_MAX)
        t->step_downs++;
    t->stepped_down_ns = now_ns;
    t->leaving_until_ns = now_ns + LIMIT_TRANSFER_MS * MS_NS;
}
