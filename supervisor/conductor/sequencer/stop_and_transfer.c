/* The steps that stop the sequencer and transfer leadership to another node (see sequencer_states.h). */
#include "supervisor/conductor/sequencer/sequencer_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

/* ---- start of a transfer, and its last block ---- */

void sequencer_transfer(struct sequencer *q, const struct leadership_transfer *transfer)
{
    struct leadership_transfer *running = &q->operation.transfer;
    /* If a transfer is already in progress, it continues, and its result will answer the new request. If an earlier
     * request of an operator was waiting for that result, the earlier request gets an error. */
    if (q->step >= STEP_LAST_BLOCK && q->step <= STEP_TRANSFER) {
        operation_report_failure(q, OUTCOME_DROPPED, &(struct step_result){.rc = OC_ETRANSFER, .text = ""});
        running->admin_verb = transfer->admin_verb;
        running->admin_request_id = transfer->admin_request_id;
        return;
    }
    const enum sequencer_step interrupted = q->step;
    sequencer_on_event(q, EVENT_CANCEL);
    bool is_planned = transfer->kind == TRANSFER_PLANNED && q->facts->now_ns < q->plan.block_due_ns;
    operation_begin(q, is_planned ? EVENT_WANT_PLANNED : EVENT_WANT_TRANSFER,
                    &(struct operation){.transfer = *transfer, .interrupted = interrupted});
}

void sequencer_set_target(struct sequencer *q, const struct msg_transfer *target)
{
    struct leadership_transfer *transfer = &q->operation.transfer;
    if (transfer->target.is_operator_choice == 0)
        transfer->target = *target;
}

void last_block_step_request(struct sequencer *q)
{
    const struct facts *f = q->facts;
    const struct msg_last_block body = {.term = f->cluster.last.term, .is_wanted = 1};
    q->is_closing_relay = true;
    operation_request(q, ROLE_CONSENSUS, MSG_LAST_BLOCK, &body, -1, q->plan.block_due_ns);
}

void sequencer_on_last_block(struct sequencer *q, const struct msg_last_block *m)
{
    if (q->step != STEP_LAST_BLOCK || m->term != q->facts->cluster.last.term)
        return;
    q->operation.begun_ns = q->facts->now_ns;
    sequencer_on_event(q, EVENT_DONE);
}

void sequencer_open_relay(struct sequencer *q)
{
    if (q->is_closing_relay)
        (void)sequencer_send(q, ROLE_CONSENSUS, MSG_LAST_BLOCK, 0, &(struct msg_last_block){0}, -1);
    q->is_closing_relay = false;
}

/* ---- stopping the sequencer ---- */

/* Returns the timeout for stopping the sequencer. op-node answers a stop only when its current commit has ended. A
 * planned transfer waits about one block time for that, and an urgent one hardly at all. */
static uint64_t stop_timeout_ms(const struct sequencer *q)
{
    if (q->step != STEP_STOP_FIRST)
        return LIMIT_CLIENT_MS;
    if (q->operation.transfer.kind != TRANSFER_PLANNED)
        return LIMIT_URGENT_STOP_MS;
    return min_u64(facts_intervals(q->facts).block_ms + LIMIT_WORKER_MARGIN_MS, LIMIT_CLIENT_MS);
}

void stop_step_request(struct sequencer *q)
{
    const struct facts *f = q->facts;
    const struct msg_node_cmd cmd = sequencer_make_command(q, NODE_CMD_STOP, stop_timeout_ms(q));
    /* A transfer does not stop the sequencer if op-node does not answer. The sequencer is then stopped later, when
     * op-node answers again. Nor does a transfer stop it on a paused conductor, where the operator controls the
     * sequencer. But only a stop makes healthd give up a start that is waiting for op-node. Otherwise op-node could
     * recover, report an idle sequencer, and then be started on an old head while another node leads. */
    const bool may_help = op_node_answers(&f->node) || q->operation.interrupted == STEP_START;
    bool must_stop = f->node.sequencer >= SEQUENCER_MAY_RUN && may_help && facts_may_command(f) && !facts_is_paused(f);
    /* If a stop is still unanswered, an urgent transfer sends no second one, which would only queue behind it. */
    if (q->operation.interrupted == STEP_STOP && q->operation.transfer.kind != TRANSFER_PLANNED)
        must_stop = false;
    if (q->step == STEP_STOP_FIRST && !must_stop) {
        sequencer_on_event(q, EVENT_DONE);
        return;
    }
    operation_log_begin(q, "stopping sequencer");
    operation_request(q, ROLE_HEALTHD, MSG_NODE_CMD, &cmd, -1, cmd.deadline_mono_ns);
}

void stop_step_on_result(struct sequencer *q, const struct step_result *r)
{
    const struct msg_node_result *res = r->node;
    if (res->rc == NODE_OK || res->rc == NODE_ALREADY) {
        q->stop = (struct retry){0};
        operation_reset_logs(q);
        operation_report(q, OUTCOME_STOP, res);
        LOG_INFO("stopped sequencer", LOG_S("server", q->facts->opts->server_id), LOG_HASH("hash", res->head.hash),
                 LOG_U("took_us", res->duration_us));
        operation_handle(q, EVENT_DONE, r);
        return;
    }
    if (q->step == STEP_STOP_FIRST) {
        operation_report_failure(q, OUTCOME_STOP, r);
        LOG_WARN("failed to stop sequencer, transferring leadership anyway", LOG_S("err", r->text));
    }
    operation_handle(q, EVENT_FAILED, r);
}

