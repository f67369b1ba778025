#include "supervisor/conductor/decide/fitness.h"

#include "supervisor/conductor/decide/course.h"
#include "supervisor/conductor/decide/readiness.h"

/* So many blocks may be on their way to op-node. To catch up with more could cost a slot. */
#define LAG_MAX_BLOCKS 2

static bool has_verdict(const struct facts *f)
{
    return f->now_ns < facts_verdict_ends_ns(f);
}

static bool resets(const struct facts *f)
{
    return facts_head(f) != NULL && !hash_is_known(f->node.health.unsafe_head.hash);
}

static uint64_t own_disk_ms(const struct facts *f)
{
    const struct page_server *self = cluster_find_member(&f->cluster, f->cluster.self_id);
    return self != NULL ? self->record.disk_ms : 0;
}

static bool is_ruled_out(const struct situation *s)
{
    enum ready_reason reason = readiness_of_node(s);
    return reason == READY_WITNESS || (reason == READY_NO_RPC && s->facts->rpcd.down_ns != 0) ||
           reason == READY_OTHER_CHAIN || reason == READY_SHARED_NODE || reason == READY_CONDUCTOR_DISABLED ||
           reason == READY_REFUSES;
}

bool fitness_is_out(const struct situation *s)
{
    const struct op_node *n = &s->facts->node;
    return is_ruled_out(s) || n->sequencer == SEQUENCER_DOWN ||
           (has_verdict(s->facts) &&
            (!op_node_answers(n) || op_node_fails(n, HEALTH_EL_GONE) || op_node_fails(n, HEALTH_WEDGED)));
}

enum ability fitness_looks(const struct situation *s)
{
    const struct facts *f = s->facts;
    const struct op_node *n = &f->node;
    enum placement placement = f->place.placement;
    if (fitness_is_out(s))
        return ABILITY_NONE;
    if (!has_verdict(f) || !rpcd_health_serves(&f->rpcd, f->now_ns))
        return ABILITY_MAYBE;
    if (n->health.el_syncing == NODE_YES && !op_node_needs_blocks(n))
        return ABILITY_NONE;
    /* Only a leader's sequencer soon notices that its blocks must go. */
    bool is_doomed = placement == PLACED_DOOMED && !cluster_is_led_here(&f->cluster);
    /* No transfer could wait for it. A leader's disk shows in its blocks. */
    bool disk_hangs = own_disk_ms(f) > LIMIT_TRANSFER_MS && !cluster_is_led_here(&f->cluster);
    if (resets(f) || is_doomed || disk_hangs || course_of(f).reason != READY_OK || op_node_fails(n, HEALTH_EL_LOST) ||
        (op_node_needs_blocks(n) && facts_head(f) != NULL) || (!facts_is_near(f) && placement != PLACED_LEFT))
        return ABILITY_MAYBE;
    return ABILITY_FULL;
}

bool fitness_is_lost(const struct situation *s)
{
    const struct facts *f = s->facts;
    const struct op_node *n = &f->node;
    return is_ruled_out(s) || !rpcd_health_serves(&f->rpcd, f->now_ns) || course_of(f).reason == READY_OTHER_BRANCH ||
           (has_verdict(f) && (op_node_fails(n, HEALTH_EL_GONE) || op_node_fails(n, HEALTH_EL_LOST)));
}

bool fitness_needs_time(const struct situation *s)
{
    const struct facts *f = s->facts;
    return fitness_looks(s) != ABILITY_FULL || f->place.placement != PLACED_ON_CHAIN || facts_is_ahead(f) ||
           facts_is_left_alone(f);
}

uint64_t fitness_due_from_ns(const struct situation *s)
{
    uint64_t start_ms = s->tenure->has_started ? 0 : limit_statuses_ms(s->facts->node.health.client.status_ms);
    return limit_longer(s->facts->progress.block_ns, s->tenure->allowed_ns + start_ms * MS_NS);
}

uint64_t fitness_tried_ns(const struct situation *s)
{
    const struct facts *f = s->facts;
    uint64_t from_ns = fitness_due_from_ns(s), late_ns = facts_late_ns(f);
    if (s->doing.is_start_refused && !resets(f) && !facts_is_left_alone(f)) /* no need to wait and see */
        return f->now_ns;
    uint64_t able_ns = fitness_needs_time(s) ? f->now_ns + LIMIT_TRY_MS * MS_NS : s->tenure->needed_ns;
    /* An operator can sequence past consensus. Then only op-node's own head moves. */
    uint64_t busy_ns = limit_longer(from_ns, facts_is_left_alone(f) ? f->node.moved_ns : s->tenure->fed_ns);
    return limit_longer(from_ns + late_ns, limit_shorter(able_ns + late_ns, busy_ns + LIMIT_TRY_MS * MS_NS));
}

