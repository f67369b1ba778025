#include "supervisor/conductor/decide/failover_attempt.h"

#include "shared/base/min_max.h"

#define PACE_BLOCKS 10

enum attempt_result attempt_result_of(const struct attempt *t, const struct facts *f)
{
    return t->round == f->round.number ? t->result : ATTEMPT_NONE;
}

static void record_failure(struct attempt *t, const struct facts *f, enum attempt_result result)
{
    /* A leader that returns for the backoff keeps the term of its attempt, because the earliest term decides who leads
     * while nothing is published. */
    if (attempt_result_of(t, f) != result)
        t->term = f->cluster.led_term;
    t->round = f->round.number;
    t->result = result;
    if (result == ATTEMPT_UNPUBLISHED)
        t->has_published_nothing = true;
}

static void apply_repair(struct attempt *t)
{
    t->has_pending_repair = false;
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

static void update_as_follower(struct attempt *t, const struct facts *f, const struct assessment *a)
{
    /* A node that failed while it was resetting or catching up is repaired once it has finished. */
    if (attempt_is_stall(attempt_result_of(t, f)) && limit_by_lag(t, a->health.eligibility, f) > t->health)
        t->has_pending_repair = true;
    if (t->has_pending_repair)
        apply_repair(t);
}

void attempt_update(struct attempt *t, const struct facts *f, const struct assessment *a)
{
    const bool leads = cluster_is_led_here(&f->cluster);

    /* A conductor that has restarted does not know when it last led, so it goes behind the other voters. */
    if (!t->has_seen_leader && *f->cluster.last.leader_id != '\0') {
        t->has_seen_leader = true;
        t->term = f->cluster.last.term;
    }
    /* A leader's own repair counts only once it has given up leadership. It may come just before the deadline, and the
     * rest of the current attempt would then be too short to show whether it has helped. */
    if (leads)
        update_as_leader(t, f, a);
    else
        update_as_follower(t, f, a);

    if (leads && a->gossip == GOSSIP_RECEIVED) {
        t->suspicion.until_ns = 0;
        /* The first missed blocks leave the earlier ones counting as received. */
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

void attempt_note_abandoned(struct attempt *t, const struct facts *f, enum attempt_result result)
{
    if (attempt_result_of(t, f) < result)
        record_failure(t, f, result);
    else if (attempt_result_of(t, f) == ATTEMPT_NONE)
        t->term = f->cluster.led_term;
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

void attempt_note_operator_repair(struct attempt *t)
{
    apply_repair(t);
}

void attempt_note_head_replaced(struct attempt *t)
{
    if (t->result == ATTEMPT_STALLED)
        t->result = ATTEMPT_NONE;
}

void attempt_note_helped(struct attempt *t)
{
    *t = (struct attempt){
        .has_seen_leader = true, .suspicion = t->suspicion, .has_published_nothing = t->has_published_nothing};
}
