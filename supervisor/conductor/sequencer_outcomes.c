/* Handles the outcomes that sequencer/ reports for starts, stops and leadership transfers: records their events, counts
 * them for the metrics, updates the facts and the state of this node's time as leader (struct tenure), and answers any
 * operator's request that was waiting. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/min_max.h"

static void count_start(struct conductor *c, const struct msg_node_result *res)
{
    const struct facts *f = &c->facts;
    /* The takeover metric measures how long this node took to start its sequencer. It counts from the latest of three
     * events: winning leadership, being resumed, and being released from a halt or drain. */
    const uint64_t released_ns = max_u64(f->controls.resumed_ns, f->controls.unbarred_ns);
    const uint64_t since_ns = max_u64(released_ns, f->cluster.since_ns);

    if (res->rc == NODE_OK)
        c->status.starts_ok_total++;
    else
        c->status.starts_already_total++;
    /* If this node has held the commit permit at any time since `since_ns`, the takeover is already over, and this
     * start is merely a restart of the sequencer. */
    if (c->sequencer.permit.held_ns >= since_ns)
        return;
    c->status.last_takeover_us = (f->now_ns - since_ns) / 1000;
    page_histogram_add(&c->status.takeovers, c->status.last_takeover_us);
    c->status.last_takeover_wall_ms = f->wall_ms;
}

static void on_start_outcome(struct conductor *c, const struct outcome *o)
{
    events_note_sequencer(c, o->operation->verb == NODE_CMD_ACCEPT_RUNNING ? RECORDED_SEQ_ADOPT : RECORDED_SEQ_START,
                          o);
    if (o->has_failed)
        return;
    record_holes_on_start(c, o->node);
    conductor_observe_sequencer(c, OBSERVED_RUNNING);
    if (o->operation->verb != NODE_CMD_ACCEPT_RUNNING)
        count_start(c, o->node);
}

static void on_stop_outcome(struct conductor *c, const struct outcome *o)
{
    events_note_sequencer(c, RECORDED_SEQ_STOP, o);
    if (o->has_failed)
        return;
    conductor_observe_sequencer(c, OBSERVED_IDLE);
    if (o->node->rc == NODE_OK)
        c->status.stops_ok_total++;
    else
        c->status.stops_already_total++;
}

/* As in the Go op-conductor, the main transfer counters count only automatic transfers. Requested transfers have their
 * own counters. */
static void count_transfer(struct page_supervisor *s, bool is_automatic, bool has_failed)
{
    if (is_automatic && has_failed)
        s->transfers_failed_total++;
    else if (is_automatic)
        s->transfers_ok_total++;
    else if (has_failed)
        s->requested_transfers_failed_total++;
    else
        s->requested_transfers_ok_total++;
}

static void on_transfer_outcome(struct conductor *c, const struct outcome *o)
{
    struct known_cluster *k = &c->facts.cluster;
    const struct page_server *target = cluster_find_member(k, o->operation->transfer.target.target_id);
    const bool is_automatic = !sequencer_transfer_is_requested(&c->sequencer);

    events_note_transfer(c, o);
    count_transfer(&c->status, is_automatic, o->has_failed);
    if (o->has_failed) {
        const unsigned position = target != NULL ? (unsigned)(target - k->view.servers) : CLUSTER_SERVERS_MAX;
        tenure_note_failed_transfer(&c->tenure, position, c->facts.now_ns);
        return;
    }

    /* An automatic transfer counts as a failover unless this node was not meant to sequence anyway. If this node
     * stepped down instead of transferring to a target, the winner of the following election counts the failover. */
    const bool is_meant_to_sequence =
        !assessment_has(&c->assessment, COND(DRAINED) | COND(PAUSED) | COND(STOPPED) | COND(WITNESS) | COND(REPLICA));
    const struct leadership_transfer *transfer = &o->operation->transfer;
    if (transfer->has_stepped_down && transfer->kind != TRANSFER_INDIRECT) /* That kind was noted when it began. */
        tenure_note_step_down(&c->tenure, c->facts.now_ns);
    if (!transfer->has_stepped_down && is_automatic && is_meant_to_sequence)
        c->status.failovers_total++;

    if (is_automatic && target != NULL)
        c->tenure.awaited_target = (unsigned)(target - k->view.servers) + 1;

    /* The supervisor immediately stops treating this node as the leader. Otherwise it would start the sequencer again
     * before consensus reports the new leader. */
    conductor_apply_leadership(c, cluster_on_transfer(k, c->facts.now_ns));
}

void conductor_on_outcome(void *ctx, const struct outcome *o)
{
    struct conductor *c = ctx;
    const struct leadership_transfer *transfer = &o->operation->transfer;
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
        tenure_note_replay(&c->tenure, o->node->head.number, c->facts.now_ns);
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
        if (transfer->admin_verb != 0)
            operator_finish(c, transfer->admin_verb, transfer->admin_request_id, o->rc, o->text);
        else if (c->facts.controls.is_shutting_down)
            c->io.stop_finished(c->io.ctx);
        return;
    case OUTCOME_DROPPED:
        if (transfer->admin_verb != 0)
            operator_finish(c, 0, transfer->admin_request_id, o->rc, "");
        return;
    }
}
