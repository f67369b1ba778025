#include "supervisor/conductor/decide/attempt.h"

#include "shared/base/min_max.h"
#include "supervisor/conductor/decide/round.h"

#define PACE_BLOCKS 10

enum attempt_result attempt_result_of(const struct attempt *t, const struct facts *f)
{
    return t->round == f->round.number ? t->result : ATTEMPT_NONE;
}

enum visible_repair attempt_repair_of(const struct attempt *t, uint64_t now_ns)
{
    if (!t->is_repaired)
        return VISIBLE_REPAIR_NONE;
    if (t->repair_backoff_ms != 0)
        return VISIBLE_REPAIR_REPEATED;
    /* Suppose that many op-nodes restart in vain, just before the outage or again and again. A voter that an operator
     * repairs later must not wait until each of them has had its attempt, nor an untried one for a second attempt. */
    const uint64_t ready_ns = t->first_ready_ns != 0 ? min_u64(t->first_ready_ns, t->ready_ns) : t->ready_ns;
    const uint64_t priority_end_ns = ready_ns + LIMIT_REPAIR_PRIORITY_MS * MS_NS;
    if (now_ns < priority_end_ns)
        return VISIBLE_REPAIR_FIRST;
    const bool is_later_repair = t->ready_ns >= priority_end_ns;
    return is_later_repair && attempt_is_extra(t) ? VISIBLE_REPAIR_REPEATED : VISIBLE_REPAIR_EARLIER;
}

static void record_failure(struct attempt *t, const struct facts *f, enum attempt_result result)
{
    /* A repair before the node's first failed attempt may predate the outage, so it does not delay the next one. */
    const bool was_repaired_in_vain = attempt_is_extra(t) && !t->is_repair_old;

    /* A leader that returns for the backoff keeps the term of its attempt, because the earliest term decides who leads
     * while nothing is published. */
    if (attempt_result_of(t, f) != result)
        t->term = f->cluster.led_term;
    if (attempt_result_of(t, f) == ATTEMPT_NONE)
        t->failed_ns = f->now_ns;
    t->round = f->round.number;
    t->result = result;
    if (result == ATTEMPT_UNPUBLISHED)
        t->has_published_nothing = true;
    t->is_repaired = false;
    t->unproven_term = 0;
    if (was_repaired_in_vain) {
        /* This backoff starts as in a stall, whatever the result. Otherwise a slow voter whose first restart did not
         * help would wait for five minutes after the one that did. */
        t->repair_backoff_ms = round_next_backoff_ms(t->repair_backoff_ms, ATTEMPT_STALLED);
        t->repair_after_ns = f->now_ns + t->repair_backoff_ms * MS_NS;
    }
}

static void apply_repair(struct attempt *t)
{
    t->ready_ns = t->unproven_term = 0;
    t->has_pending_repair = t->is_repair_old = false;
    t->is_repaired = true;
    t->result = ATTEMPT_NONE;
    t->suspicion.until_ns = 0;
}

/* An op-node that lacks blocks stays fully eligible as long as a replay could bring them. But if it imports nothing,
 * its attempt says nothing about what it can do once it has caught up. A single missing block keeps the sequencer from
 * starting, although op-node still counts as current then. */
static enum eligibility limit_by_lag(const struct attempt *t, enum eligibility health, const struct facts *f)
{
    const uint64_t needed = min_u64(t->start_number, f->cluster.last.head.number);
    const bool has_caught_up = facts_is_current(f) && f->node.health.unsafe_head.number >= needed;
    return has_caught_up ? health : (enum eligibility)min_u64(health, ELIGIBILITY_MAYBE);
}

static void update_as_leader(struct attempt *t, const struct facts *f, const struct assessment *a)
{
    /* COND_RPCD_UNSTABLE is left out, because it expires by itself, and its expiry must not look like a repair. */
    t->health = conditions_evaluate(a->conditions & ~COND(RPCD_UNSTABLE), SCOPE_HEALTH, ELIGIBILITY_NONE).eligibility;
    if (f->progress.own_commit_ns < f->cluster.since_ns) {
        t->start_number = f->cluster.last.head.number;
        t->health = limit_by_lag(t, t->health, f);
    }
    /* A slow leader that returns for the backoff keeps its pace at first. Its first blocks wait for imports and cold
     * caches, and would make it yield again at once. */
    const bool has_returned = attempt_result_of(t, f) == ATTEMPT_SLOW && t->term != f->cluster.led_term;
    const bool has_few_blocks = f->progress.head.number < f->progress.pace_number + PACE_BLOCKS;
    if (a->result != ATTEMPT_NONE)
        record_failure(t, f, a->result);
    if (a->result == ATTEMPT_SLOW && !(has_returned && has_few_blocks))
        t->pace_ms = progress_pace_ms(&f->progress);
}

/* The other members know of an attempt that this conductor made before it restarted. The restart counts as a repair,
 * but only after a backoff as long as that of the round. If no attempt has failed, the cluster may well be healthy, and
 * a hold-down would hinder a rolling restart. */
static void recall_after_restart(struct attempt *t, const struct facts *f)
{
    if (!round_has_failed_attempts(f)) {
        t->has_led_after_repair = t->has_pending_repair = true;
        t->unproven_term = f->cluster.last.term;
        return;
    }

    const uint64_t backoff_ms = round_next_backoff_ms(f->round.last_backoff_ms, ATTEMPT_STALLED);
    *t = (struct attempt){.round = f->round.number,
                          .result = ATTEMPT_EXITED,
                          .term = f->cluster.last.term,
                          .health = ELIGIBILITY_FULL,
                          .has_published_nothing = t->has_published_nothing,
                          .has_led_after_repair = true,
                          .has_pending_repair = true,
                          .repair_backoff_ms = backoff_ms,
                          .repair_after_ns = f->now_ns + backoff_ms * MS_NS};
}

