/* Carries out the actions of the state table (sequencer_states.h). Each step sends one request when it begins, and
 * waits for the answer until a deadline. */
#include "supervisor/conductor/sequencer/sequencer_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

/* ---- requests ---- */

void work_request(struct sequencer *q, enum proc_role to, enum msg_type type, const void *body, int fd,
                  uint64_t deadline_ns)
{
    q->work.request_id = ++q->request_count;
    q->work.deadline_ns = deadline_ns + LIMIT_WORKER_MS * MS_NS;
    int rc = sequencer_send(q, to, type, q->work.request_id, body, fd);
    if (rc != 0)
        work_handle(q, EVENT_FAILED, &(struct work_result){.rc = rc, .text = err_text(rc), .is_excused = true});
}

enum sequencer_work work_awaiting(const struct sequencer *q, uint64_t request_id)
{
    return q->work.request_id == request_id ? q->step : WORK_NONE;
}

void work_report(struct sequencer *q, enum outcome_kind kind, const struct msg_node_result *node)
{
    q->port.report(q->port.ctx, &(struct outcome){.kind = kind, .text = "", .node = node, .work = &q->work});
}

void work_report_failure(struct sequencer *q, enum outcome_kind kind, const struct work_result *r)
{
    const struct outcome outcome = {
        .kind = kind, .has_failed = true, .rc = r->rc, .text = r->text, .node = r->node, .work = &q->work};
    q->port.report(q->port.ctx, &outcome);
}

void work_reset_logs(struct sequencer *q)
{
    q->begin_log = q->failure_log = (struct log_repeat){0};
}

void work_log_begin(struct sequencer *q, const char *what)
{
    const struct facts *f = q->facts;
    const bool is_due = log_repeat_note(&q->begin_log, log_repeat_hash(0, what), f->now_ns);
    LOG_AT(is_due ? LOG_INFO : LOG_DEBUG, what, LOG_S("server", f->opts->server_id),
           LOG_B("leader", sequencer_leads(q)), LOG_B("healthy", op_node_is_healthy(&f->node)),
           LOG_B("active", f->node.sequencer == SEQUENCER_RUNS));
}

void work_log_failure(struct sequencer *q, const char *what, const char *err)
{
    const bool is_due =
        log_repeat_note(&q->failure_log, log_repeat_hash(log_repeat_hash(0, what), err), q->facts->now_ns);
    LOG_AT(is_due ? LOG_ERROR : LOG_DEBUG, "failed to execute step, queueing another one to retry", LOG_S("step", what),
           LOG_S("err", err), LOG_S("server", q->facts->opts->server_id), LOG_U("attempts", q->failure_log.count));
}

/* ---- the table ---- */

static void reopen_relay(struct sequencer *q)
{
    if (q->facts->node.sequencer >= SEQUENCER_MAY_RUN)
        handover_open_relay(q);
}

static void fail(struct sequencer *q, enum sequencer_work step, const struct work_result *r)
{
    if (sequencer_is_starting(step)) {
        start_fail(q, r);
    } else if (step == WORK_STOP) {
        handover_fail_stop(q, r);
    } else {
        handover_fail(q, r);
        reopen_relay(q);
        work_report_failure(q, OUTCOME_END, r);
    }
}

void work_handle(struct sequencer *q, enum sequencer_event event, const struct work_result *r)
{
    enum sequencer_work before = q->step;
    const struct sequencer_move move = sequencer_find_move(before, event);
    q->step = move.next;
    if (move.is_unclear)
        work_report(q, OUTCOME_UNCLEAR, NULL);
    switch (move.action) {
    case DO_EXPORT:
        start_request_export(q);
        return;
    case DO_START:
        handover_open_relay(q);
        if (before == WORK_NONE)
            start_request_own_head(q);
        else
            work_request(q, ROLE_HEALTHD, MSG_NODE_CMD, &r->start, r->start_fd, r->start.deadline_mono_ns);
        return;
    case DO_LAST_BLOCK:
        handover_request_last_block(q);
        return;
    case DO_STOP:
    case DO_STOP_FIRST:
        handover_request_stop(q);
        return;
    case DO_TRANSFER:
        handover_request_transfer(q);
        return;
    case DO_SUCCESSOR:
        q->work.deadline_ns = sequencer_after(q, RECORD_MAX_AGE_MS);
        return;
    case DO_FINISH:
        reopen_relay(q);
        work_report(q, OUTCOME_END, NULL);
        return;
    case DO_FAIL:
        fail(q, before, r);
        return;
    case DO_DROP:
        reopen_relay(q);
        work_report_failure(q, OUTCOME_DROPPED, &(struct work_result){.rc = OC_ESHUTDOWN, .text = ""});
        return;
    default:
        return;
    }
}

void sequencer_on_event(struct sequencer *q, enum sequencer_event event)
{
    /* Of the events without a result, only EVENT_CONSENSUS_DOWN makes a step fail. */
    work_handle(q, event,
                &(struct work_result){.rc = OC_ECLOSED, .text = "the consensus worker ended during the transfer"});
}

void work_begin(struct sequencer *q, enum sequencer_event event, const struct work *work)
{
    q->work = *work;
    q->work.begun_ns = q->facts->now_ns;
    sequencer_on_event(q, event);
}

/* ---- time ---- */

void sequencer_on_time(struct sequencer *q)
{
    /* The other steps await no answer. See handover_on_plan() for the last block. */
    static const char *const texts[WORK_COUNT] = {
        [WORK_EXPORT] = "consensus did not export its head in time",
        [WORK_START] = "healthd did not answer in time",
        [WORK_STOP] = "healthd did not answer in time",
        [WORK_STOP_FIRST] = "healthd did not answer in time",
        [WORK_TRANSFER] = "leadership transfer timeout",
    };
    const bool is_futile = q->step == WORK_STOP_FIRST && !op_node_answers(&q->facts->node);
    if (q->step == WORK_SUCCESSOR)
        handover_await_successor(q);
    else if (texts[q->step] != NULL && (is_futile || q->facts->now_ns >= q->work.deadline_ns))
        work_handle(q, EVENT_TIMEOUT, &(struct work_result){.rc = OC_EDEADLINE, .text = texts[q->step]});
    if (q->permit.state == PERMIT_HELD)
        q->permit.held_ns = q->facts->now_ns;
    replay_watch_gossip(q);
}

uint64_t sequencer_wake_ns(const struct sequencer *q)
{
    if (q->step == WORK_SUCCESSOR)
        return limit_shorter(sequencer_after(q, LIMIT_SUCCESSOR_LOOK_MS), q->work.deadline_ns);
    return q->step != WORK_NONE ? q->work.deadline_ns : UINT64_MAX;
}

void sequencer_on_standstill(struct sequencer *q, uint64_t passed_ns)
{
    q->work.deadline_ns += passed_ns;
}