void stop_step_fail(struct sequencer *q, const struct step_result *r)
{
    operation_report_failure(q, OUTCOME_STOP, r);
    q->stop.not_before_ns = sequencer_after(q, limit_backoff_ms(++q->stop.failures, LIMIT_RETRY_MS, LIMIT_START_MS));
    operation_log_failure(q, "stop sequencer", r->text);
}

/* ---- transferring leadership ---- */

void transfer_step_request(struct sequencer *q)
{
    struct leadership_transfer *transfer = &q->operation.transfer;
    if (!transfer->has_target || !sequencer_leads(q)) {
        sequencer_on_event(q, EVENT_NOT_NEEDED);
        return;
    }
    uint64_t disk_ms = 0;
    /* An operator who requested the transfer needs an accurate result, so the timeout allows for the write time of the
     * target's disk. Any other transfer does not wait for a slow disk. */
    if (transfer->admin_verb != 0)
        disk_ms = cluster_member_or_blank(&q->facts->cluster, transfer->target.target_id)->report.disk_ms;
    else
        transfer->target.steps_down = transfer->kind == TRANSFER_OR_STEP_DOWN || transfer->kind == TRANSFER_INDIRECT;
    transfer->target.timeout_ms = (uint32_t)limit_transfer_ms(disk_ms);
    LOG_INFO("transferring leadership", LOG_S("server", q->facts->opts->server_id),
             LOG_S("to", transfer->target.target_id));
    operation_request(q, ROLE_CONSENSUS, MSG_TRANSFER, &transfer->target, -1,
                      sequencer_after(q, transfer->target.timeout_ms));
}

void transfer_step_fail(struct sequencer *q, const struct step_result *r)
{
    operation_report_failure(q, OUTCOME_TRANSFER, r);
    operation_log_failure(q, "transfer leadership", r->text);
}

void sequencer_on_transfer_result(struct sequencer *q, const struct chan_msg *msg)
{
    const struct facts *f = q->facts;
    struct msg_transfer_result res = *(const struct msg_transfer_result *)msg->body;
    const struct step_result r = {.rc = res.rc, .text = *res.text != '\0' ? res.text : err_text(res.rc)};
    res.text[TEXT_SIZE - 1] = '\0';
    if (operation_step_awaiting(q, msg->request_id) != STEP_TRANSFER)
        return;
    if (res.rc != 0) {
        operation_handle(q, EVENT_FAILED, &r);
        return;
    }
    q->operation.transfer.has_stepped_down = res.stepped_down != 0;
    operation_report(q, OUTCOME_TRANSFER, NULL);
    if (res.stepped_down == 0)
        LOG_INFO("transferred leadership", LOG_S("server", f->opts->server_id),
                 LOG_S("to", q->operation.transfer.target.target_id),
                 LOG_U("took_us", (f->now_ns - q->operation.begun_ns) / 1000));
    const bool is_stopping = f->controls.is_shutting_down || q->operation.transfer.admin_verb == ADMIN_STOP;
    const bool awaits_successor = is_stopping && !facts_is_halted(f);
    operation_handle(q, awaits_successor ? EVENT_DONE : EVENT_NOT_NEEDED, &r);
}

/* ---- deadlines of the last block and the successor ---- */

static bool has_successor(const struct known_cluster *k)
{
    for (const struct page_server *s = NULL; (s = cluster_next_other(k, s)) != NULL;)
        if (s->report_age_ms < LIMIT_RESPONSE_MS && s->report.sequencing)
            return true;
    return false;
}

bool last_block_step_check_deadline(struct sequencer *q)
{
    if (q->step != STEP_LAST_BLOCK)
        return false;
    /* A planned transfer first waits for the block being built, which is this leader's last block. An automatic
     * transfer waits for up to the whole progress deadline, so that a slow block can finish. A transfer for an operator
     * or a shutdown waits at most LIMIT_RECOVERY_MS. */
    uint64_t wait_ns = facts_deadline_ns(q->facts);
    if (sequencer_transfer_is_requested(q))
        wait_ns = min_u64(wait_ns, LIMIT_RECOVERY_MS * MS_NS);
    if (q->operation.transfer.admin_verb == ADMIN_TRANSFER || q->operation.transfer.admin_verb == ADMIN_TRANSFER_TO)
        wait_ns = min_u64(wait_ns, q->facts->opts->transfer_wait_ms * MS_NS);
    q->operation.deadline_ns = q->operation.begun_ns + wait_ns;
    if (q->facts->now_ns < min_u64(q->plan.block_due_ns, q->operation.deadline_ns))
        return false;
    q->operation.transfer.kind = TRANSFER_OR_STEP_DOWN;
    sequencer_on_event(q, EVENT_TIMEOUT);
    return true;
}

void successor_step_poll(struct sequencer *q)
{
    if (has_successor(&q->facts->cluster)) {
        operation_report(q, OUTCOME_SUCCESSOR, NULL);
        sequencer_on_event(q, EVENT_DONE);
    } else if (q->facts->now_ns >= q->operation.deadline_ns) {
        operation_report_failure(
            q, OUTCOME_SUCCESSOR,
            &(struct step_result){.rc = OC_EDEADLINE, .text = "no other node started sequencing in time"});
        LOG_WARN("Leadership was transferred, but no other node started sequencing in time");
        sequencer_on_event(q, EVENT_TIMEOUT);
    }
}
