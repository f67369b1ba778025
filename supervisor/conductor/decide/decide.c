#include "supervisor/conductor/decide/decide.h"

#include "shared/base/min_max.h"

static struct decide_output act(enum decide_action action, const char *why)
{
    return (struct decide_output){action, why, {WAIT_NONE, DECIDE_NEVER}};
}

static struct decide_output wait_for(enum wait_reason reason, uint64_t until_ns)
{
    return (struct decide_output){DECIDE_NOTHING, "", {reason, until_ns}};
}

static struct decide_output act_after(const struct decide_input *in, const struct wait *wait, enum decide_action action,
                                      const char *why)
{
    return in->now_ns >= wait->until_ns ? act(action, why) : wait_for(wait->reason, wait->until_ns);
}

/* Returns until when a node that does not lead lets its sequencer run, or 0 if the sequencer must be stopped
 * immediately. */
static uint64_t sequencer_tolerated_until_ns(const struct decide_input *in)
{
    /* The conductor may have just been started beside a live sequencer, and may be about to win the election. */
    if (in->leadership == LEADERSHIP_UNKNOWN)
        return DECIDE_NEVER;
    /* This node led until its consensus worker exited. The restarted worker may win the election again, in which case
     * the sequencer can continue. */
    if (in->leadership == LEADERSHIP_ENDED_WITH_WORKER)
        return in->leadership_since_ns + LIMIT_UNREACHABLE_MS * MS_NS;
    return 0;
}

/* Chooses the action of a node that must not sequence: a stop, if the sequencer may be running or is being started.
 * Once the sequencer is stopped, the node waits with the reason `idle`. */
static struct decide_output keep_stopped(const struct decide_input *in, enum wait_reason idle, const char *why)
{
    const uint64_t tolerated_until_ns = sequencer_tolerated_until_ns(in);

    if (in->step != WAIT_START) {
        if (in->step != WAIT_NONE)
            return wait_for(in->step, DECIDE_NEVER);
        if (in->sequencer < SEQUENCER_MAY_RUN)
            return wait_for(idle, DECIDE_NEVER);
        if (in->now_ns < tolerated_until_ns)
            return wait_for(WAIT_LEADER, tolerated_until_ns);
    }
    if (!in->may_command)
        return wait_for(WAIT_OP_NODE, DECIDE_NEVER);
    return act_after(in, &in->stop, DECIDE_STOP, why);
}

/* ---- decisions of a leader ---- */

/* Decides whether to start the sequencer, or to accept one that is already running (DECIDE_ACCEPT_RUNNING). Both
 * actions replay committed blocks to op-node. If an L1 reorg may have orphaned those blocks, in->recovery delays or
 * replaces `action`. */
static struct decide_output start_or_accept_running(const struct decide_input *in, enum decide_action action,
                                                    const char *why)
{
    if (!in->may_command)
        return wait_for(WAIT_OP_NODE, DECIDE_NEVER);
    if (in->recovery == RECOVER_BY_WAITING)
        return wait_for(WAIT_EVIDENCE, DECIDE_NEVER);
    if (in->recovery != RECOVER_BY_REPLAY && in->sequencer >= SEQUENCER_MAY_RUN)
        return act_after(in, &in->stop, DECIDE_STOP, "op-node must check its L1 origin");
    if (in->recovery == RECOVER_BY_OWN_HEAD_START)
        return act_after(in, &in->start, DECIDE_START_ON_OWN_HEAD, "op-node must check its L1 origin");
    return act_after(in, &in->start, action, why);
}

static struct decide_output decide_without_transfer(const struct decide_input *in)
{
    const bool runs = in->sequencer == SEQUENCER_RUNS;
    if (in->mode == MODE_HALT)
        return keep_stopped(in, WAIT_HALT, "an operator has halted the chain");
    if (in->mode == MODE_REPLICA)
        return keep_stopped(in, WAIT_BETTER_VOTER, "a replica never sequences");
    if (in->step != WAIT_NONE)
        return wait_for(in->step, DECIDE_NEVER);
    if (in->must_stop && in->sequencer >= SEQUENCER_MAY_RUN && in->may_command && in->mode != MODE_MANUAL)
        return act_after(in, &in->stop, DECIDE_STOP, "op-node is building on blocks that consensus rejects");
    /* With a permit, consensus would accept the block that op-node has sealed without the mode. */
    if (in->lacks_recover_mode && in->mode != MODE_MANUAL)
        return keep_stopped(in, WAIT_OP_NODE, "the sequencing window has expired");
    /* The commit permit is granted even in MODE_MANUAL, so that a sequencer which an operator started also gets one. */
    if (runs && in->permit == PERMIT_STATUS_GRANTABLE)
        return act(DECIDE_PERMIT, "the sequencer runs on the consensus head");
    /* While the commit permit is held, a sequencer whose state is unknown is assumed to be running. */
    if (in->sequencer > SEQUENCER_IDLE && in->permit == PERMIT_STATUS_HELD)
        return wait_for(in->block.reason, DECIDE_NEVER);
    if (in->mode == MODE_MANUAL || (in->mode == MODE_DRAIN && !runs))
        return wait_for(WAIT_OPERATOR, DECIDE_NEVER);
    if (runs)
        return start_or_accept_running(in, DECIDE_ACCEPT_RUNNING, "the sequencer is already running");
    return start_or_accept_running(in, DECIDE_START, "this node leads");
}

/* Shortens `wait` so that the next decision is made no later than the end of `other`. */
static void wake_for(struct wait *wait, const struct wait *other, uint64_t now_ns)
{
    if (other->until_ns > now_ns)
        wait->until_ns = min_u64(wait->until_ns, other->until_ns);
}

static struct decide_output decide_leader(const struct decide_input *in)
{
    if (failover_is_due(&in->failover) && in->step != WAIT_BLOCK_END && in->step != WAIT_TRANSFER)
        return act(DECIDE_TRANSFER, in->failover.why);
    struct decide_output out = decide_without_transfer(in);
    if (out.wait.reason == WAIT_NONE)
        out.wait.reason = in->failover.wait.reason;
    wake_for(&out.wait, &in->failover.wait, in->now_ns);
    wake_for(&out.wait, &in->block, in->now_ns);
    return out;
}

struct decide_output decide_next(const struct decide_input *in)
{
    if (in->mode == MODE_SHUT_DOWN)
        return wait_for(in->step, DECIDE_NEVER);
    if (in->leadership == LEADERSHIP_HERE)
        return decide_leader(in);
    if (in->mode == MODE_MANUAL)
        return wait_for(in->step, DECIDE_NEVER);
    return keep_stopped(in, WAIT_NONE, "not the leader");
}
