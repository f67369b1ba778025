/* Applies the workers' updates (leadership changes, health reports and the results of op-node commands) to the facts,
 * and notifies the tenure, the fence and the sequencer of what has changed. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/log.h"
#include "shared/base/min_max.h"

static void change_leadership(struct conductor *c, bool is_won)
{
    struct facts *f = &c->facts;
    LOG_INFO("Leadership status changed", LOG_S("server", f->opts->server_id), LOG_B("leader", is_won),
             LOG_U("term", f->cluster.last.term));
    progress_on_leader_change(&f->progress, f->timing.intervals.block_ms * MS_NS, f->now_ns);
    sequencer_on_leadership(&c->sequencer, is_won);
}

void conductor_apply_leadership(struct conductor *c, struct leadership_change news)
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
        if (f->cluster.last.is_operator_choice != 0)
            tenure_note(&c->tenure, TENURE_CHOSEN, f->now_ns);
        change_leadership(c, true);
    }
}

void conductor_observe_sequencer(struct conductor *c, enum sequencer_observation news)
{
    op_node_observe_sequencer(&c->facts.node, news);
    sequencer_on_node(&c->sequencer, &(struct op_node_changes){0});
}

void conductor_on_health(struct conductor *c, const struct msg_health *h)
{
    struct facts *f = &c->facts;
    bool was_disproved = f->safe_lag.is_disproved;
    const struct op_node_changes news = facts_on_health(f, h);
    if (!news.is_accepted)
        return;
    if (f->safe_lag.is_disproved && !was_disproved)
        LOG_WARN("op-node builds blocks beyond --sequencer.max-safe-lag, so the conductor ignores that flag. Give both "
                 "the same value",
                 LOG_U("limit", f->opts->max_safe_lag));
    if (news.has_full_check)
        health_log_check(&c->health_log, f);
    /* During a start, only the start's result shows the sequencer's state, because this health check may predate the
     * start. */
    if (c->sequencer.step != STEP_START)
        op_node_observe_sequencer(&f->node, sequencer_observation_of(h->sequencer_active));
    if (news.has_recovered || news.may_be_new)
        tenure_note(&c->tenure, TENURE_REPAIRED, f->now_ns);
    fence_observe_node(&c->fence, f, c->sequencer.operation.is_partial);
    sequencer_on_node(&c->sequencer, &news);
}

void conductor_on_node_result(struct conductor *c, const struct chan_msg *msg)
{
    struct msg_node_result result = *(const struct msg_node_result *)msg->body;
    const enum sequencer_observation news = sequencer_observation_of(result.sequencer_active);
    const bool is_awaited = sequencer_awaits(&c->sequencer, msg->request_id);
    result.text[TEXT_SIZE - 1] = '\0';
    switch (result.verb) {
    case NODE_CMD_CHECK:
    case NODE_CMD_RESET:
    /* Health checks normally show the effect of these commands. Only a start that awaits the result cannot wait for the
     * next check. */
    case NODE_CMD_FOLLOW:
        if (is_awaited)
            op_node_on_result(&c->facts.node, &result);
        break;
    default: /* A start or stop that op-node did not answer may still have taken effect. */
        op_node_on_result(&c->facts.node, &result);
        conductor_observe_sequencer(c, news == OBSERVED_NO_ANSWER && is_awaited ? OBSERVED_UNKNOWN_RESULT : news);
    }
    sequencer_on_node_result(&c->sequencer, msg->request_id, &result);
}

/* ---- from the sequencer ---- */

static void count_start(struct conductor *c, const struct msg_node_result *res)
{
    const struct facts *f = &c->facts;
    /* The handover metric measures from the time when this node could first have started its sequencer: when it won
     * leadership, was resumed, or was released from a halt or drain. */
    uint64_t since_ns = max_u64(max_u64(f->controls.resumed_ns, f->controls.unbarred_ns), f->cluster.since_ns);
    (*(res->rc == NODE_OK ? &c->status.starts_ok_total : &c->status.starts_already_total))++;
    /* The sequencer has already run since that time, so this start is a restart and is not measured. */
    if (c->sequencer.permit.held_ns >= since_ns)
        return;
    c->status.last_takeover_us = (f->now_ns - since_ns) / 1000;
    page_histogram_add(&c->status.takeovers, c->status.last_takeover_us);
    c->status.last_takeover_wall_ms = f->wall_ms;
}

