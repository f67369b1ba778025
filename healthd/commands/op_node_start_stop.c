/* Handles the responses to admin_startSequencer and admin_stopSequencer. If an error does not reveal what happened,
 * admin_sequencerActive decides the command's result. */
#include "healthd/commands/op_node_commands_internal.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define WAKE_TIMEOUT_MS 1000
#define START_AGAIN_NS (15 * MS_NS)

static void on_woken(void *ctx, const struct rpc_answer *a)
{
    struct commands *c = ctx;
    (void)a;
    c->wake_call = NULL;
}

/* After admin_startSequencer, op-node builds no block until its event loop receives an event, which can take two block
 * times. optimism_outputAtBlock causes such an event, and has no other effect. */
static void wake_sequencer(struct commands *c)
{
    char params[32];
    rpc_cancel(c->wake_call);
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\"]", c->head.number);
    c->wake_call =
        rpc_start(c->outbound, c->config->node_rpc, "optimism_outputAtBlock", params, WAKE_TIMEOUT_MS, on_woken, c);
}

static void ask_active(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    snprintf(c->text, sizeof c->text, "%s", a->text);
    c->refused_stage = c->stage;
    c->refused_error = rpc_read_error(a);
    command_call_now(c, STAGE_ASK_ACTIVE, now_ns);
}

/* Returns true if a START command can call admin_startSequencer without reading op-node's status first. It can if the
 * consensus client itself refuses to start on any head but the requested one. */
bool command_can_start_directly(const struct commands *c)
{
    return c->job.cmd.verb == NODE_CMD_START && c->job.cmd.head_valid && command_has_quirk(c, QUIRK_CHECKS_START);
}

/* Retries a rejected admin_startSequencer. op-node's head may have moved meanwhile, so its status is read again first,
 * unless the consensus client itself refuses to start on the wrong head. */
static void retry_start(struct commands *c, const char *text, uint64_t now_ns)
{
    /* c->failures counts the failed attempts, but each successful read of op-node's status resets it. The rejected
     * starts are therefore counted in c->start_failures, and copied from there. */
    c->failures = c->start_failures;
    c->start_failures++;
    command_retry_or_fail(c, NODE_REFUSED, text,
                          command_has_quirk(c, QUIRK_CHECKS_START) ? STAGE_START : STAGE_READ_STATUS, now_ns);
}

void command_on_start(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    enum client_error error = rpc_read_error(a);
    if (a->rc == NODE_OK) {
        if (c->job.cmd.head_valid) /* op-node's status may have shown an older head. */
            c->head = c->job.cmd.head;
        wake_sequencer(c);
        command_finish(c, NODE_OK, NODE_YES, "", now_ns);
    } else if (a->rc != NODE_REFUSED) {
        /* No response arrived, so op-node may have started its sequencer anyway. The next health check will show
         * that. */
        command_finish(c, a->rc, NODE_DONT_KNOW, a->text, now_ns);
    } else if (error == CLIENT_ERROR_RUNNING) {
        command_finish(c, NODE_ALREADY, NODE_YES, a->text, now_ns);
    } else if (c->job.cmd.head_valid && !block_id_equal(&c->head, &c->job.cmd.head)) {
        /* op-node's status was right to show a lower head, as after a rewind that left its execution client alone. */
        c->replay.is_start_refused = true;
        command_call_now(c, STAGE_READ_STATUS, now_ns);
    } else if (error == CLIENT_ERROR_OTHER_HEAD && c->lacks_safe_head && !command_can_start_directly(c)) {
        command_finish(c, NODE_NO_HEAD, NODE_NO, "op-node needs a newer block to finish execution-layer sync", now_ns);
    } else if (error == CLIENT_ERROR_OTHER_HEAD) {
        /* op-node says that it is not on the requested head. Its sequencer may learn of a new head later than
         * optimism_syncStatus reports it, so retry until the command's deadline. */
        snprintf(c->text, sizeof c->text, "%s", a->text);
        command_call_later(c, command_can_start_directly(c) ? STAGE_START : STAGE_READ_STATUS, now_ns + START_AGAIN_NS);
    } else if (error == CLIENT_ERROR_NOT_LEADER) {
        retry_start(c, a->text, now_ns);
    } else {
        ask_active(c, a, now_ns);
    }
}

/* Continues NODE_CMD_START_ON_OWN_HEAD after admin_stopSequencer. The next step starts the sequencer on op-node's own
 * head, where consensus will reject its block. That is safe only if the consensus client drops such a block. If that is
 * not known, the sequencer is stopped a second time as a test: only the clients that drop such blocks answer a
 * redundant stop with "not running", which sets `was_idle`. */
static void continue_restart(struct commands *c, bool was_idle, uint64_t now_ns)
{
    const bool is_first_stop = !c->has_stopped;
    c->has_stopped = true;
    if (was_idle || command_has_quirk(c, QUIRK_DROPS_REFUSED))
        command_call_now(c, STAGE_READ_STATUS, now_ns);
    else if (is_first_stop)
        command_call_now(c, STAGE_STOP, now_ns);
    else
        command_finish(c, NODE_REFUSED, NODE_NO, "this client may only sequence on the consensus head", now_ns);
}

void command_on_stop(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    struct block_id stopped_at = {0};
    bool was_idle = rpc_read_error(a) == CLIENT_ERROR_STOPPED;
    if (a->rc == NODE_OK || was_idle)
        c->stop_state = STOP_ANSWERED;
    if (c->job.cmd.verb == NODE_CMD_START_ON_OWN_HEAD && (a->rc == NODE_OK || was_idle)) {
        continue_restart(c, was_idle, now_ns);
    } else if (a->rc == NODE_OK) {
        if (rpc_get_hash(a->result, stopped_at.hash) == 0 &&
            memcmp(stopped_at.hash, c->head.hash, sizeof stopped_at.hash) == 0)
            stopped_at.number = c->head.number;
        c->head = stopped_at;
        command_finish(c, NODE_OK, NODE_NO, "", now_ns);
    } else if (was_idle) {
        command_finish(c, NODE_ALREADY, NODE_NO, a->text, now_ns);
    } else if (a->rc == NODE_REFUSED && c->job.cmd.verb == NODE_CMD_STOP) {
        ask_active(c, a, now_ns);
    } else {
        command_finish(c, a->rc, NODE_DONT_KNOW, a->text, now_ns);
    }
}

void command_on_active(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    char text[TEXT_SIZE];
    const bool was_start = c->refused_stage == STAGE_START;
    const enum node_tristate wanted = was_start ? NODE_YES : NODE_NO;
    enum node_tristate active = NODE_DONT_KNOW;
    if (a->rc == NODE_OK && cJSON_IsBool(a->result))
        active = cJSON_IsTrue(a->result) ? NODE_YES : NODE_NO;
    memcpy(text, c->text, sizeof text);
    if (active == wanted) {
        command_finish(c, NODE_ALREADY, active, text, now_ns);
    } else if (was_start && c->refused_error == CLIENT_ERROR_GENERIC) {
        /* The client gave no reason for rejecting the start, which may just have come slightly too early. */
        retry_start(c, text, now_ns);
    } else {
        command_finish(c, NODE_REFUSED, active, text, now_ns);
    }
}
