/* Turns the situation into the input of the next decision (decide.h). */
#include "supervisor/conductor/decide/decide.h"

#include "supervisor/conductor/decide/fitness.h"
#include "supervisor/conductor/decide/readiness.h"

#include <string.h>

/* ---- the sequencer ---- */

static enum decide_order find_order(const struct facts *f)
{
    if (f->orders.is_shutting_down)
        return ORDER_SHUT_DOWN;
    if (facts_is_halted_by_order(f) && cluster_is_led_here(&f->cluster))
        return ORDER_HALT;
    if (facts_is_left_alone(f) && !fence_is_left_over(f))
        return ORDER_PAUSE;
    return facts_is_drained(f) ? ORDER_DRAIN : ORDER_SEQUENCE;
}

static enum standing find_standing(const struct facts *f)
{
    /* A sequencer that gossips refused blocks must not be left alone for long, whoever has started it. */
    bool is_harmful = op_node_has(&f->node, HABIT_GOSSIPS_REFUSED) && f->cluster.has_had_head && !f->orders.overridden;
    if (fence_is_left_over(f))
        return STANDING_FOLLOWER;
    return f->cluster.standing == STANDING_OUTSIDER && is_harmful ? STANDING_CUT_OFF : f->cluster.standing;
}

static enum course_way find_way(const struct situation *s)
{
    const struct facts *f = s->facts;
    const struct msg_health *h = &f->node.health;
    enum course_way way = course_of(f).way;
    if (s->doing.gives_back && h->status_ns < s->doing.unexplained_ns)
        return WAY_WAIT;
    /* The sequencer runs on another head only when consensus has said where that is. */
    return way == WAY_OWN_HEAD && !block_id_equal(&f->cluster.view.placed_head, &h->unsafe_head) ? WAY_WAIT : way;
}

/* A client that keeps a refused block builds the next one on it, or nothing else. */
static bool must_stop(const struct situation *s)
{
    const struct facts *f = s->facts;
    const struct op_node *n = &f->node;
    bool may_have_kept =
        !op_node_has(n, HABIT_COMMITS_FIRST) && facts_is_ahead(f) && f->place.placement == PLACED_ON_CHAIN;
    /* After one lost commit, the next is refused. So it gets this far only if its commits keep failing. */
    bool has_gone_on = op_node_has(n, HABIT_GOSSIPS_REFUSED) && facts_is_ahead(f) &&
                       n->health.unsafe_head.number - facts_head(f)->number > 2;
    return course_of(f).must_stop || has_gone_on ||
           (s->doing.gives_back && (op_node_has(n, HABIT_GOSSIPS_REFUSED | HABIT_REPEATS_REFUSED) || may_have_kept));
}

/* Until when no permit is given, because the execution client has lost its head. */
static uint64_t client_head_ns(const struct facts *f)
{
    return f->node.client_lost_ns != 0 ? f->node.client_lost_ns + LIMIT_NO_BLOCK_MS * MS_NS : 0;
}

static enum decide_permit find_permit(const struct situation *s)
{
    const struct facts *f = s->facts;
    const struct msg_health *h = &f->node.health;
    if (s->doing.has_permit)
        return PERMIT_GIVEN;
    if (fence_doubts_sequencer(f) || s->doing.gives_back || f->now_ns < client_head_ns(f) || !f->node.is_checked ||
        f->node.sequencer != SEQUENCER_RUNS || h->sequencer_active != NODE_YES ||
        h->checked_mono_ns < f->cluster.since_ns || facts_ownership(f).reason == READY_OTHER_CHAIN ||
        (h->conductor_enabled == NODE_NO && !facts_is_left_alone(f)))
        return NO_PERMIT;
    return facts_head(f) == NULL || block_id_equal(&h->unsafe_head, facts_head(f)) ? PERMIT_EARNED : NO_PERMIT;
}

/* Then the next command only brings blocks, and starts nothing. */
static bool is_far_behind(const struct situation *s)
{
    const struct facts *f = s->facts;
    /* op-node's head is reported late. */
    uint64_t next = limit_longer(op_node_reach(&f->node) + 1, s->doing.next_number);
    return facts_head(f) != NULL && facts_head(f)->number >= next + EXPORT_BLOCKS_MAX && facts_can_catch_up(f);
}

static struct wait wait_for_fence(const struct situation *s)
{
    return fence_hold_start(s->fence, s->facts, !s->doing.has_tried_start && !is_far_behind(s));
}

static uint64_t first_check_ns(const struct facts *f)
{
    bool is_unknown = f->now_ns >= facts_verdict_ends_ns(f) && f->node.sequencer != SEQUENCER_RUNS;
    return is_unknown ? f->cluster.since_ns + LIMIT_FIRST_CHECK_MS * MS_NS : 0;
}

/* Whether op-node is above the head, and not on blocks that were given up. */
static bool may_be_adopted(const struct facts *f)
{
    return facts_is_ahead(f) && f->place.placement == PLACED_ON_CHAIN && op_node_answers(&f->node);
}

