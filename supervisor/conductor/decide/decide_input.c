/* Collects the input of the conductor's decisions (decide.h). */
#include "supervisor/conductor/conductor_internal.h"

#include <string.h>

enum choose_class decide_choose_target(const struct conductor *c, struct msg_transfer *ret)
{
    unsigned index = 0;
    bool sequences = c->sequencer.state == SEQUENCER_RUNS && c->place.placement != PLACED_DEAD;
    /* A leader that is ahead does not try, so even a voter that has failed is better. */
    bool is_idle = leadership_is_ours(c) && !sequences && c->permit.state != PERMIT_HELD && c->ahead_failures == 0 &&
                   c->operators.pause == PAUSE_NONE && !c->operators.stopped;
    enum choose_class class = choose_target(&c->view, c->opts->server_id, &c->choices, c->now_ns, is_idle, &index);
    if (class != CHOOSE_NONE) {
        memcpy(ret->target_id, c->view.servers[index].id, sizeof ret->target_id);
        memcpy(ret->target_addr, c->view.servers[index].addr, sizeof ret->target_addr);
    }
    return class;
}

struct course decide_course(const struct conductor *c)
{
    const struct course_input in = {
        .now_ns = c->now_ns,
        .placement = c->place.placement,
        .placed_ns = max_ns(c->place.since_ns, c->lead.since_ns),
        .went_back_ns = c->place.went_back_ns,
        .leads = leadership_is_ours(c),
        .sequences = c->sequencer.state == SEQUENCER_RUNS,
        .is_outdated = place_is_outdated(&c->place, &c->node.health),
        .has_new_l1_head = !block_id_equal(&c->place.began_on, &c->node.health.facts.node_l1.head),
    };
    return course_choose(&in);
}

static enum course_way find_way(const struct conductor *c)
{
    const struct msg_health *h = &c->node.health;
    enum course_way way = decide_course(c).way;
    if (c->permit.state == PERMIT_GIVING_BACK && h->status_ns < c->permit.unexplained_ns)
        return WAY_WAIT;
    /* The sequencer runs on another head only when consensus has said where that is. */
    return way == WAY_OWN_HEAD && !block_id_equal(&c->view.placed_head, &h->unsafe_head) ? WAY_WAIT : way;
}

static enum decide_standing find_standing(const struct conductor *c)
{
    if (rival_is_left_over(c))
        return STANDING_FOLLOWER;
    if (leadership_is_ours(c))
        return c->lead.last.asked != 0 ? STANDING_NAMED : STANDING_LEADER;
    return leadership_is_elsewhere(c) ? STANDING_FOLLOWER : c->lead.standing;
}

static enum decide_order find_order(const struct conductor *c)
{
    if (c->is_shutting_down)
        return ORDER_SHUT_DOWN;
    if ((c->operators.pause == PAUSE_NONE && !c->operators.stopped) || rival_is_left_over(c))
        return ORDER_SEQUENCE;
    return c->lead.last.fresh_bootstrap != 0 && !c->lead.others_led ? ORDER_NEW_CLUSTER : ORDER_PAUSE;
}

static enum decide_remedy find_remedy(const struct conductor *c, enum ready_reason reason)
{
    const struct msg_health *h = &c->node.health;
    bool is_gone = reason == READY_NODE_DOWN
                       ? h->node_gone != 0
                       : reason == READY_UNHEALTHY && (h->reason == HEALTH_EL_GONE || h->reason == HEALTH_EL_LOST);
    if (reason == READY_NO_RPC || (c->checked_since && is_gone) || readiness_is_stuck(c))
        return REMEDY_NONE;
    if (reason == READY_UNHEALTHY && h->reason == HEALTH_UNSAFE_LAG && c->lead.last.head_valid &&
        readiness_can_catch_up(c))
        return REMEDY_START;
    return REMEDY_TIME;
}

static enum decide_permit find_permit(const struct conductor *c)
{
    const struct msg_health *h = &c->node.health;
    if (c->permit.state == PERMIT_HELD)
        return PERMIT_GIVEN;
    if (rival_may_own_sequencer(c) || c->permit.state == PERMIT_GIVING_BACK ||
        c->now_ns < c->permit.withheld_until_ns || !c->node.is_checked || c->sequencer.state != SEQUENCER_RUNS ||
        h->sequencer_active != NODE_YES || h->checked_mono_ns < c->lead.since_ns)
        return NO_PERMIT;
    return !c->lead.last.head_valid || block_id_equal(&h->unsafe_head, &c->lead.last.head) ? PERMIT_EARNED : NO_PERMIT;
}

void decide_gather_input(const struct conductor *c, struct decide_input *ret, struct msg_transfer *ret_target)
{
    /* A committed block ends the hold-down early. */
    uint64_t grace_ns = max_ns(2 * c->opts->health_interval_ms * MS_NS, DECIDE_GRACE_NS);
    bool has_moved = c->lead.last.head_valid && c->lead.last.head.number > c->hold_down.head_number;
    memset(ret_target, 0, sizeof *ret_target);
    *ret = (struct decide_input){
        .now_ns = c->now_ns,
        .standing = find_standing(c),
        .standing_since_ns = c->lead.since_ns,
        .order = find_order(c),
        .healthd_up = op_node_takes_commands(c),
        .way = find_way(c),
        .reason = readiness_of_node(c),
        .sequencer = c->sequencer.state,
        .work = c->sequencer.work,
        .work_deadline_ns = c->work.deadline_ns,
        .permit = find_permit(c),
        .start_failures = c->start.failures,
        .is_ahead = c->ahead_failures > 0,
        .grace_until_ns = c->started_ns != 0 ? c->started_ns + grace_ns : 0,
        .progress_ns = c->progress_ns,
        .head_moved_ns = c->head_moved_ns,
        .node_moved_ns = c->node.moved_ns,
        .target = decide_choose_target(c, ret_target),
    };
    const struct page_server *target = conductor_find_member(c, ret_target->target_id);
    ret->is_target_ahead = target != NULL && target->record.unsafe_head.number > c->view.head.number;
    ret->remedy = find_remedy(c, ret->reason);
    ret->not_before_ns[DECIDE_START] = ret->not_before_ns[DECIDE_ADOPT] = ret->not_before_ns[DECIDE_RESTART] =
        max_ns(c->start.not_before_ns, rival_start_waits_ns(c));
    ret->not_before_ns[DECIDE_STOP] = c->stop.not_before_ns;
    ret->not_before_ns[DECIDE_TRANSFER] = max_ns(c->transfer.not_before_ns, has_moved ? 0 : c->hold_down.until_ns);
    /* The permit is withheld until the execution client has its head again. Do not wait for that while op-node gets
     * blocks back: they restore that head. */
    ret->not_before_ns[DECIDE_PERMIT] = c->permit.state == PERMIT_GIVING_BACK ? 0 : c->permit.withheld_until_ns;
}
