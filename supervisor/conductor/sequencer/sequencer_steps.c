/* Executes the actions of the state table (sequencer_states.h) that starts and stops the sequencer and transfers
 * leadership. Each state is called a step. A step typically sends a request to a worker when it begins, and waits for
 * the answer until a deadline. */
#include "supervisor/conductor/sequencer/sequencer_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

/* ---- requests, outcomes and logging ---- */

void operation_request(struct sequencer *q, enum proc_role to, enum msg_type type, const void *body, int fd,
                       uint64_t deadline_ns)
{
    q->operation.request_id = ++q->request_count;
    q->operation.deadline_ns = deadline_ns + LIMIT_WORKER_MARGIN_MS * MS_NS;
    int rc = sequencer_send(q, to, type, q->operation.request_id, body, fd);
    if (rc != 0)
        operation_handle(q, EVENT_FAILED, &(struct step_result){.rc = rc, .text = err_text(rc), .keeps_backoff = true});
}

enum sequencer_step operation_step_awaiting(const struct sequencer *q, uint64_t request_id)
{
    return q->operation.request_id == request_id ? q->step : STEP_NONE;
}

void operation_report(struct sequencer *q, enum outcome_kind kind, const struct msg_node_result *node)
{
    q->io.report(q->io.ctx, &(struct outcome){.kind = kind, .text = "", .node = node, .operation = &q->operation});
}

void operation_report_failure(struct sequencer *q, enum outcome_kind kind, const struct step_result *r)
{
    const struct outcome outcome = {
        .kind = kind, .has_failed = true, .rc = r->rc, .text = r->text, .node = r->node, .operation = &q->operation};
    q->io.report(q->io.ctx, &outcome);
}

void operation_reset_logs(struct sequencer *q)
{
    q->begin_log = q->failure_log = (struct log_repeat){0};
}

void operation_log_begin(struct sequencer *q, const char *what)
{
    const struct facts *f = q->facts;
    const bool is_due = log_repeat_should_log(&q->begin_log, log_repeat_hash(0, what), f->now_ns);
    LOG_AT(is_due ? LOG_INFO : LOG_DEBUG, what, LOG_S("server", f->opts->server_id),
           LOG_B("leader", sequencer_leads(q)), LOG_B("healthy", op_node_is_healthy(&f->node)),
           LOG_B("active", f->node.sequencer == SEQUENCER_RUNS));
}

void operation_log_failure(struct sequencer *q, const char *what, const char *err)
{
    const bool is_due =
        log_repeat_should_log(&q->failure_log, log_repeat_hash(log_repeat_hash(0, what), err), q->facts->now_ns);
    LOG_AT(is_due ? LOG_ERROR : LOG_DEBUG, "failed to execute step, queueing another one to retry", LOG_S("step", what),
           LOG_S("err", err), LOG_S("server", q->facts->opts->server_id), LOG_U("attempts", q->failure_log.count));
}

/* ---- actions of the state table ---- */

static void reopen_relay(struct sequencer *q)
{
    if (q->facts->node.sequencer >= SEQUENCER_MAY_RUN)
        sequencer_open_relay(q);
}

static void fail(struct sequencer *q, enum sequencer_step step, const struct step_result *r)
{
    if (sequencer_is_starting(step)) {
        start_fail(q, r);
    } else if (step == STEP_STOP) {
        stop_step_fail(q, r);
    } else {
        transfer_step_fail(q, r);
        reopen_relay(q);
        operation_report_failure(q, OUTCOME_END, r);
    }
}

void operation_handle(struct sequencer *q, enum sequencer_event event, const struct step_result *r)
{
    enum sequencer_step before = q->step;
    const struct sequencer_transition transition = sequencer_find_transition(before, event);
    q->step = transition.next;
    if (transition.is_result_unknown)
        operation_report(q, OUTCOME_UNKNOWN_RESULT, NULL);
    switch (transition.action) {
    case DO_EXPORT:
        start_request_export(q);
        return;
    case DO_START:
        sequencer_open_relay(q);
        if (before == STEP_NONE)
            start_request_own_head(q);
        else
            recover_mode_send_start(q, r->start, r->start_fd);
        return;
    case DO_LAST_BLOCK:
        last_block_step_request(q);
        return;
    case DO_STOP:
    case DO_STOP_FIRST:
        stop_step_request(q);
        return;
    case DO_TRANSFER:
        transfer_step_request(q);
        return;
    case DO_SUCCESSOR:
        q->operation.deadline_ns = sequencer_after(q, LIMIT_SUCCESSOR_WAIT_MS);
        return;
    case DO_FINISH:
        reopen_relay(q);
        operation_report(q, OUTCOME_END, NULL);
        return;
    case DO_FAIL:
        fail(q, before, r);
        return;
    case DO_DROP:
        reopen_relay(q);
        operation_report_failure(q, OUTCOME_DROPPED, &(struct step_result){.rc = OC_ESHUTDOWN, .text = ""});
        return;
    default:
        return;
    }
}

void sequencer_on_event(struct sequencer *q, enum sequencer_event event)
{
    /* The error below is used only if the event makes a step fail. Of the events that are passed to this function, only
     * EVENT_CONSENSUS_DOWN does so. */
    operation_handle(q, event,
                     &(struct step_result){.rc = OC_ECLOSED, .text = "the consensus worker ended during the transfer"});
}

void operation_begin(struct sequencer *q, enum sequencer_event event, const struct operation *operation)
{
    q->operation = *operation;
    q->operation.begun_ns = q->facts->now_ns;
    sequencer_on_event(q, event);
}

/* ---- deadlines ---- */

void sequencer_on_time(struct sequencer *q)
{
    /* The error messages for steps that time out while they await a worker's answer. STEP_LAST_BLOCK and STEP_SUCCESSOR
     * have none, because last_block_step_check_deadline() and successor_step_poll() handle their deadlines. */
    static const char *const texts[STEP_COUNT] = {
        [STEP_EXPORT] = "consensus did not export its head in time",
        [STEP_START] = "healthd did not answer in time",
        [STEP_STOP] = "healthd did not answer in time",
        [STEP_STOP_FIRST] = "healthd did not answer in time",
        [STEP_TRANSFER] = "leadership transfer timeout",
    };
    /* A leadership transfer does not wait for the sequencer to stop if op-node has meanwhile failed to answer a health
     * check. */
    const bool is_futile = q->step == STEP_STOP_FIRST && !op_node_answers(&q->facts->node);
    if (q->step == STEP_SUCCESSOR)
        successor_step_poll(q);
    else if (texts[q->step] != NULL && (is_futile || q->facts->now_ns >= q->operation.deadline_ns))
        operation_handle(q, EVENT_TIMEOUT, &(struct step_result){.rc = OC_EDEADLINE, .text = texts[q->step]});
    if (q->permit.state == PERMIT_HELD)
        q->permit.held_ns = q->facts->now_ns;
    replay_watch_gossip(q);
}

uint64_t sequencer_wake_ns(const struct sequencer *q)
{
    if (q->step == STEP_SUCCESSOR)
        return min_u64(sequencer_after(q, LIMIT_SUCCESSOR_POLL_MS), q->operation.deadline_ns);
    return q->step != STEP_NONE ? q->operation.deadline_ns : UINT64_MAX;
}

void sequencer_on_suspension(struct sequencer *q, uint64_t passed_ns)
{
    q->operation.deadline_ns += passed_ns;
}