/* The first of them that is not over. */
static struct wait first_wait(const struct wait *waits, size_t count, uint64_t now_ns)
{
    for (size_t i = 0; i < count; i++)
        if (now_ns < waits[i].until_ns)
            return waits[i];
    return (struct wait){0};
}

static struct wait find_start_wait(const struct situation *s)
{
    const struct facts *f = s->facts;
    enum ready_reason reason = readiness_of_node(s);
    bool is_useless = f->node.sequencer == SEQUENCER_DOWN || reason == READY_CONDUCTOR_DISABLED;
    /* Blocks that op-node gets back restore the client's head. */
    bool lacks_head = f->node.sequencer == SEQUENCER_RUNS && !s->doing.gives_back;
    const struct wait waits[] = {
        {WAIT_OP_NODE, is_useless ? DECIDE_NEVER : 0},
        {WAIT_HEALTH_CHECK, first_check_ns(f)},
        wait_for_fence(s),
        {WAIT_CLIENT_HEAD, lacks_head ? client_head_ns(f) : 0},
        {may_be_adopted(f) ? WAIT_ADOPTION : WAIT_RETRY, s->doing.start_retry_ns},
    };
    return first_wait(waits, sizeof waits / sizeof waits[0], f->now_ns);
}

static struct wait find_block_wait(const struct situation *s)
{
    const struct facts *f = s->facts;
    uint64_t late_ns = fitness_due_from_ns(s) + facts_late_ns(f);
    uint64_t until_ns = f->now_ns < late_ns ? late_ns : fitness_tried_ns(s);
    if (facts_is_building(f))
        return (struct wait){WAIT_NONE, until_ns};
    if (facts_is_at_safe_lag(f))
        return (struct wait){WAIT_SAFE_HEAD, until_ns};
    if (facts_is_left_alone(f))
        return (struct wait){WAIT_OPERATOR, until_ns};
    return (struct wait){f->now_ns < late_ns ? WAIT_BLOCK : WAIT_BETTER_VOTER, until_ns};
}

/* ---- leadership ---- */

static const struct page_server *find_heir(const struct situation *s, const struct rank_scale *scale, bool is_asked,
                                           struct rank *ret_rank)
{
    const struct facts *f = s->facts;
    /* A voter on other blocks would do no better than an op-node that is only being restarted. The chain waits for that
     * once, not once for each leader. */
    const struct rank_filter filter = {
        .self_id = f->cluster.self_id,
        .no_astray = !is_asked && f->now_ns < f->progress.moved_ns + LIMIT_NO_BLOCK_MS * MS_NS,
        .no_ahead = !is_asked && may_be_adopted(f),
        .failed_places = s->tenure->failed_places,
    };
    return rank_find_best(scale, &filter, ret_rank);
}

const struct page_server *decide_find_heir(const struct situation *s, bool is_asked)
{
    const struct rank_scale scale = fitness_scale(s->facts);
    struct rank rank;
    return find_heir(s, &scale, is_asked, &rank);
}

/* While the conductor is paused, the operator controls the sequencer. But if that builds nothing, the chain would stand
 * still. A new cluster is still being set up, unless another node has led it. */
static bool is_kept_by_operator(const struct situation *s)
{
    const struct facts *f = s->facts;
    bool may_run = f->node.sequencer == SEQUENCER_RUNS ||
                   (f->node.sequencer > SEQUENCER_IDLE && readiness_of_node(s) != READY_NODE_DOWN);
    return (f->cluster.last.fresh_bootstrap != 0 && !f->cluster.others_led) ||
           (may_run && f->now_ns < fitness_tried_ns(s));
}

/* Returns the grounds on which another voter outranks this leader. */
static unsigned find_grounds(const struct situation *s, enum ability *ret_ability)
{
    const struct facts *f = s->facts;
    const struct rank_scale scale = fitness_scale(f);
    struct rank own = fitness_rank(s, &scale), best;
    if (facts_is_left_alone(f))
        own.ability = f->now_ns < fitness_tried_ns(s) ? ABILITY_MAYBE : ABILITY_NONE;
    if (facts_is_drained(f))
        own.ability = facts_is_building(f) ? ABILITY_MAYBE : ABILITY_NONE;
    *ret_ability = own.ability;
    if ((facts_is_left_alone(f) && is_kept_by_operator(s)) || (facts_is_halted(f) && !facts_is_drained(f)))
        return 0;
    return find_heir(s, &scale, false, &best) != NULL ? rank_outranks(&best, &own) : 0;
}

/* Whether this leader's op-node stands at its limit on the safe lag, and no other able voter's would build. */
static bool all_hold_back(const struct facts *f)
{
    if (f->node.sequencer != SEQUENCER_RUNS || !facts_is_at_safe_lag(f))
        return false;
    const struct rank_scale scale = fitness_scale(f);
    for (const struct page_server *s = NULL; (s = cluster_next_other(&f->cluster, s)) != NULL;)
        if (rank_is_candidate(s) && rank_of(&s->record, &scale).ability > ABILITY_MAYBE &&
            s->record.safe_head.number >= scale.safe_needed)
            return false;
    return true;
}

