#include "supervisor/conductor/decide/decide.h"

#define BACKOFF_FIRST_MS 100

uint64_t decide_backoff_ms(unsigned failures, uint64_t max_ms)
{
    uint64_t ms = BACKOFF_FIRST_MS;
    while (failures > 1 && ms < max_ms) {
        ms *= 2;
        failures--;
    }
    return ms < max_ms ? ms : max_ms;
}

static struct decide_output act(enum decide_action action, const char *why)
{
    return (struct decide_output){action, why, DECIDE_NEVER};
}

static struct decide_output wait_until(uint64_t wake_ns)
{
    return (struct decide_output){DECIDE_NOTHING, "", wake_ns};
}

static bool may_now(const struct decide_input *in, enum decide_action action)
{
    return in->now_ns >= in->not_before_ns[action];
}

/* Acts if the action is allowed now, else waits until it is. */
static struct decide_output act_in_time(const struct decide_input *in, enum decide_action action, const char *why)
{
    return may_now(in, action) ? act(action, why) : wait_until(in->not_before_ns[action]);
}

/* ---- not the leader ---- */

static struct decide_output decide_follower(const struct decide_input *in)
{
    bool is_starting = sequencer_is_starting(in->work);
    if (in->work != WORK_NONE && !is_starting)
        return wait_until(in->work_deadline_ns);
    if (!is_starting && in->sequencer < SEQUENCER_MAY_RUN)
        return wait_until(DECIDE_NEVER);
    if (!in->healthd_up)
        return wait_until(is_starting ? in->work_deadline_ns : DECIDE_NEVER);
    /* The conductor has just started, and finds a running sequencer. Leave it alone until a leader is known. */
    if (in->standing == STANDING_OUTSIDER && !is_starting)
        return wait_until(DECIDE_NEVER);
    if (in->standing == STANDING_CUT_OFF && !is_starting && in->now_ns < in->standing_since_ns + DECIDE_REJOIN_NS)
        return wait_until(in->standing_since_ns + DECIDE_REJOIN_NS);
    return act_in_time(in, DECIDE_STOP, "not the leader");
}

/* ---- the leader ---- */

static struct decide_output wake_by(struct decide_output out, uint64_t wake_ns)
{
    if (wake_ns < out.wake_ns)
        out.wake_ns = wake_ns;
    return out;
}

/* A start or an adoption gives op-node the blocks of consensus, which L1 may have lost. */
static struct decide_output join(const struct decide_input *in, enum decide_action action, const char *why)
{
    if (in->way == WAY_WAIT)
        return wait_until(DECIDE_NEVER);
    if (in->way == WAY_OWN_HEAD)
        return act_in_time(in, in->sequencer >= SEQUENCER_MAY_RUN ? DECIDE_STOP : DECIDE_RESTART,
                           "op-node must look at L1");
    return act_in_time(in, action, why);
}

/* When transfers are allowed again; DECIDE_NEVER if they are allowed now. */
static uint64_t next_transfer_ns(const struct decide_input *in)
{
    return may_now(in, DECIDE_TRANSFER) ? DECIDE_NEVER : in->not_before_ns[DECIDE_TRANSFER];
}

/* Whether leadership can go to a ready voter now. */
static bool can_pass_on(const struct decide_input *in)
{
    return in->target == CHOOSE_READY && may_now(in, DECIDE_TRANSFER);
}

/* When a voter on another branch may lead, too: it would do no better than an op-node that is only being restarted. The
 * chain waits for that once, not once for each leader that cannot sequence. */
static uint64_t last_resort_ns(const struct decide_input *in)
{
    return in->head_moved_ns + DECIDE_PROGRESS_NS;
}

/* Whether leadership can go to any voter now, ready or not. */
static bool can_fall_back(const struct decide_input *in)
{
    bool has_target = in->target > CHOOSE_LAST || (in->target == CHOOSE_LAST && in->now_ns >= last_resort_ns(in));
    return has_target && may_now(in, DECIDE_TRANSFER);
}

