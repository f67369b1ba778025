/* The steps of a sequencer start, which bring op-node to the consensus head and start its sequencer there. The same
 * steps accept a sequencer that is already running (NODE_CMD_ACCEPT_RUNNING): they verify its head and grant the commit
 * permit. */
#include "supervisor/conductor/sequencer/sequencer_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

#include <string.h>

void start_request_export(struct sequencer *q)
{
    const struct facts *f = q->facts;
    struct msg_export body = {.deadline_mono_ns = sequencer_after(q, LIMIT_START_MS)};
    const struct block_id *node = &f->node.health.unsafe_head, *head = &f->cluster.last.head;
    /* If op-node has another block at the height of the consensus head, the export must include the consensus head
     * itself. */
    const bool is_forked = node->number == head->number && !block_id_equal(node, head);
    if (missing_blocks_head_is_unusable(q))
        body.above_number = missing_blocks_above(q, head->number, q->start.failures);
    else if (op_node_is_reached(&f->node))
        body.above_number = is_forked ? saturating_sub(node->number, 1) : node->number;
    /* A status that lags by more blocks than one export holds would otherwise allow nothing but replays. */
    if (q->operation.verb == NODE_CMD_TAKEOVER && f->position.kind == POSITION_ON_CHAIN &&
        op_node_proven_head(&f->node) > node->number)
        body.above_number = min_u64(op_node_proven_head(&f->node), saturating_sub(head->number, 1));
    /* A rejected commit can show that op-node has abandoned committed blocks, from permit.first_missing on. The export
     * must include those blocks, even if op-node's last known head is above them. */
    if (q->permit.state == PERMIT_RESTORING)
        body.above_number = min_u64(body.above_number, saturating_sub(q->permit.first_missing, 1));
    if (q->operation.verb != NODE_CMD_ACCEPT_RUNNING)
        operation_log_begin(q, "starting sequencer");
    operation_request(q, ROLE_CONSENSUS, MSG_EXPORT, &body, -1, body.deadline_mono_ns);
}

void start_request_own_head(struct sequencer *q)
{
    const struct facts *f = q->facts;
    struct msg_node_cmd cmd = sequencer_make_command(q, NODE_CMD_START_ON_OWN_HEAD, LIMIT_START_MS);
    cmd.head_valid = 1;
    cmd.head = f->node.health.unsafe_head;
    q->operation.l1_head = f->node.health.facts.node_l1.head;
    LOG_INFO(
        "Starting the sequencer on op-node's own head so that it checks its L1 origin. Blocks built there are rejected",
        LOG_U("number", cmd.head.number), LOG_U("consensus", f->cluster.last.head.number));
    recover_mode_send_start(q, cmd, -1);
}

void start_fail(struct sequencer *q, const struct step_result *r)
{
    operation_report_failure(q, OUTCOME_START, r);
    if (!r->keeps_backoff)
        q->start.failures++;
    if (r->node != NULL && r->node->rc == NODE_REFUSED)
        q->start.rejections++;
    else if (r->node == NULL || r->node->rc != NODE_AHEAD) /* op-node was not asked to start then. */
        q->start.rejections = 0;
    q->start.not_before_ns = sequencer_after(q, limit_backoff_ms(q->start.failures, LIMIT_RETRY_MS, LIMIT_RESPONSE_MS));
    operation_log_failure(q, q->operation.verb == NODE_CMD_ACCEPT_RUNNING ? "adopt sequencer" : "start sequencer",
                          r->text);
}

void start_on_export_result(struct sequencer *q, const struct chan_msg *msg)
{
    const struct facts *f = q->facts;
    const struct msg_export_result *res = msg->body;
    uint64_t payloads = min_u64(res->record_count, WINDOW_PAYLOADS_MAX);
    /* If the export was made in another term, the consensus head that it reports may be outdated. */
    int rc = res->rc == 0 && res->term != f->cluster.last.term ? OC_ESTALE : res->rc;
    struct step_result r = {
        .rc = rc,
        .text = err_text(rc),
        .keeps_backoff = rc == OC_ENOTLEADER || rc == OC_ETRANSFER || rc == OC_ESTALE,
        .start = sequencer_make_command(q, res->is_partial != 0 ? NODE_CMD_FOLLOW : q->operation.verb,
                                        LIMIT_START_MS + payloads * LIMIT_POST_MS),
        .start_fd = msg->fd,
    };
    r.start.head_valid = res->head_valid;
    r.start.head = res->head;
    r.start.record_count = msg->fd >= 0 ? res->record_count : 0;
    q->operation.is_partial = res->is_partial != 0;
    enum recovery_method method = q->plan.recovery.method;
    if (rc != 0)
        operation_handle(q, EVENT_FAILED, &r);
    else if (method == RECOVER_BY_REPLAY ||
             (method == RECOVER_BY_STOP_AND_REPLAY && q->operation.verb != NODE_CMD_ACCEPT_RUNNING))
        operation_handle(q, EVENT_DONE, &r);
    else /* op-node has rewound since the export was requested, so the blocks must not be replayed now. */
        sequencer_on_event(q, EVENT_CANCEL);
}

