/* Passes on what an observer has found, and what has come of the sequencer's work. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/log.h"

/* ---- from the workers ---- */

static void change_leadership(struct conductor *c, bool is_won)
{
    struct facts *f = &c->facts;
    LOG_INFO("Leadership status changed", LOG_S("server", f->opts->server_id), LOG_B("leader", is_won),
             LOG_U("term", f->cluster.last.term));
    progress_forget_leader(&f->progress, f->timing.pace.block_ms * MS_NS, f->now_ns);
    sequencer_on_leadership(&c->sequencer, is_won);
}

void news_take_leadership(struct conductor *c, struct leadership_news news)
{
    struct facts *f = &c->facts;
    if (news.is_lost) {
        deadline_merge(&f->deadline, &f->timing, &c->tenure.term.if_replaced);
        tenure_end(&c->tenure, f->now_ns);
        change_leadership(c, false);
    }
    if (news.is_won) {
        c->status.failovers_total += f->cluster.had_lost_leader;
        tenure_begin(&c->tenure, f->now_ns);
        if (f->cluster.last.asked != 0)
            tenure_note(&c->tenure, TENURE_CHOSEN, f->now_ns);
        change_leadership(c, true);
    }
}

void news_learn(struct conductor *c, enum sequencer_news news)
{
    op_node_learn(&c->facts.node, news);
    sequencer_on_node(&c->sequencer, &(struct op_node_news){0});
}

void news_take_health(struct conductor *c, const struct msg_health *h)
{
    struct facts *f = &c->facts;
    bool was_disproved = f->safe_lag.is_disproved;
    const struct op_node_news news = facts_take_health(f, h);
    if (!news.is_taken)
        return;
    if (f->safe_lag.is_disproved && !was_disproved)
        LOG_WARN("op-node builds blocks beyond --sequencer.max-safe-lag, so the conductor ignores that flag. Give both "
                 "the same value",
                 LOG_U("limit", f->opts->max_safe_lag));
    if (news.has_verdict)
        health_log_verdict(&c->health_log, f);
    if (c->sequencer.step != WORK_START) /* then only its own result counts: this check may have been made before it */
        op_node_learn(&f->node, sequencer_read(h->sequencer_active));
    if (news.has_recovered || news.may_be_new)
        tenure_note(&c->tenure, TENURE_REPAIRED, f->now_ns);
    fence_look_at_node(&c->fence, f, c->sequencer.work.is_partial);
    sequencer_on_node(&c->sequencer, &news);
}

void news_take_node_result(struct conductor *c, const struct chan_msg *msg)
{
    struct msg_node_result result = *(const struct msg_node_result *)msg->body;
    const enum sequencer_news news = sequencer_read(result.sequencer_active);
    const bool is_awaited = sequencer_awaits(&c->sequencer, msg->request_id);
    result.text[TEXT_SIZE - 1] = '\0';
    switch (result.verb) {
    case NODE_CMD_CHECK:
    case NODE_CMD_RESET:
    case NODE_CMD_FOLLOW: /* health checks show what these have done, but a start cannot wait for that */
        if (is_awaited)
            op_node_take_result(&c->facts.node, &result);
        break;
    default: /* a command without a clear answer may still have taken effect */
        op_node_take_result(&c->facts.node, &result);
        news_learn(c, news == NEWS_SILENCE && is_awaited ? NEWS_UNCLEAR : news);
    }
    sequencer_on_node_result(&c->sequencer, msg->request_id, &result);
}

/* ---- from the sequencer ---- */

