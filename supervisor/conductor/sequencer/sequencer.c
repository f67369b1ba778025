/* The entry points for controlling op-node's sequencer. Each one routes a command or a notification to the state
 * machine that starts and stops the sequencer and transfers leadership (sequencer_states.h), to the commit permit, or
 * to the replay. */
#include "supervisor/conductor/sequencer/sequencer_internal.h"

#include "shared/base/min_max.h"

struct sequencer_summary sequencer_summarize(const struct sequencer *q)
{
    static const enum wait_reason steps[STEP_COUNT] = {
        [STEP_EXPORT] = WAIT_START,         [STEP_START] = WAIT_START,         [STEP_STOP] = WAIT_STOP,
        [STEP_LAST_BLOCK] = WAIT_BLOCK_END, [STEP_STOP_FIRST] = WAIT_TRANSFER, [STEP_TRANSFER] = WAIT_TRANSFER,
        [STEP_SUCCESSOR] = WAIT_TRANSFER,
    };
    const bool is_restart = q->facts->node.sequencer != SEQUENCER_RUNS && q->facts->progress.block_ns <= q->started_ns;
    return (struct sequencer_summary){
        .step = steps[q->step],
        .has_permit = q->permit.state == PERMIT_HELD,
        .is_restoring_blocks = q->permit.state == PERMIT_RESTORING,
        .first_rejection_ns = q->permit.state == PERMIT_RESTORING ? q->permit.first_rejection_ns : 0,
        .next_number = q->permit.first_missing,
        .rejects_replay = replay_is_rejected(q),
        .lacks_recover_mode = recover_mode_is_missing(q),
        .has_tried_start = q->has_ever_started || q->start.failures != 0,
        .rejected_starts = q->start.rejections,
        .misses = gossip_count_misses(&q->gossip),
        .gossip = gossip_of_follower(&q->gossip, q->facts->progress.block_ns),
        .start_retry_ns = max_u64(q->start.not_before_ns, is_restart ? q->restart.not_before_ns : 0),
        .stop_retry_ns = q->stop.not_before_ns,
    };
}

bool sequencer_is_stopping_as_leader(const struct sequencer *q)
{
    return (q->step == STEP_STOP || q->step == STEP_STOP_FIRST) && sequencer_leads(q);
}

bool sequencer_follow_plan(struct sequencer *q)
{
    recover_mode_on_time(q);
    reset_derivation_on_time(q);
    replay_on_time(q);
    return last_block_step_check_deadline(q);
}

void sequencer_start(struct sequencer *q, enum node_verb verb)
{
    operation_begin(q, verb == NODE_CMD_START_ON_OWN_HEAD ? EVENT_WANT_RESTART : EVENT_WANT_START,
                    &(struct operation){.verb = verb});
}

void sequencer_stop(struct sequencer *q)
{
    operation_begin(q, EVENT_WANT_STOP, &(struct operation){0});
}

bool sequencer_grant_permit(struct sequencer *q)
{
    sequencer_open_relay(q);
    permit_grant(q, q->facts->node.health.checked_mono_ns);
    return q->permit.state == PERMIT_HELD;
}

void sequencer_request_check(struct sequencer *q)
{
    const struct msg_node_cmd check = {.verb = NODE_CMD_CHECK, .deadline_mono_ns = sequencer_after(q, LIMIT_START_MS)};
    (void)sequencer_send(q, ROLE_HEALTHD, MSG_NODE_CMD, ++q->request_count, &check, -1);
}

void sequencer_on_leadership(struct sequencer *q, bool is_won)
{
    operation_reset_logs(q);
    q->start = q->stop = (struct retry){0};
    q->restart.not_before_ns = 0;
    q->is_ahead = q->is_closing_relay = false;
    permit_on_event(q, PERMIT_NEW_TERM, "");
    sequencer_on_event(q, is_won ? EVENT_NEW_TERM : EVENT_FORBIDDEN);
}

void sequencer_on_resume(struct sequencer *q)
{
    sequencer_request_check(q); /* An operator may have started or stopped the sequencer during the pause. */
    q->start = q->restart = (struct retry){0};
    q->stop.not_before_ns = 0;
}