struct tenure_look decide_look(const struct situation *s)
{
    const struct facts *f = s->facts;
    bool sequences = f->node.sequencer == SEQUENCER_RUNS;
    bool is_fenced = !facts_is_left_alone(f) && !s->doing.has_permit && f->now_ns < wait_for_fence(s).until_ns;
    /* A cluster is being formed beside a sequencer that does not commit to it yet. */
    bool is_moving_in =
        facts_head(f) == NULL && f->now_ns < f->node.moved_ns + PACE_ANSWER_MS * MS_NS + facts_late_ns(f);
    bool is_held_back = all_hold_back(f);
    /* The batch that ends a stall of all may reach another voter first. */
    bool awaits_batch = sequences && facts_is_at_safe_lag(f) && f->now_ns < s->tenure->batch_due_ns;
    enum ability ability;
    unsigned grounds = find_grounds(s, &ability);
    return (struct tenure_look){
        .is_excused =
            facts_is_halted_by_order(f) || is_fenced || is_held_back || awaits_batch || (sequences && is_moving_in),
        .is_held_back = is_held_back,
        .needs_time = fitness_needs_time(s),
        .sequences = sequences,
        .has_succeeded = f->progress.in_a_row == LIMIT_BLOCKS_IN_A_ROW && f->progress.age_s == 0 &&
                         f->progress.head.number >= s->tenure->begin_number + LIMIT_BLOCKS_IN_A_ROW,
        .tried_as = ability == ABILITY_TRIED ? fitness_looks(s) : ABILITY_NONE,
        .grounds = grounds,
    };
}

/* Reasons for a leader to stay for a moment, although another voter looks better. */
static struct wait find_kept(const struct situation *s)
{
    const struct facts *f = s->facts;
    const struct known_cluster *k = &f->cluster;
    uint64_t late_ns = fitness_due_from_ns(s) + facts_late_ns(f), started_ns = k->since_ns + LIMIT_START_MS * MS_NS;
    bool is_chosen = k->last.asked != 0 && !s->doing.is_start_refused &&
                     !op_node_fails(&f->node, HEALTH_EL_LOST); /* by an operator */
    const struct wait waits[] = {
        {WAIT_BLOCK, is_chosen ? limit_shorter(started_ns, s->tenure->has_started ? late_ns : started_ns) : 0},
        {WAIT_HEALTH_CHECK, facts_is_left_alone(f) ? 0 : first_check_ns(f)},
        {WAIT_EVIDENCE, course_of(f).reason == READY_COMPARING ? late_ns : 0},
        {WAIT_SAFE_HEAD, all_hold_back(f) ? DECIDE_NEVER : 0}, /* each start would build one more block */
        /* Another leader would build on the old head, beside blocks that a majority may have. */
        {WAIT_ADOPTION, may_be_adopted(f) && !facts_is_left_alone(f) ? fitness_tried_ns(s) : 0},
    };
    if (fitness_is_out(s) || facts_is_drained(f))
        return (struct wait){0};
    return first_wait(waits, sizeof waits / sizeof waits[0], f->now_ns);
}

static struct give_way find_give_way(const struct situation *s, const struct decide_input *decided)
{
    const struct facts *f = s->facts;
    struct give_way_input in = {
        .now_ns = f->now_ns,
        .pace = facts_pace(f),
        .is_lost = fitness_is_lost(s),
        .is_drained = facts_is_drained(f),
        .is_about_to_start =
            !s->tenure->has_started && f->node.sequencer != SEQUENCER_RUNS && decided->start.reason == WAIT_NONE,
        .kept = find_kept(s),
        .transfers = s->tenure->transfers,
        .transfer_ns = s->tenure->transfer_ns,
    };
    memcpy(in.outranked_ns, s->tenure->outranked_ns, sizeof in.outranked_ns);
    in.grounds = find_grounds(s, &in.ability);
    return give_way_judge(&in);
}

struct decide_input decide_gather_input(const struct situation *s)
{
    const struct facts *f = s->facts;
    struct decide_input in = {
        .now_ns = f->now_ns,
        .standing = find_standing(f),
        .standing_since_ns = f->cluster.since_ns,
        .order = find_order(f),
        .sequencer = f->node.sequencer,
        .step = s->doing.step,
        .may_command = facts_may_command(f),
        .stop = {WAIT_RETRY, s->doing.stop_retry_ns},
    };
    if (in.standing != STANDING_LEADER)
        return in;
    in.way = find_way(s);
    in.must_stop = must_stop(s);
    in.permit = find_permit(s);
    in.start = find_start_wait(s);
    in.block = find_block_wait(s);
    in.give_way = find_give_way(s, &in);
    return in;
}