/* A leader that cannot sequence at all lets any other voter try. */
static struct decide_output decide_unable(const struct decide_input *in, const char *why)
{
    if (can_fall_back(in))
        return act(DECIDE_TRANSFER, why);
    bool is_too_early = in->target == CHOOSE_LAST && in->now_ns < last_resort_ns(in);
    return wake_by(wait_until(is_too_early ? last_resort_ns(in) : DECIDE_NEVER), next_transfer_ns(in));
}

/* Whether op-node cannot reach the consensus head, and waiting has not helped. */
static bool is_stranded(const struct decide_input *in)
{
    return (in->is_ahead || in->start_failures >= DECIDE_START_FAILURES) &&
           in->now_ns >= in->progress_ns + DECIDE_STRANDED_NS;
}

/* Whether a leader should hand over for this reason although its sequencer runs. */
static bool must_hand_over(enum ready_reason reason)
{
    return reason == READY_UNHEALTHY || reason == READY_NODE_DOWN || reason == READY_EL_SYNCING ||
           reason == READY_UNKNOWN || reason == READY_CONDUCTOR_DISABLED || reason == READY_NO_RPC ||
           reason == READY_OTHER_BRANCH;
}

static struct decide_output decide_sequencing(const struct decide_input *in)
{
    uint64_t stuck_ns = in->progress_ns + DECIDE_PROGRESS_NS;
    bool in_grace =
        in->now_ns < in->grace_until_ns && in->reason != READY_CONDUCTOR_DISABLED && in->remedy != REMEDY_NONE;
    bool unfit = must_hand_over(in->reason) && !in_grace;
    uint64_t wake_ns = in_grace ? in->grace_until_ns : unfit && in->now_ns < stuck_ns ? stuck_ns : DECIDE_NEVER;
    if (unfit && can_pass_on(in))
        return act(DECIDE_TRANSFER, "unhealthy, and another voter is ready");
    if (unfit && in->now_ns >= stuck_ns && can_fall_back(in))
        return act(DECIDE_TRANSFER, "unhealthy, and the head does not move");
    if (in->permit == PERMIT_GIVEN)
        return wake_by(wait_until(wake_ns), next_transfer_ns(in));
    if (!may_now(in, DECIDE_PERMIT))
        return wake_by(wait_until(in->not_before_ns[DECIDE_PERMIT]), next_transfer_ns(in));
    if (in->permit == PERMIT_EARNED)
        return act(DECIDE_PERMIT, "the sequencer runs on the consensus head");
    if (is_stranded(in) && can_pass_on(in))
        return act(DECIDE_TRANSFER, "op-node does not reach the consensus head, and another voter is ready");
    if (!in->healthd_up)
        return wait_until(next_transfer_ns(in));
    return wake_by(join(in, DECIDE_ADOPT, "the sequencer is already running"), next_transfer_ns(in));
}

/* Until when a leader that an operator chose may try to start although it is not ready; 0 for any other leader. */
static uint64_t named_until_ns(const struct decide_input *in)
{
    return in->standing == STANDING_NAMED ? in->standing_since_ns + DECIDE_START_BUDGET_NS : 0;
}

