/* Carries out the actions of the sequencer's state table (sequencer_states.h). Each work sends one request when it
 * begins, and waits for the answer until a deadline. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

/* Workers keep the deadline themselves. This process waits a little longer, to notice a worker that hangs. */
#define GRACE_NS (500 * MS_NS)
#define SUCCESSOR_TIMEOUT_NS (1500 * MS_NS)
#define SUCCESSOR_POLL_NS (5 * MS_NS)

/* ---- requests ---- */

void work_request(struct conductor *c, enum proc_role to, enum msg_type type, const void *body, int fd,
                  uint64_t deadline_ns)
{
    c->work.request_id = c->next_request_id++;
    c->work.deadline_ns = deadline_ns + GRACE_NS;
    int rc = conductor_send(c, to, type, c->work.request_id, body, fd);
    if (rc != 0)
        work_handle(c, EVENT_FAILED, &(struct work_result){.rc = rc, .text = err_text(rc), .is_excused = true});
}

void work_log_begin(const struct conductor *c, const char *what)
{
    LOG_INFO(what, LOG_S("server", c->opts->server_id), LOG_B("leader", leadership_is_ours(c)),
             LOG_B("healthy", c->node.is_healthy), LOG_B("active", c->sequencer.state == SEQUENCER_RUNS));
}

/* ---- ends ---- */

static void finish(struct conductor *c, int rc, const char *text)
{
    if (c->work.asked_verb != 0)
        operator_finish(c, c->work.asked_verb, c->work.asked_id, rc, text);
    else if (c->is_shutting_down)
        c->io.stop_finished(c->io.ctx);
}

void work_back_off(struct conductor *c, struct retry *retry, unsigned failures, uint64_t max_ms, const char *what,
                   const char *err)
{
    retry->not_before_ns = c->now_ns + decide_backoff_ms(failures, max_ms) * MS_NS;
    LOG_ERROR("failed to execute step, queueing another one to retry", LOG_S("step", what), LOG_S("err", err),
              LOG_S("server", c->opts->server_id));
}

static void fail(struct conductor *c, enum sequencer_work work, const struct work_result *r)
{
    if (sequencer_is_starting(work)) {
        start_fail(c, r);
    } else if (work == WORK_STOP) {
        handover_fail_stop(c, r);
    } else {
        handover_fail(c, r);
        finish(c, r->rc, r->text);
    }
}

void work_handle(struct conductor *c, enum sequencer_event event, const struct work_result *r)
{
    enum sequencer_work before = c->sequencer.work;
    switch (sequencer_handle(&c->sequencer, event)) {
    case DO_EXPORT:
        start_request_export(c);
        return;
    case DO_START:
        if (before == WORK_NONE)
            start_on_own_head(c);
        else
            work_request(c, ROLE_HEALTHD, MSG_NODE_CMD, &r->start, r->start_fd, r->start.deadline_mono_ns);
        return;
    case DO_STOP:
    case DO_STOP_FIRST:
        handover_request_stop(c);
        return;
    case DO_TRANSFER:
        handover_request_transfer(c);
        return;
    case DO_SUCCESSOR:
        c->work.deadline_ns = c->now_ns + SUCCESSOR_TIMEOUT_NS;
        return;
    case DO_FINISH:
        finish(c, 0, "");
        return;
    case DO_FAIL:
        fail(c, before, r);
        return;
    case DO_DROP:
        if (c->work.asked_verb != 0)
            operator_finish(c, 0, c->work.asked_id, OC_ESHUTDOWN, "");
        return;
    default:
        return;
    }
}

void work_on_event(struct conductor *c, enum sequencer_event event)
{
    work_handle(c, event, &(struct work_result){.text = ""});
}

void work_begin(struct conductor *c, enum sequencer_event event, const struct work *work)
{
    c->work = *work;
    c->work.begun_ns = c->now_ns;
    work_on_event(c, event);
}

/* ---- what op-node answers ---- */

