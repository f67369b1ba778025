#include "consensus/rules/shadow_switch.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <stdio.h>

#define FOR_EACH_MEMBER(m, in)                                                                                         \
    for (const struct switch_member *(m) = (in)->members; (m) < (in)->members + (in)->count; (m)++)

static const struct switch_member *find_self(const struct switch_input *in)
{
    FOR_EACH_MEMBER (m, in)
        if (m->is_self)
            return m;
    return NULL;
}

static bool must_resume_go(const struct control *control, uint64_t id)
{
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
        if (control->paused_go_ids[i] == id)
            return true;
    return false;
}

static bool must_any_resume_go(const struct control *control)
{
    return control->paused_go_ids[0] != 0;
}

static bool have_all_stopped_forwarding(const struct switch_input *in)
{
    FOR_EACH_MEMBER (m, in)
        if (!m->is_witness && m->report.done_step != in->orders->control.serial)
            return false;
    return true;
}

/* A member confirms a hand-back as soon as it has applied the entry. One with a slow disk does that too late. It only
 * has to be running, so any new status report counts too. */
static bool have_all_confirmed_hand_back(const struct switch_input *in)
{
    FOR_EACH_MEMBER (m, in) {
        const bool runs = m->report.done_step == in->orders->control.serial || m->has_reported_since;
        if (!m->is_self && !m->is_witness && !(runs && go_is_reachable(m->report.go_state)))
            return false;
    }
    return true;
}

static bool would_lose_blocks(const struct switch_input *in)
{
    return in->missing_blocks > SHADOW_GO_BLOCKS && !in->is_forced;
}

static bool may_give_head(const struct switch_input *in)
{
    return have_all_confirmed_hand_back(in) && !would_lose_blocks(in);
}

static bool has_any_task_failed(const struct switch_input *in)
{
    FOR_EACH_MEMBER (m, in)
        if (m->report.failed_step == in->orders->control.serial)
            return true;
    return false;
}

static enum shadow_mode find_mode_under_go(const struct switch_input *in)
{
    const struct control *control = &in->orders->control;
    const struct switch_member *self = find_self(in);
    /* A node that is being added receives the log from its start. A takeover may follow the entry that it has now. */
    if (self == NULL)
        return SHADOW_UNCONFIRMED;
    /* The entry that completes a hand-back must be committed before anybody forwards, because the next leader may lack
     * it and cancel the hand-back. Every other entry of this phase only confirms what already holds. */
    if (!in->is_applied)
        return must_any_resume_go(control) ? SHADOW_HANDING_BACK : SHADOW_ON;
    return must_resume_go(control, self->id) ? SHADOW_RESUMING : SHADOW_ON;
}

static enum shadow_mode find_mode(const struct switch_input *in)
{
    const bool leads_switch = in->is_applied && in->is_own_switch;
    switch ((enum control_phase)in->orders->control.phase) {
    case CONTROL_UNSET:
        return in->has_go && !in->has_had_blocks ? SHADOW_UNCONFIRMED : SHADOW_OFF;
    case CONTROL_GO:
        return find_mode_under_go(in);
    case CONTROL_TAKING_OVER:
        if (in->is_applied && in->head != NULL)
            return SHADOW_OFF;
        return leads_switch && have_all_stopped_forwarding(in) ? SHADOW_FIRST_BLOCK : SHADOW_TAKING_OVER;
    case CONTROL_HANDING_BACK:
        return leads_switch && may_give_head(in) ? SHADOW_GIVING_HEAD : SHADOW_HANDING_BACK;
    default:
        return SHADOW_OFF;
    }
}

struct shadow_state shadow_switch_find_state(const struct switch_input *in)
{
    const enum shadow_mode mode = find_mode(in);
    /* The leader must not confirm its own hand-back, because its done_step means that Go has the head. */
    const bool awaits_members = mode == SHADOW_HANDING_BACK && in->is_own_switch;
    const bool has_task = in->is_applied && !awaits_members && (mode == SHADOW_RESUMING || shadow_is_switching(mode));
    return (struct shadow_state){mode, has_task ? in->orders->control.serial : 0};
}

uint64_t shadow_switch_find_go_number(const struct switch_input *in)
{
    uint64_t number = 0;
    FOR_EACH_MEMBER (m, in)
        if (!m->is_self)
            number = max_u64(number, m->report.last_number);
    return number;
}

/* ---- an operator's commands ---- */

static const char *find_problem(const struct switch_input *in, bool is_takeover)
{
    const struct control *control = &in->orders->control;
    if (in->orders->halt.kind != HALT_NONE)
        return "the cluster is halted, or all its conductors are paused: see conductorctl status";
    if (control->phase == CONTROL_TAKING_OVER || control->phase == CONTROL_HANDING_BACK || !in->is_applied)
        return "a takeover or hand-back is in progress: try again";
    if (find_mode(in) == SHADOW_UNCONFIRMED)
        return "the cluster has not recorded that Go is in charge: see conductorctl doctor";
    /* Go acknowledges a block that is not above its head, but ignores it. It has no call that reads its head, so the
     * heights are the only proof that it has stored ours. */
    if (!is_takeover && (in->head == NULL || in->head->number <= control->go_number))
        return "Go would ignore the consensus head, because it may have a block at that height: wait for the next "
               "block";
    return NULL;
}