/* Warns once that op-node is above the consensus head, which means that the chain has continued without consensus.
 * Starts keep failing until consensus adopts a head that a quorum reports. */
static void note_ahead(struct sequencer *q, const struct msg_node_result *res)
{
    if (!q->is_ahead)
        LOG_WARN("op-node is ahead of the consensus head. Its head is adopted when a quorum reports it, or with "
                 "`conductorctl adopt-head`",
                 LOG_U("number", res->head.number), LOG_HASH("hash", res->head.hash),
                 LOG_U("consensus", q->facts->cluster.last.head.number));
    q->is_ahead = true;
}

static const char *describe_start(const struct sequencer *q, const struct msg_node_result *res)
{
    if (q->operation.verb == NODE_CMD_ACCEPT_RUNNING)
        return "sequencer is already running on the consensus head";
    return res->rc == NODE_OK ? "started sequencer" : "sequencer was already running";
}

static void note_start(struct sequencer *q, const struct msg_node_result *res)
{
    operation_reset_logs(q);
    operation_report(q, OUTCOME_START, res);
    q->start = (struct retry){0};
    q->is_ahead = false;
    q->has_ever_started = true;
    permit_grant(q, q->operation.begun_ns);
    LOG_INFO(describe_start(q, res), LOG_S("server", q->facts->opts->server_id), LOG_U("number", res->head.number),
             LOG_HASH("hash", res->head.hash), LOG_U("posted", res->posted_count), LOG_U("took_us", res->duration_us));
}

/* Sets when the next start may follow if this one leads to no commit. One restart is often all that op-node needs, so
 * the first does not wait. */
static void back_off_restart(struct sequencer *q)
{
    if (q->facts->progress.block_ns > q->started_ns)
        q->restart = (struct retry){0};
    if (q->restart.failures > 0)
        q->restart.not_before_ns =
            sequencer_after(q, limit_backoff_ms(q->restart.failures, LIMIT_RESTART_FIRST_MS, LIMIT_RESTART_MAX_MS));
    q->restart.failures++;
    q->started_ns = q->facts->now_ns;
}

/* Returns whether a running sequencer, whose status has shown `head`, is on the consensus head. On a fast chain, it may
 * have committed further blocks before that status arrived. */
static bool is_on_consensus_head(const struct sequencer *q, const struct block_id *head)
{
    const struct facts *f = q->facts;
    const struct block_id *consensus_head = &f->cluster.last.head;
    const bool has_built_it =
        f->progress.own_commit_ns > q->operation.begun_ns && f->node.committed.number == consensus_head->number;
    return block_id_equal(consensus_head, head) || (has_built_it && head->number < consensus_head->number);
}

static bool has_succeeded(const struct sequencer *q, const struct msg_node_result *res)
{
    switch (res->rc) {
    case NODE_OK:
        return true;
    case NODE_ALREADY:
        return q->operation.verb != NODE_CMD_START_ON_OWN_HEAD;
    case NODE_AHEAD:
        /* op-node's head is above the last exported block, which is a success in two cases. If the export held only
         * part of the missing blocks, a higher head is merely progress. And a sequencer that was already running
         * (NODE_CMD_ACCEPT_RUNNING) keeps committing blocks while its head is verified, so that head may be the current
         * consensus head. */
        return q->operation.is_partial ||
               (q->operation.verb == NODE_CMD_ACCEPT_RUNNING && is_on_consensus_head(q, &res->head));
    default:
        return false;
    }
}

/* Returns whether consensus has rejected a block of a sequencer that lacked no block. Suppose that op-node is building
 * block 101 when its follow source replaces block 90. op-node moves its head to the replacement, but keeps sealing
 * block 101 until the chain has passed that height. Only a stop makes it drop that block. */
static bool holds_outdated_block(const struct sequencer *q, const struct msg_node_result *res)
{
    return q->operation.verb == NODE_CMD_ACCEPT_RUNNING && q->permit.state == PERMIT_RESTORING && res->rc == NODE_OK &&
           res->posted_count == 0 && !q->operation.is_partial;
}

void start_on_result(struct sequencer *q, const struct step_result *r)
{
    const struct msg_node_result *res = r->node;
    if (holds_outdated_block(q, res)) {
        LOG_WARN("op-node is on the consensus head, but commits a block of another branch. Restarting its sequencer",
                 LOG_U("number", res->head.number));
        sequencer_stop(q);
        return;
    }
    if (!has_succeeded(q, res)) {
        if (res->rc == NODE_AHEAD)
            note_ahead(q, res);
        operation_handle(q, EVENT_FAILED, r);
        return;
    }
    if (q->operation.verb != NODE_CMD_ACCEPT_RUNNING && !q->operation.is_partial)
        back_off_restart(q);
    if (q->operation.verb == NODE_CMD_START_ON_OWN_HEAD) {
        operation_report(q, OUTCOME_OWN_HEAD, res);
    } else if (q->operation.is_partial) {
        /* op-node has received only part of the blocks that it lacks. The next decision begins another start, which
         * exports and replays further blocks. */
        q->permit.first_missing = res->head.number + 1;
        operation_report(q, OUTCOME_REPLAYED, res);
    } else {
        note_start(q, res);
    }
    operation_handle(q, EVENT_DONE, r);
}
