/* The calls that healthd makes for a managed op-batcher: it passes op-batcher's throttling on to this node's execution
 * client, and flushes this node's op-batcher. */
#ifndef OC_HEALTHD_BATCHER_BATCHER_ADMIN_CALLS_H
#define OC_HEALTHD_BATCHER_BATCHER_ADMIN_CALLS_H

#include "healthd/rpc/jsonrpc.h"
#include "shared/config/worker_config.h"

/* An execution client forgets the limits when it restarts, so they are repeated. */
#define THROTTLE_REPEAT_MS 10000

/* The owner sets the first four fields, and zeroes the others. */
struct batcher_calls {
    struct outbound *outbound;
    const struct config_healthd *config;
    /* Called for each answer to miner_setMaxDASize. `error` is 0, or the code of an error that JSON-RPC defines. */
    void (*miner_answered)(void *ctx, int64_t error);
    void *ctx;
    struct batcher_throttle throttle;
    uint64_t throttle_due_ns;
    struct rpc_call *throttle_call, *flush_call;
};

void batcher_calls_set_throttle(struct batcher_calls *b, const struct batcher_throttle *throttle);
/* Repeats the limits at once if the command starts the sequencer, whose execution client may have just restarted. */
void batcher_calls_note_command(struct batcher_calls *b, const struct msg_node_cmd *cmd);
void batcher_calls_flush(struct batcher_calls *b);
/* Makes the call that is due, and returns when the next one is. */
uint64_t batcher_calls_tick(struct batcher_calls *b, uint64_t now_ns);
void batcher_calls_cancel(struct batcher_calls *b);

#endif