enum order_effect shadow_switch_begin(const struct switch_input *in, const struct order_command *command,
                                      struct orders *orders, const char **ret_problem)
{
    const bool is_takeover = command->verb == ORDER_VERB_TAKE_OVER;
    const bool is_done = is_takeover ? find_mode(in) == SHADOW_OFF : orders->control.phase == CONTROL_GO;
    if (is_done)
        return ORDER_REDUNDANT;
    *ret_problem = find_problem(in, is_takeover);
    if (*ret_problem != NULL)
        return ORDER_INVALID;
    orders_enter_phase(orders, is_takeover ? CONTROL_TAKING_OVER : CONTROL_HANDING_BACK, command);
    return ORDER_APPLIED;
}

/* ---- the leader's steps ---- */

/* Enters CONTROL_GO or CONTROL_OWN. `cancelled` says why a switch was cancelled, or is "". */
static bool settle(struct orders *orders, enum control_phase phase, const char *cancelled)
{
    struct order_command command = {.verb = phase == CONTROL_GO ? ORDER_VERB_GO_IN_CHARGE : ORDER_VERB_IN_CHARGE};
    snprintf(command.text, sizeof command.text, "%s", cancelled);
    orders_enter_phase(orders, phase, &command);
    return true;
}

/* A paused Go conductor is no reason to enter shadow mode. It may be left over from a takeover by another cluster, of
 * which this node was a member until it lost its storage. */
static bool begin_shadowing(const struct switch_input *in, struct orders *orders)
{
    if (in->has_had_blocks)
        return false;
    FOR_EACH_MEMBER (m, in)
        if (m->report.go_state == GO_ACTIVE)
            return settle(orders, CONTROL_GO, "");
    return false;
}

static bool continue_takeover(const struct switch_input *in, struct orders *orders)
{
    if (in->head != NULL) {
        const struct switch_member *self = find_self(in);
        orders->control.go_number = max_u64(in->head->number - 1, self != NULL ? self->report.last_number : 0);
        return settle(orders, CONTROL_OWN, "");
    }
    if (in->has_pending_head)
        return false;
    if (!in->is_own_switch)
        return settle(orders, CONTROL_GO, "the takeover was cancelled, because the leader changed");
    if (has_any_task_failed(in))
        return settle(orders, CONTROL_GO, "the takeover was cancelled, because another op-node is sequencing");
    if (in->switch_ms >= LIMIT_SWITCH_MS && !have_all_stopped_forwarding(in))
        return settle(orders, CONTROL_GO, "the takeover was cancelled, because a member did not confirm it in time");
    if (in->switch_ms >= LIMIT_SWITCH_MS + in->block_deadline_ms)
        return settle(orders, CONTROL_GO, "the takeover was cancelled, because the leader committed no block in time");
    return false;
}

static const char *find_hand_back_failure(const struct switch_input *in)
{
    if (!in->is_own_switch)
        return "the hand-back was cancelled, because the leader changed";
    if (in->orders->halt.kind != HALT_NONE)
        return "the hand-back was cancelled, because the chain was halted";
    if (has_any_task_failed(in))
        return "the hand-back was cancelled, because Go did not accept the consensus head or did not resume";
    FOR_EACH_MEMBER (m, in)
        if (m->is_drained && !m->is_witness)
            return "the hand-back was cancelled, because a member was drained";
    if (in->switch_ms < LIMIT_SWITCH_MS)
        return NULL;
    if (!have_all_confirmed_hand_back(in))
        return "the hand-back was cancelled, because a member did not confirm it in time. " SHADOW_MANUAL_TEXT;
    if (would_lose_blocks(in))
        return "the hand-back was cancelled, because the op-nodes of a quorum lack the newest blocks, which Go cannot "
               "replay";
    return "the hand-back was cancelled, because Go did not answer in time";
}

static bool continue_hand_back(const struct switch_input *in, struct orders *orders)
{
    const struct switch_member *self = find_self(in);
    const char *failure = find_hand_back_failure(in);
    unsigned count = 0;
    if (failure != NULL) {
        /* Go may have stored the head. Offering it the same block again is harmless, but a lower one is not enough. */
        if (in->head != NULL)
            orders->control.go_number = max_u64(orders->control.go_number, saturating_sub(in->head->number, 1));
        return settle(orders, CONTROL_OWN, failure);
    }
    if (self == NULL || self->report.done_step != orders->control.serial || !may_give_head(in))
        return false;
    settle(orders, CONTROL_GO, "");
    FOR_EACH_MEMBER (m, in)
        if (!m->is_witness)
            orders->control.paused_go_ids[count++] = m->id;
    return true;
}

/* Takes the members that have resumed their Go conductor off the list. A member that stayed listed would resume it
 * again after its own restart, and so undo an operator's pause. */
static bool note_resumed(const struct switch_input *in, struct orders *orders)
{
    uint64_t remaining[CLUSTER_SERVERS_MAX] = {0};
    unsigned count = 0;
    FOR_EACH_MEMBER (m, in)
        if (must_resume_go(&orders->control, m->id) && m->report.done_step != orders->control.serial)
            remaining[count++] = m->id;
    return orders_set_paused_go(orders, remaining);
}

bool shadow_switch_continue(const struct switch_input *in, struct orders *orders)
{
    if (!in->is_applied)
        return false;
    switch ((enum control_phase)orders->control.phase) {
    case CONTROL_UNSET:
        return begin_shadowing(in, orders);
    case CONTROL_GO:
        return note_resumed(in, orders);
    case CONTROL_TAKING_OVER:
        return continue_takeover(in, orders);
    case CONTROL_HANDING_BACK:
        return continue_hand_back(in, orders);
    default:
        return false;
    }
}
