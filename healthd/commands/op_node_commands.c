/* Queues and cancels commands, enforces their deadlines, and reports their results. op_node_post_blocks.c runs each
 * command. */
#include "healthd/commands/op_node_commands_internal.h"
#include "shared/base/time_limits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A STOP command cancels the running command. If that command has an admin_startSequencer call in flight, the STOP
 * first waits up to this long for the response. */
#define START_GRACE_NS (300 * MS_NS)
#define SECOND_STOP_TIMEOUT_MS 1000

struct commands *commands_new(struct outbound *h, const struct config_healthd *config,
                              const struct commands_events *events)
{
    struct commands *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->outbound = h;
    c->config = config;
    c->events = *events;
    return c;
}

void commands_free(struct commands *c)
{
    if (c == NULL)
        return;
    rpc_cancel(c->call);
    rpc_cancel(c->wake_call);
    rpc_cancel(c->second_stop);
    if (c->busy)
        payloads_close(c->job.records);
    for (size_t i = 0; i < c->queued; i++)
        payloads_close(c->queue[i].records);
    free(c);
}

bool commands_is_idle(const struct commands *c)
{
    return !c->busy && c->queued == 0;
}

bool commands_may_be_active(const struct commands *c)
{
    return c->may_be_active && !command_is_for_other_chain(c);
}

static void on_second_stop(void *ctx, const struct rpc_answer *a)
{
    struct commands *c = ctx;
    c->second_stop = NULL;
    c->stop_state = a->rc == NODE_TIMEOUT ? STOP_WEDGED : STOP_ANSWERED;
}

void commands_note_inactive(struct commands *c)
{
    if (c->busy && c->job.cmd.verb != NODE_CMD_FOLLOW)
        return;
    c->may_be_active = false;
    if (c->stop_state != STOP_ANSWERED && c->second_stop == NULL && c->queued == 0 && !command_is_for_other_chain(c))
        c->second_stop = rpc_start(c->outbound, c->config->node_rpc, "admin_stopSequencer", "[]",
                                   SECOND_STOP_TIMEOUT_MS, on_second_stop, c);
}

void commands_suspect_wedge(struct commands *c)
{
    if (c->stop_state == STOP_ANSWERED)
        c->stop_state = STOP_UNANSWERED;
}

bool commands_is_wedged(const struct commands *c)
{
    return c->stop_state == STOP_WEDGED;
}

void commands_note_head(struct commands *c, const struct block_id *head)
{
    c->reported_head = *head;
}

void commands_note_chain(struct commands *c, const struct chain_id *chain)
{
    c->reported_chain = *chain;
}

void commands_note_rewinds(struct commands *c, uint64_t rewind_count)
{
    c->rewind_count = rewind_count;
}

/* ---- results ---- */

static void report_result(struct commands *c, const struct job *job, struct msg_node_result *r, uint64_t now_ns)
{
    r->verb = job->cmd.verb;
    r->duration_us = now_ns > job->submitted_ns ? (now_ns - job->submitted_ns) / 1000 : 0;
    c->events.result(c->events.ctx, job->request_id, r);
}

static void refuse_job(struct commands *c, const struct job *job, enum node_rc rc, const char *text, uint64_t now_ns)
{
    struct msg_node_result r = {.rc = rc, .sequencer_active = NODE_DONT_KNOW};
    snprintf(r.text, sizeof r.text, "%s", text);
    payloads_close(job->records);
    report_result(c, job, &r, now_ns);
}

static void note_unanswered_stop(struct commands *c, uint64_t now_ns)
{
    const bool has_waited = now_ns >= c->asked_ns + SECOND_STOP_TIMEOUT_MS * MS_NS;
    const bool is_known_to_wedge = client_has(c->job.cmd.client_kind, QUIRK_REPEATS_REFUSED | QUIRK_RETRIES_FOREVER);
    if (c->stop_state == STOP_UNANSWERED && has_waited && is_known_to_wedge)
        c->stop_state = STOP_WEDGED;
    else if (c->stop_state == STOP_ANSWERED && !command_has_quirk(c, QUIRK_DROPS_REFUSED))
        c->stop_state = STOP_UNANSWERED;
}