void sequencer_on_node(struct sequencer *q, const struct op_node_changes *changes)
{
    if (q->facts->node.sequencer <= SEQUENCER_IDLE || changes->may_be_new) {
        permit_on_event(q, PERMIT_ENDED, "");
        recover_mode_on_sequencer_end(q);
    }
    /* The blocks that op-node missed without a peer say nothing about the leader. */
    if (changes->has_peers_again)
        gossip_reset(&q->gossip, &q->facts->cluster);
    if (changes->has_rewound)
        permit_on_event(q, PERMIT_NODE_REWOUND, "op-node rewound its unsafe head");
    if (changes->el_has_rewound)
        permit_on_event(q, PERMIT_NODE_REWOUND, "the execution client rewound its head");
}

void sequencer_on_process(struct sequencer *q, bool is_up)
{
    q->start.not_before_ns = 0;
    sequencer_on_node(q, &(struct op_node_changes){0});
    if (!is_up)
        sequencer_on_event(q, EVENT_NODE_DOWN);
}

static void cancel_commands(struct sequencer *q)
{
    (void)sequencer_send(q, ROLE_HEALTHD, MSG_NODE_CMD, 0, &(struct msg_node_cmd){.verb = NODE_CMD_CANCEL}, -1);
    replay_cancel(q);
}

static bool is_starting_on_consensus_head(const struct sequencer *q)
{
    return sequencer_is_starting(q->step) && q->operation.verb != NODE_CMD_START_ON_OWN_HEAD;
}

static void cancel_start(struct sequencer *q)
{
    if (q->operation.verb == NODE_CMD_ACCEPT_RUNNING)
        sequencer_on_event(q, EVENT_CANCEL);
    else /* The start in progress could still take effect on the previous head, so a stop must follow it. */
        sequencer_stop(q);
}

/* Handles a rewind of the consensus head. Ends every replay and sequencer start that could still put op-node on the
 * discarded blocks. */
static void on_rewind(struct sequencer *q)
{
    cancel_commands(q);
    permit_on_event(q, PERMIT_HEAD_REWOUND, "consensus discarded blocks");
    q->start = q->restart = (struct retry){0};
    if (is_starting_on_consensus_head(q))
        cancel_start(q);
}

/* Handles the adoption of a higher head. Suppose that a resume triggers both a start on block 33 and the adoption of
 * block 35. kona-node would gossip a second block 34 although its commit is rejected. */
static void on_advance(struct sequencer *q)
{
    if (!is_starting_on_consensus_head(q))
        return;
    cancel_commands(q);
    cancel_start(q);
}

void sequencer_on_head_event(struct sequencer *q, const struct msg_head_event *m)
{
    const bool is_rejected_commit = m->kind == HEAD_CONFLICT || m->kind == HEAD_AHEAD;

    if (m->kind == HEAD_REWOUND)
        on_rewind(q);
    else if (m->kind == HEAD_ADVANCED)
        on_advance(q);
    else if (is_rejected_commit && sequencer_leads(q) && m->term == q->facts->cluster.last.term)
        permit_on_rejection(q, m);
}

void sequencer_on_export_result(struct sequencer *q, const struct chan_msg *msg)
{
    if (operation_step_awaiting(q, msg->request_id) == STEP_EXPORT)
        start_on_export_result(q, msg);
    else if (msg->request_id == q->replay.request_id)
        replay_on_export_result(q, msg);
}

bool sequencer_awaits(const struct sequencer *q, uint64_t request_id)
{
    return operation_step_awaiting(q, request_id) != STEP_NONE;
}

void sequencer_on_node_result(struct sequencer *q, uint64_t request_id, const struct msg_node_result *result)
{
    const struct step_result r = {.text = *result->text != '\0' ? result->text : "op-node gave no reason",
                                  .node = result};
    recover_mode_on_result(q, request_id, result);
    switch (operation_step_awaiting(q, request_id)) {
    case STEP_START:
        start_on_result(q, &r);
        break;
    case STEP_STOP:
    case STEP_STOP_FIRST:
        stop_step_on_result(q, &r);
        break;
    default:
        if (request_id == q->replay.request_id)
            replay_on_result(q, result);
    }
}
