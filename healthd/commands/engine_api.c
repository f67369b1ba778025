#include "healthd/commands/engine_api.h"

#include "shared/payload/hex.h"
#include "shared/payload/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_HASH "0x0000000000000000000000000000000000000000000000000000000000000000"
#define ERROR_UNSUPPORTED_FORK (-38005)

struct engine_versions {
    unsigned new_payload, forkchoice_updated;
};

/* Chooses the Engine API method versions for a block. An execution client accepts each version only for the blocks of
 * certain forks. */
static struct engine_versions find_versions(const struct payload_view *block)
{
    if (block->header.payload_version < PAYLOAD_V3)
        return (struct engine_versions){2, 2};
    /* Either field marks a block of the Amsterdam fork. Some op-geth versions implement its slot number, but not yet
     * its access list. */
    if (payload_view_has_field(block, "slotNumber") || payload_view_has_field(block, "blockAccessList"))
        return (struct engine_versions){5, 4};
    return (struct engine_versions){block->header.payload_version, 3};
}

static struct rpc_call *call(struct outbound *h, const struct config_healthd *config, const char *method,
                             const char *params, uint64_t timeout_ms, rpc_done_fn done, void *ctx)
{
    return rpc_start(h, config->engine_rpc, method, params, timeout_ms, done, ctx);
}

struct rpc_call *engine_new_payload(struct outbound *h, const struct config_healthd *config,
                                    const struct payload_view *block, uint64_t timeout_ms, rpc_done_fn done, void *ctx)
{
    const unsigned version = find_versions(block).new_payload;
    char root[2 * HASH_SIZE], rest[2 * HASH_SIZE + 16] = "", method[48];
    size_t len = 0;
    char *payload = payload_record_to_bare_json(block, &len);
    char *params = payload != NULL ? malloc(len + sizeof rest) : NULL;
    struct rpc_call *started = NULL;
    hex_encode(block->header.parent_beacon_root, HASH_SIZE, root);
    if (version >= 3) /* L2 blocks have no blob hashes and no execution requests, so both lists are empty. */
        snprintf(rest, sizeof rest, ",[],\"0x%.*s\"%s", (int)sizeof root, root, version >= 4 ? ",[]" : "");
    snprintf(method, sizeof method, "engine_newPayloadV%u", version);
    if (params != NULL) {
        snprintf(params, len + sizeof rest, "[%s%s]", payload, rest);
        started = call(h, config, method, params, timeout_ms, done, ctx);
    }
    free(payload);
    free(params);
    return started;
}

struct rpc_call *engine_update_forkchoice(struct outbound *h, const struct config_healthd *config,
                                          const struct payload_view *block, uint64_t timeout_ms, rpc_done_fn done,
                                          void *ctx)
{
    char hash[2 * HASH_SIZE], params[320], method[48];
    hex_encode(block->header.block_hash, HASH_SIZE, hash);
    /* Zero hashes leave the safe and finalized blocks as op-node has set them. */
    snprintf(params, sizeof params,
             "[{\"headBlockHash\":\"0x%.*s\",\"safeBlockHash\":\"" NO_HASH "\",\"finalizedBlockHash\":\"" NO_HASH
             "\"},null]",
             (int)sizeof hash, hash);
    snprintf(method, sizeof method, "engine_forkchoiceUpdatedV%u", find_versions(block).forkchoice_updated);
    return call(h, config, method, params, timeout_ms, done, ctx);
}

bool engine_read_answer(const struct rpc_answer *a, char *ret_text, size_t size)
{
    const cJSON *inner = cJSON_GetObjectItemCaseSensitive(a->result, "payloadStatus");
    const cJSON *payload_status = inner != NULL ? inner : a->result;
    const char *status = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(payload_status, "status"));
    const char *reason = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(payload_status, "validationError"));
    if (a->http_status == 401 || a->http_status == 403)
        snprintf(ret_text, size, "--engine.rpc rejects the JWT: check --engine.jwt-secret and the clock");
    else if (a->code == ERROR_UNSUPPORTED_FORK)
        snprintf(ret_text, size, "--engine.rpc needs another Engine API version for this fork: upgrade op-conductor");
    else if (a->rc != NODE_OK)
        snprintf(ret_text, size, "--engine.rpc: %s", a->text);
    else
        snprintf(ret_text, size, "--engine.rpc reports the block as %s %s", status != NULL ? status : "nothing",
                 reason != NULL ? reason : "");
    return a->rc == NODE_OK && status != NULL && strcmp(status, "VALID") == 0;
}
