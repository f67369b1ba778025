/* Starts the sequencer on the consensus head, or adopts one that already runs there. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

#include <string.h>

#define EXPORT_TIMEOUT_NS (2000 * MS_NS)
/* Includes posting the missing payloads, and waiting until op-node has adopted them. */
#define START_TIMEOUT_NS (2000 * MS_NS)
#define START_PER_PAYLOAD_NS (100 * MS_NS)
#define START_BACKOFF_MAX_MS 1000

void start_request_export(struct conductor *c)
{
    struct msg_export body = {.deadline_mono_ns = c->now_ns + EXPORT_TIMEOUT_NS};
    const struct block_id *node = &c->node.health.unsafe_head, *head = &c->lead.last.head;
    bool is_forked =
        c->lead.last.head_valid && node->number == head->number && memcmp(node->hash, head->hash, HASH_SIZE) != 0;
    /* If op-node has another block at the height of the head, it needs the payload of the head, too. */
    if (c->node.is_checked && c->node.health.node_reachable)
        body.above_number = is_forked && node->number > 0 ? node->number - 1 : node->number;
    /* op-node needs the blocks that it left, even if its last known head is above them. */
    if (c->permit.state == PERMIT_GIVING_BACK && c->permit.left_number <= body.above_number)
        body.above_number = c->permit.left_number > 0 ? c->permit.left_number - 1 : 0;
    if (!c->work.is_adoption)
        work_log_begin(c, "starting sequencer");
    work_request(c, ROLE_CONSENSUS, MSG_EXPORT, &body, -1, body.deadline_mono_ns);
}

void start_on_own_head(struct conductor *c)
{
    const struct msg_node_cmd cmd = {.verb = NODE_CMD_RESTART,
                                     .head_valid = 1,
                                     .head = c->node.health.unsafe_head,
                                     .deadline_mono_ns = c->now_ns + START_TIMEOUT_NS};
    c->work.l1_head = c->node.health.facts.node_l1.head;
    LOG_INFO("starting the sequencer where op-node stands, so that it looks at L1. Its blocks are refused there",
             LOG_U("number", cmd.head.number), LOG_U("consensus", c->lead.last.head.number));
    work_request(c, ROLE_HEALTHD, MSG_NODE_CMD, &cmd, -1, cmd.deadline_mono_ns);
}

void start_fail(struct conductor *c, const struct work_result *r)
{
    events_note_sequencer(c, c->work.is_adoption ? RECORDED_SEQ_ADOPT : RECORDED_SEQ_START, r->node, r->text);
    if (!r->is_excused)
        c->start.failures++;
    work_back_off(c, &c->start, c->start.failures + c->ahead_failures, START_BACKOFF_MAX_MS,
                  c->work.is_adoption ? "adopt sequencer" : "start sequencer", r->text);
}

void start_on_export_result(struct conductor *c, const struct chan_msg *msg)
{
    const struct msg_export_result *res = msg->body;
    uint64_t payloads = res->record_count < WINDOW_PAYLOADS_MAX ? res->record_count : WINDOW_PAYLOADS_MAX;
    int rc = res->rc == 0 && res->term != c->lead.last.term ? OC_ESTALE : res->rc;
    const struct work_result r = {
        .rc = rc,
        .text = err_text(rc),
        .is_excused = rc == OC_ENOTLEADER || rc == OC_ETRANSFER || rc == OC_ESTALE,
        .start = {.verb = res->is_partial != 0  ? NODE_CMD_FOLLOW
                          : c->work.is_adoption ? NODE_CMD_ADOPT
                                                : NODE_CMD_TAKEOVER,
                  .head_valid = res->head_valid,
                  .head = res->head,
                  .deadline_mono_ns = c->now_ns + START_TIMEOUT_NS + payloads * START_PER_PAYLOAD_NS,
                  .record_count = msg->fd >= 0 ? res->record_count : 0,
                  .left_count = c->node.health.left_count},
        .start_fd = msg->fd,
    };
    if (!work_is_waiting(c, WORK_EXPORT, msg->request_id))
        return;
    c->work.head = res->head;
    c->work.is_partial = res->is_partial != 0;
    if (rc == 0 && decide_course(c).way != WAY_JOIN) { /* op-node has gone back meanwhile */
        work_on_event(c, EVENT_CANCEL);
        return;
    }
    work_handle(c, rc == 0 ? EVENT_DONE : EVENT_FAILED, &r);
}

