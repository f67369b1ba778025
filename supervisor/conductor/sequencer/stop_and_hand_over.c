/* Stops the sequencer, and hands leadership to another node. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

/* op-node first finishes the block that it is building. Before a handover, it only gets its block time and
 * STOP_EXTRA_MS. */
#define STOP_TIMEOUT_NS (3000 * MS_NS)
#define STOP_EXTRA_MS 500
/* If its execution client hangs, op-node may not finish the block at all. */
#define STOP_STUCK_NS (100 * MS_NS)
#define TRANSFER_TIMEOUT_MS 1000
#define STOP_BACKOFF_MAX_MS 2000
#define TRANSFER_BACKOFF_MAX_MS 10000
#define TARGET_FAILED_NS (10000 * MS_NS)

/* ---- stop ---- */

static uint64_t stop_timeout_ns(const struct conductor *c)
{
    uint64_t block_ns = (c->node.block_time_ms + STOP_EXTRA_MS) * MS_NS;
    if (c->sequencer.work != WORK_STOP_FIRST)
        return STOP_TIMEOUT_NS;
    if (readiness_is_stuck(c))
        return STOP_STUCK_NS;
    return c->node.block_time_ms != 0 && block_ns < STOP_TIMEOUT_NS ? block_ns : STOP_TIMEOUT_NS;
}

void handover_request_stop(struct conductor *c)
{
    struct msg_node_cmd cmd = {.verb = NODE_CMD_STOP, .deadline_mono_ns = c->now_ns + stop_timeout_ns(c)};
    work_log_begin(c, "stopping sequencer");
    report_page(c); /* op-node asks whether it leads */
    work_request(c, ROLE_HEALTHD, MSG_NODE_CMD, &cmd, -1, cmd.deadline_mono_ns);
}

static void note_stop(struct conductor *c, const struct msg_node_result *res)
{
    events_note_sequencer(c, RECORDED_SEQ_STOP, res, NULL);
    c->stop = (struct retry){0};
    if (res->rc == NODE_OK)
        c->status.stops_ok_total++;
    else
        c->status.stops_already_total++;
    LOG_INFO("stopped sequencer", LOG_S("server", c->opts->server_id), LOG_HASH("hash", res->head.hash),
             LOG_U("took_us", res->duration_us));
}

void handover_on_stop_result(struct conductor *c, const struct msg_node_result *res, const struct work_result *r)
{
    if (res->rc == NODE_OK || res->rc == NODE_ALREADY) {
        work_learn(c, NEWS_IDLE);
        note_stop(c, res);
        work_handle(c, EVENT_DONE, r);
        return;
    }
    if (c->sequencer.work == WORK_STOP_FIRST) {
        events_note_sequencer(c, RECORDED_SEQ_STOP, res, r->text);
        LOG_WARN("failed to stop sequencer, handing over regardless", LOG_S("err", r->text));
    }
    work_handle(c, EVENT_FAILED, r);
}

void handover_fail_stop(struct conductor *c, const struct work_result *r)
{
    events_note_sequencer(c, RECORDED_SEQ_STOP, r->node, r->text);
    work_back_off(c, &c->stop, ++c->stop.failures, STOP_BACKOFF_MAX_MS, "stop sequencer", r->text);
}

/* ---- transfer ---- */

void handover_begin(struct conductor *c, const struct msg_transfer *target, uint32_t asked_verb, uint64_t asked_id)
{
    if (c->sequencer.work == WORK_TRANSFER) {
        /* Consensus does one transfer at a time. The current one serves the new request, too. */
        if (c->work.asked_verb != 0)
            operator_finish(c, 0, c->work.asked_id, OC_ETRANSFER, "");
        c->work.asked_verb = asked_verb;
        c->work.asked_id = asked_id;
        return;
    }
    work_on_event(c, EVENT_CANCEL);
    struct work work = {.has_target = target != NULL, .asked_verb = asked_verb, .asked_id = asked_id};
    if (target != NULL)
        work.target = *target;
    /* If op-node does not answer, its sequencer is stopped later, when it answers again. While the conductor is paused,
     * the operator controls the sequencer. */
    bool must_stop = c->sequencer.state >= SEQUENCER_MAY_RUN && op_node_answers(c) && op_node_takes_commands(c) &&
                     c->operators.pause == PAUSE_NONE;
    work_begin(c, must_stop ? EVENT_WANT_HANDOVER : EVENT_WANT_TRANSFER, &work);
}