void command_finish(struct commands *c, enum node_rc rc, enum node_tristate active, const char *text, uint64_t now_ns)
{
    struct msg_node_result r = {.rc = rc, .sequencer_active = active, .posted_count = c->posted_count, .head = c->head};
    struct job job = c->job;
    if (rc == NODE_REWOUND && c->posted_count > 0 && !hash_is_known(c->head.hash))
        r.first_posted = c->first_posted;
    if (rc == NODE_TOO_LARGE || rc == NODE_BLOCK_UNSEEN) {
        r.large = c->large;
        r.large_bytes = c->large_bytes;
    }
    const bool has_replay_stalled = rc == NODE_TIMEOUT && c->is_head_stuck && c->stage < STAGE_START;
    if (has_replay_stalled && command_has_quirk(c, QUIRK_RETRIES_FOREVER))
        r.rc = NODE_STUCK;
    if (r.rc == NODE_STUCK)
        r.large = c->head;
    /* Record an admin_stopSequencer call that op-node has not answered. NODE_UNREACHABLE counts too, because some RPC
     * servers close the connection of a call that takes too long. */
    if (c->stage == STAGE_STOP && (rc == NODE_TIMEOUT || rc == NODE_UNREACHABLE))
        note_unanswered_stop(c, now_ns);
    snprintf(r.text, sizeof r.text, "%s", text);
    rpc_cancel(c->call);
    c->call = NULL;
    payloads_close(job.records);
    c->busy = false;
    if (active == NODE_YES)
        c->may_be_active = true;
    else if (active == NODE_NO)
        c->may_be_active = false;
    report_result(c, &job, &r, now_ns);
}

/* ---- the queue ---- */

/* Counts the queued commands, or only the queued STOPs. A new STOP cancels all other kinds of queued command, so it
 * finds the queue full only if the queue is full of STOPs. */
static size_t waiting_count(const struct commands *c, bool stops_only)
{
    size_t count = 0;
    for (size_t i = 0; i < c->queued; i++)
        if (!stops_only || c->queue[i].cmd.verb == NODE_CMD_STOP)
            count++;
    return count;
}

static void put_stop_first(struct commands *c, const struct job *stop, uint64_t now_ns)
{
    struct job others[COMMANDS_QUEUE_MAX];
    size_t count = c->queued;
    memcpy(others, c->queue, sizeof others);
    c->queue[0] = *stop;
    c->queued = 1;
    for (size_t i = 0; i < count; i++) {
        if (others[i].cmd.verb == NODE_CMD_STOP)
            c->queue[c->queued++] = others[i];
        else
            refuse_job(c, &others[i], NODE_REFUSED, "superseded by a stop", now_ns);
    }
    if (c->busy && c->job.cmd.verb != NODE_CMD_STOP)
        c->cancel_ns = now_ns + START_GRACE_NS;
}

void commands_submit(struct commands *c, uint64_t request_id, const struct msg_node_cmd *cmd, int fd, uint64_t now_ns)
{
    struct job job = {.request_id = request_id, .cmd = *cmd, .submitted_ns = now_ns};
    char text[TEXT_SIZE];
    if (cmd->verb < NODE_CMD_START || cmd->verb > NODE_CMD_SET_RECOVER_MODE) {
        refuse_job(c, &job, NODE_REFUSED, "unknown command", now_ns);
    } else if (waiting_count(c, cmd->verb == NODE_CMD_STOP) == COMMANDS_QUEUE_MAX) {
        refuse_job(c, &job, NODE_REFUSED, "too many commands are waiting", now_ns);
    } else if (fd >= 0 && payloads_open(fd, cmd->record_count, &job.records, text, sizeof text) != 0) {
        refuse_job(c, &job, NODE_REFUSED, text, now_ns);
    } else if (cmd->verb == NODE_CMD_STOP) {
        put_stop_first(c, &job, now_ns);
    } else {
        c->queue[c->queued++] = job;
        /* A follower's replay must not delay a new command, which may have to start the sequencer. */
        if (c->busy && c->job.cmd.verb == NODE_CMD_FOLLOW)
            command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, "superseded by another command", now_ns);
    }
}