/* The chain continued without consensus. Until consensus adopts a head that a majority reports, starts are only
 * retried, or leadership goes to a node that is not ahead. */
static void note_ahead(struct conductor *c, const struct msg_node_result *res)
{
    if (c->ahead_failures++ == 0)
        LOG_WARN("op-node is ahead of the consensus head. Its head is adopted when a majority of the voters has it, or "
                 "with `conductorctl adopt-head`",
                 LOG_U("number", res->head.number), LOG_HASH("hash", res->head.hash),
                 LOG_U("consensus", c->lead.last.head.number));
}

static void count_start(struct conductor *c, const struct msg_node_result *res)
{
    /* A handover begins when this node wins leadership, or when a paused leader is resumed. */
    uint64_t since_ns = c->operators.resumed_ns > c->lead.since_ns ? c->operators.resumed_ns : c->lead.since_ns;
    if (res->rc == NODE_OK)
        c->status.starts_ok_total++;
    else
        c->status.starts_already_total++;
    if (c->permit.held_ns >= since_ns) /* the sequencer has run since: this start is a restart */
        return;
    c->status.last_handover_us = (c->now_ns - since_ns) / 1000;
    page_histogram_add(&c->status.handovers, c->status.last_handover_us);
    c->status.last_handover_wall_ms = c->io.wall_ms(c->io.ctx);
}

static void note_start(struct conductor *c, const struct msg_node_result *res)
{
    bool is_adoption = c->work.is_adoption;
    events_note_sequencer(c, is_adoption ? RECORDED_SEQ_ADOPT : RECORDED_SEQ_START, res, NULL);
    c->start = (struct retry){0};
    c->ahead_failures = 0;
    c->progress_ns = c->started_ns = c->now_ns;
    c->checked_since = false;
    permit_grant(c, c->work.begun_ns);
    if (!is_adoption)
        count_start(c, res);
    LOG_INFO(is_adoption          ? "sequencer is already running on the consensus head"
             : res->rc == NODE_OK ? "started sequencer"
                                  : "sequencer was already running",
             LOG_S("server", c->opts->server_id), LOG_U("number", res->head.number), LOG_HASH("hash", res->head.hash),
             LOG_U("posted", res->posted_count), LOG_U("took_us", res->duration_us));
}

void start_on_result(struct conductor *c, const struct msg_node_result *res, const struct work_result *r)
{
    /* A running sequencer commits blocks during its adoption. So its head may be above the exported one, and still be
     * the current consensus head. */
    bool moved_on = c->work.is_adoption && res->rc == NODE_AHEAD && c->lead.last.head_valid &&
                    block_id_equal(&c->lead.last.head, &res->head);

    if (c->work.is_on_own_head && res->rc == NODE_OK) {
        c->place.began_on = c->work.l1_head;
        work_handle(c, EVENT_DONE, r);
        return;
    }
    if (c->work.is_partial && (res->rc == NODE_OK || res->rc == NODE_AHEAD)) { /* the next decision asks for more */
        c->permit.left_number = res->head.number + 1;
        c->progress_ns = c->now_ns;
        work_handle(c, EVENT_DONE, r);
        return;
    }
    if (!c->work.is_on_own_head && (res->rc == NODE_OK || res->rc == NODE_ALREADY || moved_on)) {
        work_learn(c, NEWS_RUNS);
        note_start(c, res);
        work_handle(c, EVENT_DONE, r);
        return;
    }
    if (res->rc == NODE_AHEAD && !moved_on)
        note_ahead(c, res);
    work_handle(c, EVENT_FAILED, r);
}