void handover_begin_to_best(struct conductor *c, uint32_t asked_verb, uint64_t asked_id)
{
    struct msg_transfer target = {0};
    bool has_target = leadership_is_ours(c) && decide_choose_target(c, &target) != CHOOSE_NONE;
    handover_begin(c, has_target ? &target : NULL, asked_verb, asked_id);
}

bool handover_is_under_way(const struct conductor *c)
{
    return c->sequencer.work >= WORK_STOP_FIRST;
}

void handover_request_transfer(struct conductor *c)
{
    if (!c->work.has_target || !leadership_is_ours(c)) {
        work_on_event(c, EVENT_NOT_NEEDED);
        return;
    }
    c->work.target.timeout_ms = TRANSFER_TIMEOUT_MS;
    LOG_INFO("transferring leadership", LOG_S("server", c->opts->server_id), LOG_S("to", c->work.target.target_id));
    work_request(c, ROLE_CONSENSUS, MSG_TRANSFER, &c->work.target, -1, c->now_ns + TRANSFER_TIMEOUT_MS * MS_NS);
}

/* The counters of the Go op-conductor only have the transfers that its control loop decided. */
static void count_transfer(struct conductor *c, bool ok)
{
    struct page_supervisor *s = &c->status;
    bool is_decided = c->work.asked_verb == 0 && !c->is_shutting_down;
    uint64_t *total = ok ? (is_decided ? &s->transfers_ok_total : &s->asked_transfers_ok_total)
                         : (is_decided ? &s->transfers_failed_total : &s->asked_transfers_failed_total);
    (*total)++;
}

void handover_fail(struct conductor *c, const struct work_result *r)
{
    count_transfer(c, false);
    events_note_transfer(c, r->rc, r->text);
    if (*c->work.target.target_id != '\0')
        choose_note(&c->choices.failed, c->work.target.target_id, c->now_ns + TARGET_FAILED_NS);
    work_back_off(c, &c->transfer, ++c->transfer.failures, TRANSFER_BACKOFF_MAX_MS, "transfer leadership", r->text);
}

static void note_transfer(struct conductor *c)
{
    count_transfer(c, true);
    events_note_transfer(c, 0, "");
    choose_forget(&c->choices.failed, c->work.target.target_id);
    if (c->work.asked_verb == 0 && !c->is_shutting_down)
        c->hold_down = (struct hold_down){.until_ns = c->now_ns + DECIDE_HOLD_DOWN_NS,
                                          .head_number = c->view.head_valid ? c->view.head.number : 0};
    /* Do not wait until consensus reports this: the sequencer would be started here again. */
    leadership_set(c, false);
    LOG_INFO("transferred leadership", LOG_S("server", c->opts->server_id), LOG_S("to", c->work.target.target_id),
             LOG_U("took_us", (c->now_ns - c->work.begun_ns) / 1000));
}

void handover_on_transfer_result(struct conductor *c, const struct chan_msg *msg)
{
    struct msg_transfer_result res = *(const struct msg_transfer_result *)msg->body;
    const struct work_result r = {.rc = res.rc, .text = *res.text != '\0' ? res.text : err_text(res.rc)};
    res.text[TEXT_SIZE - 1] = '\0';
    if (!work_is_waiting(c, WORK_TRANSFER, msg->request_id))
        return;
    if (res.rc != 0) {
        work_handle(c, EVENT_FAILED, &r);
        return;
    }
    note_transfer(c);
    work_handle(c, c->is_shutting_down || c->work.asked_verb == ADMIN_STOP ? EVENT_DONE : EVENT_NOT_NEEDED, &r);
}
