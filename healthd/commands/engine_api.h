/* Imports a block directly into the execution client through --engine.rpc, bypassing op-node. */
#ifndef OC_HEALTHD_COMMANDS_ENGINE_API_H
#define OC_HEALTHD_COMMANDS_ENGINE_API_H

#include "healthd/rpc/jsonrpc.h"

#include "shared/config/worker_config.h"
#include "shared/payload/record.h"

/* Starts an engine_newPayload call, which makes the execution client execute the block. Returns NULL if out of
 * memory. */
struct rpc_call *engine_new_payload(struct outbound *h, const struct config_healthd *config,
                                    const struct payload_view *block, uint64_t timeout_ms, rpc_done_fn done, void *ctx);
/* Starts an engine_forkchoiceUpdated call, which makes the block the execution client's head. Returns NULL if out of
 * memory. */
struct rpc_call *engine_update_forkchoice(struct outbound *h, const struct config_healthd *config,
                                          const struct payload_view *block, uint64_t timeout_ms, rpc_done_fn done,
                                          void *ctx);

/* Returns true if the response to engine_new_payload or engine_update_forkchoice has the status VALID. Otherwise
 * ret_text has the reason. */
bool engine_read_answer(const struct rpc_answer *a, char *ret_text, size_t size);

#endif