static enum ability find_ability(const struct situation *s)
{
    const struct facts *f = s->facts;
    enum ability looks = fitness_looks(s), shown = tenure_judge(s->tenure, looks, f->progress.steady_ns, f->now_ns);
    if (!cluster_is_led_here(&f->cluster))
        return shown;
    bool is_late = f->now_ns >= fitness_due_from_ns(s) + facts_late_ns(f);
    bool may_run = s->tenure->has_started && f->node.sequencer >= SEQUENCER_MAY_RUN && f->node.health.node_gone == 0;
    if (facts_is_building(f) || (may_run && !is_late))
        return looks == ABILITY_FULL ? ABILITY_FULL : ABILITY_SHAKY;
    if (looks == ABILITY_NONE)
        return ABILITY_NONE;
    if (f->now_ns >= fitness_tried_ns(s))
        return ABILITY_TRIED;
    if (is_late)
        return ABILITY_MAYBE;
    /* Now that it leads, it has a new try. But if its last try has failed, another may still go first. */
    return s->tenure->has_started || shown == ABILITY_DOUBTED ? looks
                                                              : (enum ability)limit_longer(shown, ABILITY_MAYBE);
}

struct fitness fitness_of_node(const struct situation *s)
{
    const struct facts *f = s->facts;
    bool leads = cluster_is_led_here(&f->cluster);
    struct fitness own = {
        .ability = find_ability(s),
        .failures = tenure_count_failures(s->tenure, f->progress.steady_ns, f->now_ns),
        .failing = has_verdict(f) ? f->node.failing : 0,
        .is_behind = leads ? progress_falls_behind(&f->progress, f->now_ns)
                           : op_node_fails(&f->node, HEALTH_UNSAFE_LAG) && f->node.lag_blocks > LAG_MAX_BLOCKS,
        .l1_timestamp = f->node.health.l1_timestamp,
    };
    if (facts_is_at_safe_lag(f))
        own.failing |= HEALTH_BIT(HEALTH_SAFE_LAG);
    /* Without new blocks, rollup-boost only says that the head is old, and on each node at another time. */
    if (leads && s->tenure->has_started && !facts_is_building(f))
        own.failing &= ~HEALTH_BITS_BUILDER;
    return own;
}

struct rank_scale fitness_scale(const struct facts *f)
{
    const struct pace pace = facts_pace(f);
    struct rank_scale scale = rank_scale_of(&f->cluster.view, cluster_is_led_here(&f->cluster), &pace);
    scale.safe_needed = facts_safe_needed(f);
    return scale;
}

static struct rank rank_with(const struct facts *f, const struct fitness *fitness, const struct rank_scale *scale)
{
    const struct msg_self_record record = {.fitness = *fitness,
                                           .unsafe_head = f->node.health.unsafe_head,
                                           .safe_head = f->node.health.safe_head,
                                           .disk_ms = own_disk_ms(f)};
    return rank_of(&record, scale);
}

struct rank fitness_rank(const struct situation *s, const struct rank_scale *scale)
{
    const struct fitness own = fitness_of_node(s);
    struct rank_scale lenient = *scale;
    lenient.safe_needed = 0; /* the next batch may come in time. Else it is late */
    return rank_with(s->facts, &own, &lenient);
}

void fitness_report(const struct situation *s, struct msg_self_record *record)
{
    const struct facts *f = s->facts;
    const struct rank_scale scale = fitness_scale(f);
    /* An election is for the time when the last leader is gone. */
    const struct rank_filter others = {.self_id = f->cluster.self_id, .other_id = f->cluster.leader_id};
    struct rank best;
    record->fitness = fitness_of_node(s);
    /* Its heir must not hand back at once: this node will be doubted, or an operator may want to stop its op-node. */
    if (s->doing.step == WAIT_HANDOVER)
        record->fitness.ability =
            (uint32_t)limit_shorter(record->fitness.ability, s->tenure->gives_way ? ABILITY_DOUBTED : ABILITY_NONE);
    if (facts_is_left_alone(f) || facts_is_drained(f) || f->orders.is_shutting_down || record->reason == READY_RIVAL)
        record->fitness.ability = ABILITY_NONE;
    const struct rank own = rank_with(f, &record->fitness, &scale);
    record->goes_later = own.ability <= ABILITY_MAYBE ||
                         (rank_find_best(&scale, &others, &best) != NULL && rank_outranks(&best, &own) != 0);
    if (!record->goes_later && own.ability == ABILITY_FULL && f->node.lag_blocks <= LAG_MAX_BLOCKS)
        record->priority = f->opts->raft_priority;
}
