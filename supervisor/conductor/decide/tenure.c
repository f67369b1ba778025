#include "supervisor/conductor/decide/tenure.h"

#include "shared/base/min_max.h"

#include <string.h>

void tenure_begin(struct tenure *t, uint64_t now_ns)
{
    t->term = (struct term){.from_ns = now_ns, .building_ns = now_ns};
}

void tenure_end(struct tenure *t, uint64_t now_ns)
{
    const uint64_t failure = t->term.conditions & (COND(TIMED_OUT) | COND(REJECTED));
    if ((t->term.transfer_criteria | failure) == 0)
        return;
    t->failures += t->failures < UINT8_MAX;
    t->failed_ns = now_ns;
    if (failure == 0) {
        for (unsigned c = 0; c < CRITERION_COUNT; c++)
            t->criteria[c].transfers += t->term.transfer_criteria >> c & t->term.has_started;
        return;
    }
    /* The maximum backoff is lower if this node failed because its sequencer starts or blocks were rejected, since
     * another attempt is then harmless. After a missed deadline, another attempt can do harm: op-node may be at a
     * --sequencer.max-safe-lag that the conductor was not told about, and each start then builds one more block beyond
     * that limit. */
    const uint64_t max_ms = (failure & COND(REJECTED)) != 0 ? LIMIT_BACKOFF_MAX_MS / 4 : LIMIT_BACKOFF_MAX_MS;
    t->failed_as = t->term.health;
    t->retry_ns = now_ns + limit_backoff_ms(t->failures, LIMIT_BACKOFF_FIRST_MS, max_ms) * MS_NS;
    /* If this leader's timeout has doubled the progress deadline, the backoff is cancelled, because the growing
     * deadline already spaces out the attempts at one block. That spacing is lost with each commit, which resets the
     * deadline. The backoff therefore stays if this node has failed repeatedly, and was the first leader to try the
     * current block. */
    if (t->term.if_replaced.timeouts > t->term.inherited_timeouts &&
        (t->term.inherited_timeouts > 0 || t->failures == 1))
        t->retry_ns = now_ns;
}

static void restart_deadlines(struct term *t, uint64_t from_ns)
{
    t->from_ns = t->building_ns = max_u64(t->from_ns, from_ns);
}

static void clear_penalties(struct tenure *t)
{
    t->failed_as = ELIGIBILITY_UNREPORTED;
    t->suspected_term = 0;
    memset(t->criteria, 0, sizeof t->criteria);
}

void tenure_note(struct tenure *t, enum tenure_event event, uint64_t now_ns)
{
    switch (event) {
    /* TENURE_STARTED restarts the deadlines only once per term. Otherwise a sequencer that keeps being restarted would
     * never be late. */
    case TENURE_STARTED:
        t->term.from_ns = max_u64(t->term.from_ns, now_ns);
        t->term.has_started = true;
        break;
    case TENURE_SUSPENDED:
        restart_deadlines(&t->term, now_ns);
        break;
    case TENURE_CHOSEN:
        tenure_begin(t, now_ns);
        t->failures = 0;
        clear_penalties(t);
        break;
    /* A rewind or adoption of the consensus head usually follows a rejected commit, after which op-node waits for
     * LIMIT_RESPONSE_MS before it tries again. The leader's deadlines therefore restart with that delay. */
    case TENURE_HEAD_REPLACED:
        restart_deadlines(&t->term, now_ns + LIMIT_RESPONSE_MS * MS_NS);
        t->failed_as = ELIGIBILITY_UNREPORTED;
        t->failures = 0;
        break;
    case TENURE_REPAIRED:
        clear_penalties(t);
        break;
    case TENURE_RETRY:
        t->failed_as = ELIGIBILITY_UNREPORTED;
        break;
    case TENURE_PROGRESSED:
        t->term.grace_ns = now_ns + LIMIT_RECOVERY_MS * MS_NS;
        break;
    }
}

