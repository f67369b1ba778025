/* Turns the situation into the input of the next decision (decide.h). */
#include "supervisor/conductor/decide/decide.h"

#include "supervisor/conductor/decide/wait.h"

/* An operator pauses the leader, and then leadership moves to a voter that is not paused. Once that voter sequences, a
 * sequencer that still runs here can only build blocks that are rejected. One that is ahead of consensus bypasses it on
 * purpose. */
static bool is_superseded(const struct facts *f)
{
    const struct page_server *leader = cluster_member_or_blank(&f->cluster, f->cluster.last.leader_id);
    return f->cluster.standing == STANDING_FOLLOWER && leader->record.sequencing && !leader->record.paused &&
           !f->orders.overridden && f->node.health.unsafe_head.number <= f->cluster.last.head.number;
}

static enum decide_order find_order(const struct facts *f, const struct assessment *a)
{
    if (f->orders.is_shutting_down)
        return ORDER_SHUT_DOWN;
    if (assessment_has(a, COND(COMMITS_HALTED)) && cluster_is_led_here(&f->cluster))
        return ORDER_HALT;
    if (assessment_has(a, COND(MANUAL)) && !fence_is_left_over(f) && !is_superseded(f))
        return ORDER_PAUSE;
    return assessment_has(a, COND(DRAINED)) ? ORDER_DRAIN : ORDER_SEQUENCE;
}

static enum standing find_standing(const struct facts *f)
{
    /* A sequencer that gossips refused blocks must not be left alone for long, whoever has started it. */
    bool is_harmful = op_node_has(&f->node, HABIT_GOSSIPS_REFUSED) && f->cluster.has_had_head && !f->orders.overridden;
    if (fence_is_left_over(f))
        return STANDING_FOLLOWER;
    return f->cluster.standing == STANDING_OUTSIDER && is_harmful ? STANDING_CUT_OFF : f->cluster.standing;
}

static enum course_way find_way(const struct situation *s, enum course_way way)
{
    const struct facts *f = s->facts;
    const struct msg_health *h = &f->node.health;
    if (h->status_ns < s->doing.unexplained_ns)
        return WAY_WAIT;
    /* The sequencer runs on another head only when consensus has said where that is. */
    return way == WAY_OWN_HEAD && !block_id_equal(&f->cluster.view.placed_head, &h->unsafe_head) ? WAY_WAIT : way;
}

/* A client that keeps a refused block builds the next one on it, or nothing else. */
static bool must_stop(const struct situation *s, const struct assessment *a)
{
    const struct op_node *n = &s->facts->node;
    if (s->doing.gives_back)
        return op_node_has(n, HABIT_GOSSIPS_REFUSED | HABIT_REPEATS_REFUSED) ||
               (!op_node_has(n, HABIT_COMMITS_FIRST) && assessment_may_be_adopted(a));
    /* After one lost commit, the next is rejected. So it gets this far only if its commits keep failing. */
    return op_node_has(n, HABIT_GOSSIPS_REFUSED) && assessment_has(a, COND(AHEAD)) &&
           n->health.unsafe_head.number > s->facts->cluster.last.head.number + 2;
}

static enum decide_permit find_permit(const struct situation *s, const struct assessment *a)
{
    const struct facts *f = s->facts;
    const struct msg_health *h = &f->node.health;
    if (s->doing.has_permit)
        return PERMIT_GIVEN;
    if (fence_doubts_sequencer(f) || s->doing.gives_back || f->now_ns < f->node.client_doubted_ns ||
        h->sequencer_active != NODE_YES || h->checked_mono_ns < f->cluster.since_ns ||
        assessment_has(a, COND(UNCHECKED) | COND(OTHER_CHAIN)) ||
        (a->conditions & (COND(CONDUCTOR_DISABLED) | COND(MANUAL))) == COND(CONDUCTOR_DISABLED))
        return NO_PERMIT;
    return facts_head(f) == NULL || block_id_equal(&h->unsafe_head, facts_head(f)) ? PERMIT_EARNED : NO_PERMIT;
}

static struct wait find_start_wait(const struct situation *s, const struct assessment *a)
{
    const struct facts *f = s->facts;
    /* Replayed blocks restore the execution client's head. */
    bool lacks_head = f->node.sequencer == SEQUENCER_RUNS && !s->doing.gives_back;
    const struct wait waits[] = {
        {WAIT_OP_NODE, assessment_has(a, COND(NODE_EXITED) | COND(CONDUCTOR_DISABLED)) ? DECIDE_NEVER : 0},
        {WAIT_HEALTH_CHECK, facts_first_check_ns(f)},
        a->fence,
        {WAIT_CLIENT_HEAD, lacks_head ? f->node.client_doubted_ns : 0},
        {assessment_may_be_adopted(a) ? WAIT_ADOPTION : WAIT_RETRY, s->doing.start_retry_ns},
    };
    return wait_find_first(waits, sizeof waits / sizeof waits[0], f->now_ns);
}

static struct wait find_block_wait(const struct facts *f, const struct assessment *a)
{
    struct wait wait = assessment_has(a, COND(LATE)) ? (struct wait){WAIT_BETTER_VOTER, a->hard_ns}
                                                     : (struct wait){WAIT_BLOCK, a->soft_ns};
    if (facts_is_building(f))
        wait.reason = WAIT_NONE;
    else if (facts_is_at_safe_lag(f))
        wait.reason = WAIT_SAFE_HEAD;
    else if (assessment_has(a, COND(MANUAL)))
        wait.reason = WAIT_OPERATOR;
    return wait;
}

struct decide_input decide_gather_input(const struct situation *s, const struct assessment *a)
{
    const struct facts *f = s->facts;
    struct decide_input in = {
        .now_ns = f->now_ns,
        .standing = find_standing(f),
        .standing_since_ns = f->cluster.since_ns,
        .order = find_order(f, a),
        .sequencer = f->node.sequencer,
        .step = s->doing.step,
        .may_command = facts_may_command(f),
        .stop = {WAIT_RETRY, s->doing.stop_retry_ns},
    };
    if (in.standing != STANDING_LEADER)
        return in;
    in.way = find_way(s, a->course.way);
    in.must_stop = a->course.must_stop || must_stop(s, a);
    in.permit = find_permit(s, a);
    in.start = find_start_wait(s, a);
    in.block = find_block_wait(f, a);
    in.failover = failover_decide(s, a);
    return in;
}
