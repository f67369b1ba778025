/* Makes the JSON-RPC call for the running command's current stage. op_node_post_blocks.c handles the responses. */
#include "healthd/commands/op_node_commands_internal.h"

#include "healthd/commands/engine_api.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/payload/hex.h"
#include "shared/payload/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The timeout of optimism_syncStatus. It is shorter than a command's deadline, so that a call to a hanging op-node is
 * retried. */
#define STATUS_TIMEOUT_MS 2000
/* The timeout for reading a block from the execution client. It is short so that it does not delay a sequencer start.
 * With most consensus clients, the start can proceed without the block. */
#define QUERY_EL_TIMEOUT_MS 300

static uint64_t remaining_ms(const struct commands *c, uint64_t now_ns)
{
    uint64_t deadline = c->job.cmd.deadline_mono_ns;
    return deadline > now_ns ? (deadline - now_ns + MS_NS - 1) / MS_NS : 1;
}

static struct rpc_call *call_node(struct commands *c, const char *method, const char *params, uint64_t timeout_ms)
{
    return rpc_start(c->outbound, c->config->node_rpc, method, params, timeout_ms, command_on_answer, c);
}

static struct rpc_call *call_post(struct commands *c, uint64_t timeout_ms)
{
    size_t len;
    char *json = payload_record_to_json(payloads_get(c->job.records, c->next_post), &len);
    char *params = json != NULL ? malloc(len + 3) : NULL;
    struct rpc_call *call = NULL;
    if (params != NULL) {
        params[0] = '[';
        memcpy(params + 1, json, len);
        memcpy(params + 1 + len, "]", 2);
        call = call_node(c, "admin_postUnsafePayload", params, timeout_ms);
    }
    free(json);
    free(params);
    return call;
}

static struct rpc_call *call_query_el(struct commands *c, uint64_t timeout_ms)
{
    char params[48] = "[\"latest\",false]";
    if (c->query_number != REPLAY_LATEST_BLOCK)
        snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",false]", c->query_number);
    return rpc_start(c->outbound, c->config->execution_rpc, "eth_getBlockByNumber", params,
                     min_u64(timeout_ms, QUERY_EL_TIMEOUT_MS), command_on_answer, c);
}

static struct rpc_call *call_start(struct commands *c, uint64_t timeout_ms)
{
    char digits[2 * HASH_SIZE], params[2 * HASH_SIZE + 8];
    hex_encode(c->job.cmd.head_valid ? c->job.cmd.head.hash : c->head.hash, HASH_SIZE, digits);
    snprintf(params, sizeof params, "[\"0x%.*s\"]", (int)sizeof digits, digits);
    c->may_be_active = true;
    return call_node(c, "admin_startSequencer", params, timeout_ms);
}

static struct rpc_call *make_call(struct commands *c, uint64_t left_ms)
{
    switch (c->stage) {
    case STAGE_READ_STATUS:
        return call_node(c, "optimism_syncStatus", "[]", min_u64(left_ms, STATUS_TIMEOUT_MS));
    case STAGE_QUERY_EL:
        return call_query_el(c, left_ms);
    case STAGE_POST:
        return call_post(c, left_ms);
    case STAGE_NEW_PAYLOAD:
        return engine_new_payload(c->outbound, c->config, payloads_get(c->job.records, c->next_post), left_ms,
                                  command_on_answer, c);
    case STAGE_FORKCHOICE:
        return engine_update_forkchoice(c->outbound, c->config, payloads_get(c->job.records, c->next_post), left_ms,
                                        command_on_answer, c);
    case STAGE_RESET:
        return call_node(c, "admin_resetDerivationPipeline", "[]", left_ms);
    case STAGE_RECOVER_MODE:
        return call_node(c, "admin_setRecoverMode", c->job.cmd.recover_mode != 0 ? "[true]" : "[false]", left_ms);
    case STAGE_START:
        return call_start(c, left_ms);
    case STAGE_ASK_ACTIVE:
        return call_node(c, "admin_sequencerActive", "[]", left_ms);
    case STAGE_STOP:
    default:
        return call_node(c, "admin_stopSequencer", "[]", left_ms);
    }
}

void command_make_call(struct commands *c, uint64_t now_ns)
{
    /* A start is retried until its deadline, and op-node may restart and forget the mode between two tries. */
    if (c->stage == STAGE_START && c->job.cmd.recover_mode != 0 && !c->has_set_recover_mode)
        c->stage = STAGE_RECOVER_MODE;
    c->has_set_recover_mode = false;
    /* Never start the sequencer after the command's deadline. This process may have been suspended while another node
     * became leader, and not every consensus client checks leadership before it starts. */
    if (c->stage == STAGE_START && now_ns >= c->job.cmd.deadline_mono_ns) {
        command_finish(c, NODE_TIMEOUT, NODE_DONT_KNOW, "too late to start the sequencer", now_ns);
        return;
    }
    if (command_is_for_other_chain(c)) {
        command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, "op-node follows another chain", now_ns);
        return;
    }
    c->asked_ns = now_ns;
    c->call = make_call(c, remaining_ms(c, now_ns));
    if (c->call == NULL)
        command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, "out of memory", now_ns);
}