static void update_term(struct tenure *all, const struct facts *f, const struct assessment *a, unsigned outranked)
{
    struct term *t = &all->term;
    if (a->activity != ACTIVITY_BUILDING || a->deadline_from_ns > t->from_ns || assessment_has(a, COND(REJECTED)))
        t->building_ns = max_u64(a->deadline_from_ns, f->now_ns);
    t->from_ns = a->deadline_from_ns;
    t->conditions = a->conditions;
    /* If this leader fails, it is held down only while its health is no better than the value stored here.
     * COND_RPCD_UNSTABLE is left out, because it expires by itself, and its expiry must not look like a repair. */
    t->health = conditions_evaluate(a->conditions & ~COND(RPCD_UNSTABLE), SCOPE_HEALTH, ELIGIBILITY_NONE).eligibility;
    t->if_replaced = f->deadline;
    t->inherited_timeouts = f->deadline.timeouts;
    if (a->activity == ACTIVITY_RECOVERING)
        t->recovering_ns = f->now_ns;
    /* If this leader times out, its successor gets twice the progress deadline. That does not apply after a failed
     * commit, because more time does not help a failing commit. */
    else if (f->progress.failed_ns <= a->deadline_from_ns)
        t->if_replaced.timeouts += (a->conditions & (COND(TIMED_OUT) | COND(REJECTED))) == COND(TIMED_OUT);
    /* While all op-nodes are at the maximum safe lag or derive lost blocks from L1, no other leader would be faster.
     * That counts as progress, which postpones this leader's timeout. */
    if (a->activity == ACTIVITY_AT_SAFE_LAG ||
        (f->cluster.view.recovery.state == RECOVERY_CATCHING_UP && !facts_can_catch_up(f)))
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

/* Ends this node's penalties once the current leader, whichever node that is, has been free of the fault in question
 * for LIMIT_LASTING_FAULT_MS. For each ranking criterion, this resets the count of this node's transfers that did not
 * cure the fault. For CRITERION_PUBLISHING, it also ends the suspicion that this node's blocks do not reach the
 * followers over P2P. */
static void watch_leader(struct tenure *t, const struct facts *f, const struct rank_baseline *baseline)
{
    const struct page_server *leader = cluster_find_member(&f->cluster, f->cluster.last.leader_id);
    if (leader == NULL)
        return;
    const struct rank rank = rank_of(&leader->report, baseline);
    for (unsigned c = 0; c < CRITERION_COUNT; c++) {
        if (rank.faults[c] != 0 || t->leader_term != f->cluster.last.term)
            t->criteria[c].faulty_ns = f->now_ns;
        if (f->now_ns >= t->criteria[c].faulty_ns + LIMIT_LASTING_FAULT_MS * MS_NS)
            t->criteria[c].transfers = 0;
    }
    t->leader_term = f->cluster.last.term;
    if (f->now_ns >= t->criteria[CRITERION_PUBLISHING].faulty_ns + LIMIT_LASTING_FAULT_MS * MS_NS)
        t->suspected_term = 0;
}

void tenure_update(struct tenure *t, const struct facts *f, const struct assessment *a, unsigned outranked)
{
    const struct progress *p = &f->progress;
    watch_leader(t, f, &a->baseline);
    if (p->steady_ns > t->failed_ns)
        t->failed_as = ELIGIBILITY_UNREPORTED;
    if (p->steady_ns > t->failed_ns + LIMIT_HISTORY_MS * MS_NS)
        t->failures = 0;
    if (!cluster_is_led_here(&f->cluster))
        return;
    update_term(t, f, a, outranked);
    if (p->on_time_blocks == LIMIT_BLOCKS_IN_A_ROW)
        t->step_down_ns = t->failures = 0;
    if (a->gossip == GOSSIP_RECEIVED) {
        t->suspected_term = t->criteria[CRITERION_PUBLISHING].transfers = 0;
    } else if (a->gossip == GOSSIP_MISSING && t->suspected_term == 0) {
        t->suspected_term = f->cluster.last.term;
        t->criteria[CRITERION_PUBLISHING].faulty_ns = f->now_ns;
    }
}

void tenure_note_failed_transfer(struct tenure *t, unsigned position, uint64_t now_ns)
{
    const uint32_t bit = UINT32_C(1) << position;
    t->term.transfer_criteria = 0;
    t->term.failed_transfers += t->term.failed_transfers < UINT8_MAX;
    const unsigned count = t->term.failed_transfers;
    t->term.urgent_retry_ns = now_ns + limit_backoff_ms(count, LIMIT_RETRY_MS, LIMIT_TRANSFER_MS) * MS_NS;
    /* Each failed transfer interrupts the sequencer, so a leader that still builds blocks retries less often. */
    t->term.planned_retry_ns = now_ns + limit_backoff_ms(count, LIMIT_BACKOFF_FIRST_MS, LIMIT_HISTORY_MS) * MS_NS;
    /* failed_targets marks the voters to which a transfer has failed, so that the others are tried first. If a marked
     * voter fails again, all of them have been tried. The marks are then cleared, except for this target's. */
    t->term.failed_targets = (t->term.failed_targets & bit) != 0 ? bit : t->term.failed_targets | bit;
}

_Static_assert(CLUSTER_SERVERS_MAX < 32, "each position, and one for an unknown target, has a bit");

/* Notes that this node has given up leadership without handing it to a node that can sequence, and starts a backoff
 * before it may do that again. Giving up helps if this node's network links are at fault. But if this node is soon
 * elected again, the other voters could do no better, so repeating it would not help. */
void tenure_note_step_down(struct tenure *t, uint64_t now_ns)
{
    t->step_down_ns = now_ns + limit_backoff_ms(t->failures, LIMIT_BACKOFF_FIRST_MS, LIMIT_BACKOFF_MAX_MS) * MS_NS;
    t->leaving_until_ns = now_ns + LIMIT_TRANSFER_MS * MS_NS;
}

uint64_t tenure_penalty(const struct tenure *t, enum eligibility health, uint64_t now_ns)
{
    /* A node that is healthier than when it failed has no penalty, because the cause of that failure is presumably
     * gone. */
    return health <= t->failed_as ? COND(HELD_DOWN) | COND_IF(BACKOFF, now_ns < t->retry_ns) : 0;
}