void commands_cancel_posts(struct commands *c, uint64_t now_ns)
{
    static const char WHY[] = "consensus discarded blocks";
    struct job waiting[COMMANDS_QUEUE_MAX];
    size_t count = c->queued;
    memcpy(waiting, c->queue, sizeof waiting);
    c->queued = 0;
    for (size_t i = 0; i < count; i++) {
        if (waiting[i].records == NULL)
            c->queue[c->queued++] = waiting[i];
        else
            refuse_job(c, &waiting[i], NODE_REFUSED, WHY, now_ns);
    }
    /* Cancel the running command only while it is still replaying. If it is already starting the sequencer, the
     * supervisor sends a STOP. */
    if (c->busy && c->job.records != NULL && c->stage < STAGE_START)
        command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, WHY, now_ns);
}

void commands_node_down(struct commands *c, uint64_t now_ns)
{
    struct job waiting[COMMANDS_QUEUE_MAX];
    size_t count = c->queued;
    memcpy(waiting, c->queue, sizeof waiting);
    c->queued = 0;
    c->may_be_active = false;
    if (c->busy)
        command_finish(c, NODE_UNREACHABLE, NODE_NO, "op-node has exited", now_ns);
    for (size_t i = 0; i < count; i++)
        refuse_job(c, &waiting[i], NODE_UNREACHABLE, "op-node has exited", now_ns);
    memset(&c->head, 0, sizeof c->head);
    c->large = (struct block_id){0};
    rpc_cancel(c->second_stop);
    c->second_stop = NULL;
    c->stop_state = STOP_ANSWERED;
}

static void describe_timeout(const struct commands *c, char *text, size_t size)
{
    if (c->text[0] != '\0')
        snprintf(text, size, "%.*s", (int)sizeof c->text, c->text);
    else if (c->posted_count > 0)
        snprintf(text, size, "op-node accepted %u payloads, but its unsafe head is %llu, not %llu", c->posted_count,
                 (unsigned long long)c->head.number, (unsigned long long)c->job.cmd.head.number);
    else
        snprintf(text, size, "op-node did not answer in time");
}

uint64_t commands_tick(struct commands *c, uint64_t now_ns)
{
    bool is_starting = c->call != NULL && c->stage == STAGE_START;
    if (c->busy && c->cancel_ns != 0 && (!is_starting || now_ns >= c->cancel_ns))
        command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, "superseded by a stop", now_ns);
    if (c->busy && now_ns >= c->job.cmd.deadline_mono_ns) {
        char text[TEXT_SIZE];
        describe_timeout(c, text, sizeof text);
        command_finish(c, NODE_TIMEOUT, NODE_DONT_KNOW, text, now_ns);
    }
    if (c->busy && c->call == NULL && now_ns >= c->next_call_ns)
        command_make_call(c, now_ns);
    while (!c->busy && c->queued > 0) {
        struct job job = c->queue[0];
        c->queued--;
        memmove(c->queue, c->queue + 1, c->queued * sizeof c->queue[0]);
        command_begin(c, &job, now_ns);
    }
    if (!c->busy)
        return UINT64_MAX;
    uint64_t next = c->job.cmd.deadline_mono_ns;
    if (c->cancel_ns != 0 && c->cancel_ns < next)
        next = c->cancel_ns;
    if (c->call == NULL && c->next_call_ns < next)
        next = c->next_call_ns;
    return next;
}