static void count_start(struct conductor *c, const struct msg_node_result *res)
{
    const struct facts *f = &c->facts;
    /* A handover begins when this node wins leadership, or when a paused leader is resumed. */
    uint64_t since_ns = limit_longer(limit_longer(f->orders.resumed_ns, f->orders.freed_ns), f->cluster.since_ns);
    (*(res->rc == NODE_OK ? &c->status.starts_ok_total : &c->status.starts_already_total))++;
    if (c->sequencer.permit.held_ns >= since_ns) /* the sequencer has run since: this start is a restart */
        return;
    c->status.last_handover_us = (f->now_ns - since_ns) / 1000;
    page_histogram_add(&c->status.handovers, c->status.last_handover_us);
    c->status.last_handover_wall_ms = f->wall_ms;
}

static void take_start(struct conductor *c, const struct outcome *o)
{
    events_note_sequencer(c, o->work->verb == NODE_CMD_ADOPT ? RECORDED_SEQ_ADOPT : RECORDED_SEQ_START, o);
    if (o->has_failed)
        return;
    news_learn(c, NEWS_RUNS);
    if (o->work->verb != NODE_CMD_ADOPT)
        count_start(c, o->node);
}

static void take_stop(struct conductor *c, const struct outcome *o)
{
    events_note_sequencer(c, RECORDED_SEQ_STOP, o);
    if (o->has_failed)
        return;
    news_learn(c, NEWS_IDLE);
    (*(o->node->rc == NODE_OK ? &c->status.stops_ok_total : &c->status.stops_already_total))++;
}

static void take_transfer(struct conductor *c, const struct outcome *o)
{
    struct known_cluster *k = &c->facts.cluster;
    struct page_supervisor *s = &c->status;
    const struct page_server *target = cluster_find_member(k, o->work->handover.target.target_id);
    /* The counters of the Go op-conductor only have the transfers that its control loop decided. */
    bool is_decided = !sequencer_is_asked(&c->sequencer);
    events_note_transfer(c, o);
    if (o->has_failed) {
        (*(is_decided ? &s->transfers_failed_total : &s->asked_transfers_failed_total))++;
        tenure_note_failed_transfer(
            &c->tenure, target != NULL ? (unsigned)(target - k->view.servers) : CLUSTER_SERVERS_MAX, c->facts.now_ns);
        return;
    }
    (*(is_decided ? &s->transfers_ok_total : &s->asked_transfers_ok_total))++;
    if (o->work->handover.has_stepped_down)
        tenure_note_step_down(&c->tenure, c->facts.now_ns);
    else if (is_decided &&
             !assessment_has(&c->assessment, COND(DRAINED) | COND(PAUSED) | COND(STOPPED) | COND(WITNESS)))
        s->failovers_total++; /* after a step-down, the winner of the election counts it */
    /* Do not wait until consensus reports this: the sequencer would be started here again. */
    news_take_leadership(c, cluster_take_transfer(k, c->facts.now_ns));
}

void news_take_outcome(void *ctx, const struct outcome *o)
{
    struct conductor *c = ctx;
    const struct handover *h = &o->work->handover;
    switch (o->kind) {
    case OUTCOME_UNCLEAR:
        news_learn(c, NEWS_UNCLEAR);
        return;
    case OUTCOME_START:
        take_start(c, o);
        return;
    case OUTCOME_OWN_HEAD:
        place_note_start(&c->facts.place, &o->work->l1_head);
        return;
    case OUTCOME_REPLAYED:
        tenure_note(&c->tenure, TENURE_PROGRESSED, c->facts.now_ns);
        return;
    case OUTCOME_STOP:
        take_stop(c, o);
        return;
    case OUTCOME_TRANSFER:
        take_transfer(c, o);
        return;
    case OUTCOME_SUCCESSOR:
        events_note_successor(c, o);
        return;
    case OUTCOME_END:
        if (h->asked_verb != 0)
            operator_finish(c, h->asked_verb, h->asked_id, o->rc, o->text);
        else if (c->facts.orders.is_shutting_down)
            c->io.stop_finished(c->io.ctx);
        return;
    case OUTCOME_DROPPED:
        if (h->asked_verb != 0)
            operator_finish(c, 0, h->asked_id, o->rc, "");
        return;
    }
}
