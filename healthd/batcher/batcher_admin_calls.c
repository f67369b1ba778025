#include "healthd/batcher/batcher_admin_calls.h"

#include "shared/base/log.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CALL_TIMEOUT_MS 5000
/* The codes that JSON-RPC defines for a call that can never succeed, such as one of a method that is not served. */
#define DEFINED_ERROR_FIRST (-32699)
#define DEFINED_ERROR_LAST (-32600)

void batcher_calls_set_throttle(struct batcher_calls *b, const struct batcher_throttle *throttle)
{
    if (memcmp(&b->throttle, throttle, sizeof *throttle) != 0)
        b->throttle_due_ns = 0;
    b->throttle = *throttle;
}

void batcher_calls_note_command(struct batcher_calls *b, const struct msg_node_cmd *cmd)
{
    if (cmd->verb == NODE_CMD_START || cmd->verb == NODE_CMD_TAKEOVER || cmd->verb == NODE_CMD_START_ON_OWN_HEAD)
        b->throttle_due_ns = 0;
}

static void on_throttled(void *ctx, const struct rpc_answer *a)
{
    struct batcher_calls *b = ctx;
    b->throttle_call = NULL;
    if (a->rc == NODE_OK || a->code != 0)
        b->miner_answered(b->ctx, a->code >= DEFINED_ERROR_FIRST && a->code <= DEFINED_ERROR_LAST ? a->code : 0);
}

uint64_t batcher_calls_tick(struct batcher_calls *b, uint64_t now_ns)
{
    /* New limits wait for the call in progress, which could otherwise overtake them. */
    if (!b->throttle.is_set || b->config->is_witness || b->config->is_replica || b->throttle_call != NULL)
        return UINT64_MAX;
    if (now_ns >= b->throttle_due_ns) {
        char params[64];
        snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",\"0x%" PRIx64 "\"]", b->throttle.tx_bytes,
                 b->throttle.block_bytes);
        b->throttle_due_ns = now_ns + THROTTLE_REPEAT_MS * MS_NS;
        b->throttle_call = rpc_start(b->outbound, b->config->execution_rpc, "miner_setMaxDASize", params,
                                     CALL_TIMEOUT_MS, on_throttled, b);
    }
    return b->throttle_due_ns;
}

static void on_flushed(void *ctx, const struct rpc_answer *a)
{
    struct batcher_calls *b = ctx;
    b->flush_call = NULL;
    if (a->rc != NODE_OK)
        LOG_WARN("op-batcher did not accept admin_flushBatcher", LOG_S("text", a->text));
}

void batcher_calls_flush(struct batcher_calls *b)
{
    if (b->config->batcher_rpc[0] == '\0')
        return;
    rpc_cancel(b->flush_call);
    b->flush_call =
        rpc_start(b->outbound, b->config->batcher_rpc, "admin_flushBatcher", "[]", CALL_TIMEOUT_MS, on_flushed, b);
}

void batcher_calls_cancel(struct batcher_calls *b)
{
    rpc_cancel(b->throttle_call);
    rpc_cancel(b->flush_call);
    b->throttle_call = b->flush_call = NULL;
}