void work_learn(struct conductor *c, enum sequencer_news news)
{
    c->sequencer.state = sequencer_learn(c->sequencer.state, news);
    if (c->sequencer.state <= SEQUENCER_IDLE) {
        c->node.was_idle = true;
        permit_on_event(c, PERMIT_ENDED, "");
    }
}

bool work_is_waiting(const struct conductor *c, enum sequencer_work work, uint64_t request_id)
{
    return c->sequencer.work == work && c->work.request_id == request_id;
}

void work_on_node_result(struct conductor *c, const struct chan_msg *msg)
{
    struct msg_node_result res = *(const struct msg_node_result *)msg->body;
    const struct work_result r = {.text = *res.text != '\0' ? res.text : "op-node gave no reason",
                                  .is_excused = res.rc == NODE_AHEAD,
                                  .node = &res};
    bool is_start = work_is_waiting(c, WORK_START, msg->request_id);
    bool is_stop =
        work_is_waiting(c, WORK_STOP, msg->request_id) || work_is_waiting(c, WORK_STOP_FIRST, msg->request_id);
    enum sequencer_news news = sequencer_read(res.sequencer_active);
    if (res.verb == NODE_CMD_CHECK || res.verb == NODE_CMD_RESET) /* health checks show the result */
        return;
    if (res.verb == NODE_CMD_FOLLOW && !is_start) {
        if (msg->request_id == c->feed.request_id)
            feed_on_result(c, &res);
        return;
    }
    res.text[TEXT_SIZE - 1] = '\0';
    /* A command without a clear answer may still have taken effect. */
    if (res.verb != NODE_CMD_FOLLOW)
        work_learn(c, news == NEWS_SILENCE && (is_start || is_stop) ? NEWS_UNCLEAR : news);
    /* The next export starts at op-node's real head. (The answer to a stop has only a hash.) */
    if (res.verb != NODE_CMD_STOP && res.rc != NODE_BAD_HASH && res.head.number != 0)
        c->node.health.unsafe_head = res.head;
    if (is_start)
        start_on_result(c, &res, &r);
    else if (is_stop)
        handover_on_stop_result(c, &res, &r);
}

/* ---- time ---- */

static bool has_successor(struct conductor *c)
{
    conductor_refresh_view(c);
    for (const struct page_server *s = NULL; (s = conductor_next_other(c, s)) != NULL;)
        if (s->record_age_ms < 1000 && s->record.sequencing)
            return true;
    return false;
}

void work_on_time(struct conductor *c)
{
    static const char *const texts[WORK_COUNT] = {
        [WORK_EXPORT] = "consensus did not export its head in time",
        [WORK_START] = "healthd did not answer in time",
        [WORK_STOP] = "healthd did not answer in time",
        [WORK_TRANSFER] = "leadership transfer timeout",
    };
    enum sequencer_work work = c->sequencer.work;
    bool is_late = c->now_ns >= c->work.deadline_ns;

    if (work == WORK_NONE)
        return;
    if (work == WORK_SUCCESSOR && has_successor(c)) {
        events_note_successor(c, true);
        work_on_event(c, EVENT_DONE);
    } else if (work == WORK_SUCCESSOR && is_late) {
        events_note_successor(c, false);
        LOG_WARN("handed over, but no other node started sequencing in time");
        work_on_event(c, EVENT_TIMEOUT);
    } else if (is_late || (work == WORK_STOP_FIRST && !op_node_answers(c))) {
        /* Do not wait for the stop if a health check finds that op-node does not answer. */
        work_handle(c, EVENT_TIMEOUT, &(struct work_result){.rc = OC_EDEADLINE, .text = texts[work]});
    }
}

uint64_t work_wake_ns(const struct conductor *c)
{
    if (c->sequencer.work == WORK_NONE)
        return DECIDE_NEVER;
    if (c->sequencer.work == WORK_SUCCESSOR && c->now_ns + SUCCESSOR_POLL_NS < c->work.deadline_ns)
        return c->now_ns + SUCCESSOR_POLL_NS;
    return c->work.deadline_ns;
}