static void update_as_follower(struct attempt *t, const struct facts *f, const struct assessment *a, bool is_outage)
{
    /* A node that failed while it was resetting or catching up is repaired once it has finished. */
    if (attempt_is_stall(attempt_result_of(t, f)) && limit_by_lag(t, a->health.eligibility, f) > t->health)
        t->has_pending_repair = true;
    if (!t->has_pending_repair || f->now_ns < t->repair_after_ns)
        return;
    /* Suppose that A and B have failed signers, and that whichever leads is restarted before its followers can tell. No
     * attempt ever has a result. If each restart went before the other voters, a healthy C would never lead. */
    if (t->unproven_term != 0) {
        t->term = t->unproven_term;
        t->repair_backoff_ms = max_u64(t->repair_backoff_ms, LIMIT_BACKOFF_FIRST_MS);
    }
    apply_repair(t);
    if (is_outage && t->first_ready_ns == 0)
        t->first_ready_ns = UINT64_MAX;
}

void attempt_update(struct attempt *t, const struct facts *f, const struct assessment *a, bool is_outage)
{
    const bool leads = cluster_is_led_here(&f->cluster);

    if (f->round.repaired_leaders != 0 && !t->has_led_after_repair &&
        (f->round.repaired_leaders & cluster_own_bit(&f->cluster)) != 0)
        recall_after_restart(t, f);
    /* A leader's own repair counts only once it has given up leadership. It may come just before the deadline, and the
     * rest of the current attempt would then be too short to show whether it has helped. */
    if (leads)
        update_as_leader(t, f, a);
    else
        update_as_follower(t, f, a, is_outage);
    if (t->ready_ns == 0 || a->health.eligibility != ELIGIBILITY_FULL)
        t->ready_ns = f->now_ns;
    if (t->first_ready_ns == UINT64_MAX && a->health.eligibility == ELIGIBILITY_FULL)
        t->first_ready_ns = f->now_ns;

    if (leads && a->gossip == GOSSIP_RECEIVED) {
        t->suspicion.until_ns = 0;
        /* A leader may yield to a repaired voter after a few missed blocks, while its earlier ones still count as
         * received. */
        if (!f->gossip.is_last_block_missed && a->result != ATTEMPT_UNPUBLISHED)
            t->has_published_nothing = false;
    } else if (attempt_result_of(t, f) == ATTEMPT_UNPUBLISHED) {
        t->suspicion.term = t->term;
        t->suspicion.until_ns = f->now_ns + LIMIT_LASTING_FAULT_MS * MS_NS;
    }
}

void attempt_watch_elections(struct attempt *t, const struct facts *f, bool is_outage)
{
    const struct known_cluster *k = &f->cluster;
    const uint64_t term = k->view.state == RAFT_ROLE_LEADER ? k->view.term : 0;
    if (t->elected_term != 0 && t->elected_term != term && t->elected_term != k->led_term && is_outage) {
        attempt_note_abandoned(t, f, ATTEMPT_STALLED);
        t->term = t->elected_term;
        t->health = ELIGIBILITY_FULL; /* Its health was not at fault, so better health is no repair. */
    }
    t->elected_term = term;
}

bool attempt_note_leading(struct attempt *t, uint64_t term, bool has_started, bool is_round_under_way)
{
    const bool is_unproven = t->is_repaired && has_started && !t->is_repair_old;
    const bool has_turn = is_unproven || (t->is_repaired && is_round_under_way);

    if (is_unproven)
        t->unproven_term = term;
    if (has_turn)
        t->has_led_after_repair = true;
    return has_turn;
}

void attempt_note_abandoned(struct attempt *t, const struct facts *f, enum attempt_result result)
{
    if (attempt_result_of(t, f) < result)
        record_failure(t, f, result);
}

void attempt_note_repair(struct attempt *t)
{
    t->has_pending_repair = true;
}

void attempt_note_new_op_node(struct attempt *t)
{
    t->has_published_nothing = false;
    attempt_note_repair(t);
}

void attempt_note_own_restart(struct attempt *t)
{
    t->repair_backoff_ms = max_u64(t->repair_backoff_ms, LIMIT_BACKOFF_FIRST_MS);
}

void attempt_note_operator_repair(struct attempt *t)
{
    t->repair_backoff_ms = t->repair_after_ns = t->first_ready_ns = 0;
    apply_repair(t);
}

void attempt_note_head_replaced(struct attempt *t)
{
    if (t->result == ATTEMPT_STALLED)
        t->result = ATTEMPT_NONE;
}

void attempt_note_timely_block(struct attempt *t)
{
    t->repair_backoff_ms = t->repair_after_ns = t->first_ready_ns = t->unproven_term = 0;
    t->is_repair_old = true;
}

void attempt_note_helped(struct attempt *t, bool keeps_repair)
{
    const struct attempt before = *t;
    *t = (struct attempt){.suspicion = before.suspicion, .has_published_nothing = before.has_published_nothing};
    if (!keeps_repair)
        return;
    t->is_repaired = before.is_repaired;
    t->has_pending_repair = before.has_pending_repair;
    t->ready_ns = before.ready_ns;
}
