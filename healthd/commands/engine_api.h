/* Gives a block to the execution client past op-node: see --engine.rpc. */
#ifndef OC_HEALTHD_COMMANDS_ENGINE_API_H
#define OC_HEALTHD_COMMANDS_ENGINE_API_H

#include "healthd/rpc/jsonrpc.h"

#include "shared/config/worker_config.h"
#include "shared/payload/record.h"

/* Like rpc_start. The first makes the client execute the block, and the second makes that its head. */
struct rpc_call *engine_new_payload(struct outbound *h, const struct config_healthd *config,
                                    const struct payload_view *block, uint64_t timeout_ms, rpc_done_fn done, void *ctx);
struct rpc_call *engine_update_forkchoice(struct outbound *h, const struct config_healthd *config,
                                          const struct payload_view *block, uint64_t timeout_ms, rpc_done_fn done,
                                          void *ctx);

/* Whether either has succeeded. If not, ret_text says why. */
bool engine_read_answer(const struct rpc_answer *a, char *ret_text, size_t size);

#endif