static void on_start_outcome(struct conductor *c, const struct outcome *o)
{
    events_note_sequencer(c, o->operation->verb == NODE_CMD_ADOPT ? RECORDED_SEQ_ADOPT : RECORDED_SEQ_START, o);
    if (o->has_failed)
        return;
    conductor_observe_sequencer(c, OBSERVED_RUNNING);
    if (o->operation->verb != NODE_CMD_ADOPT)
        count_start(c, o->node);
}

static void on_stop_outcome(struct conductor *c, const struct outcome *o)
{
    events_note_sequencer(c, RECORDED_SEQ_STOP, o);
    if (o->has_failed)
        return;
    conductor_observe_sequencer(c, OBSERVED_IDLE);
    (*(o->node->rc == NODE_OK ? &c->status.stops_ok_total : &c->status.stops_already_total))++;
}

static void on_transfer_outcome(struct conductor *c, const struct outcome *o)
{
    struct known_cluster *k = &c->facts.cluster;
    struct page_supervisor *s = &c->status;
    const struct page_server *target = cluster_find_member(k, o->operation->transfer.target.target_id);
    /* As in the Go op-conductor, the transfer counters count only automatic transfers. Requested ones have their own
     * counters. */
    bool is_decided = !sequencer_transfer_is_requested(&c->sequencer);
    events_note_transfer(c, o);
    if (o->has_failed) {
        (*(is_decided ? &s->transfers_failed_total : &s->requested_transfers_failed_total))++;
        tenure_note_failed_transfer(
            &c->tenure, target != NULL ? (unsigned)(target - k->view.servers) : CLUSTER_SERVERS_MAX, c->facts.now_ns);
        return;
    }
    (*(is_decided ? &s->transfers_ok_total : &s->requested_transfers_ok_total))++;
    if (o->operation->transfer.has_stepped_down)
        tenure_note_step_down(&c->tenure, c->facts.now_ns);
    else if (is_decided &&
             !assessment_has(&c->assessment, COND(DRAINED) | COND(PAUSED) | COND(STOPPED) | COND(WITNESS)))
        /* A step-down is not counted here, because the winner of the following election counts that failover. */
        s->failovers_total++;
    /* Leadership ends here at once. Until consensus reports the new leader, this node would otherwise start its
     * sequencer again. */
    conductor_apply_leadership(c, cluster_on_transfer(k, c->facts.now_ns));
}

void conductor_on_outcome(void *ctx, const struct outcome *o)
{
    struct conductor *c = ctx;
    const struct leadership_transfer *h = &o->operation->transfer;
    switch (o->kind) {
    case OUTCOME_UNKNOWN_RESULT:
        conductor_observe_sequencer(c, OBSERVED_UNKNOWN_RESULT);
        return;
    case OUTCOME_START:
        on_start_outcome(c, o);
        return;
    case OUTCOME_OWN_HEAD:
        position_note_own_head_start(&c->facts.position, &o->operation->l1_head);
        return;
    case OUTCOME_REPLAYED:
        tenure_note(&c->tenure, TENURE_PROGRESSED, c->facts.now_ns);
        return;
    case OUTCOME_STOP:
        on_stop_outcome(c, o);
        return;
    case OUTCOME_TRANSFER:
        on_transfer_outcome(c, o);
        return;
    case OUTCOME_SUCCESSOR:
        events_note_successor(c, o);
        return;
    case OUTCOME_END:
        if (h->admin_verb != 0)
            operator_finish(c, h->admin_verb, h->admin_request_id, o->rc, o->text);
        else if (c->facts.controls.is_shutting_down)
            c->io.stop_finished(c->io.ctx);
        return;
    case OUTCOME_DROPPED:
        if (h->admin_verb != 0)
            operator_finish(c, 0, h->admin_request_id, o->rc, "");
        return;
    }
}