static struct decide_output decide_idle(const struct decide_input *in)
{
    uint64_t first_check_ns = in->standing_since_ns + DECIDE_FIRST_CHECK_NS;
    bool may_try = in->now_ns < named_until_ns(in);
    if (in->reason == READY_CONDUCTOR_DISABLED)
        return decide_unable(in, "op-node runs without --conductor.enabled");
    /* Do not try to start: each try would run into its deadline. */
    if (in->reason == READY_NODE_DOWN && can_fall_back(in))
        return act(DECIDE_TRANSFER, "op-node does not answer");
    if (in->reason == READY_UNKNOWN && in->now_ns < first_check_ns)
        return wait_until(first_check_ns);
    if (in->reason != READY_OK && in->reason != READY_COMPARING &&
        !(in->remedy == REMEDY_START && in->start_failures == 0) && !may_try && can_pass_on(in))
        return act(DECIDE_TRANSFER, "not ready, but another voter is");
    if (in->start_failures > 0 && in->now_ns >= in->standing_since_ns + DECIDE_START_BUDGET_NS && can_pass_on(in))
        return act(DECIDE_TRANSFER, "the sequencer does not start, and another voter is ready");
    if (in->is_ahead && is_stranded(in) && can_fall_back(in) && !in->is_target_ahead)
        return act(DECIDE_TRANSFER, "op-node is ahead of the consensus head, and another voter is not");
    if (in->start_failures >= DECIDE_START_FAILURES && can_fall_back(in))
        return act(DECIDE_TRANSFER, "the sequencer does not start");
    if (!in->healthd_up)
        return wake_by(wait_until(may_try ? named_until_ns(in) : DECIDE_NEVER), next_transfer_ns(in));
    return wake_by(join(in, DECIDE_START,
                        in->reason == READY_OK ? "leading"
                        : may_try              ? "leading at an operator's request"
                                               : "leading, and no other voter is ready"),
                   next_transfer_ns(in));
}

static struct decide_output decide_leader(const struct decide_input *in)
{
    /* If op-node does not say whether it sequences, a permit means that it does. */
    bool sequences = in->sequencer == SEQUENCER_RUNS || (in->sequencer > SEQUENCER_IDLE && in->permit == PERMIT_GIVEN);
    if (in->work != WORK_NONE)
        return wait_until(in->work_deadline_ns);
    if (in->reason == READY_WITNESS)
        return decide_unable(in, "a witness does not sequence");
    if (in->reason == READY_OTHER_CHAIN)
        return decide_unable(in, "op-node follows another chain");
    if (in->sequencer == SEQUENCER_DOWN)
        return decide_unable(in, "op-node is down");
    return sequences ? decide_sequencing(in) : decide_idle(in);
}

/* ---- paused ---- */

/* Whether no blocks are built although the sequencer may run. An operator can sequence past consensus: then only
 * op-node's own head moves. */
static bool builds_nothing(const struct decide_input *in)
{
    return must_hand_over(in->reason) && in->now_ns >= in->progress_ns + DECIDE_PROGRESS_NS &&
           in->now_ns >= in->node_moved_ns + DECIDE_PROGRESS_NS;
}

/* While the conductor is paused, the operator controls the sequencer. But if op-node does not build blocks, the
 * conductor gives leadership away, because the chain would stand still. */
static struct decide_output decide_paused(const struct decide_input *in)
{
    uint64_t stuck_ns = in->progress_ns + DECIDE_PROGRESS_NS;
    bool leads = in->standing >= STANDING_LEADER;
    bool is_idle = in->sequencer <= SEQUENCER_IDLE ||
                   (in->sequencer != SEQUENCER_RUNS && in->reason == READY_NODE_DOWN) || builds_nothing(in);
    if (in->work != WORK_NONE)
        return wait_until(in->work_deadline_ns);
    /* A sequencer that an operator started gets its permit, too. */
    if (leads && in->sequencer == SEQUENCER_RUNS && in->permit == PERMIT_EARNED)
        return act(DECIDE_PERMIT, "started by an operator on the consensus head");
    if (!leads || !is_idle || in->order == ORDER_NEW_CLUSTER)
        return wait_until(DECIDE_NEVER);
    if (in->now_ns < named_until_ns(in))
        return wait_until(named_until_ns(in));
    if (can_pass_on(in))
        return act(DECIDE_TRANSFER, "paused or stopped, and another voter is ready");
    if (in->now_ns < stuck_ns)
        return wake_by(wait_until(stuck_ns), next_transfer_ns(in));
    return decide_unable(in, "paused or stopped, and the head does not move");
}

struct decide_output decide_next(const struct decide_input *in)
{
    if (in->order == ORDER_SHUT_DOWN)
        return wait_until(in->work != WORK_NONE ? in->work_deadline_ns : DECIDE_NEVER);
    if (in->order != ORDER_SEQUENCE)
        return decide_paused(in);
    return in->standing >= STANDING_LEADER ? decide_leader(in) : decide_follower(in);
}
