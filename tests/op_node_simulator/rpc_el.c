/* The execution client's JSON-RPC. */
#include "shared/payload/json.h"
#include "shared/payload/record.h"
#include "tests/op_node_simulator/derivation.h"

#include <cjson/cJSON.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EMPTY_UNCLES "0x1dcc4de8dec75d7aab85b567b6ccd41ad312451b948a7413f0a142fd40d49347"

static void do_block_number(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    rpc_result_quantity(call, chain_head(s->chain)->number);
}

/* Members of an execution payload under the names that a header has. */
static const char *const RENAMED[][2] = {
    {"blockHash", "hash"},
    {"blockNumber", "number"},
    {"prevRandao", "mixHash"},
    {"feeRecipient", "miner"},
    {"parentHash", "parentHash"},
    {"stateRoot", "stateRoot"},
    {"receiptsRoot", "receiptsRoot"},
    {"logsBloom", "logsBloom"},
    {"gasLimit", "gasLimit"},
    {"gasUsed", "gasUsed"},
    {"timestamp", "timestamp"},
    {"extraData", "extraData"},
    {"baseFeePerGas", "baseFeePerGas"},
    {"blobGasUsed", "blobGasUsed"},
    {"excessBlobGas", "excessBlobGas"},
    {"withdrawalsRoot", "withdrawalsRoot"},
};

/* One hash for each transaction, as op-geth answers when full transactions are not requested. */
static cJSON *transaction_hashes(const struct block_ref *b)
{
    cJSON *list = cJSON_CreateArray();
    for (uint32_t i = 0; i < b->transactions; i++) {
        uint8_t hash[32];
        char text[HASH_TEXT_BYTES];
        memcpy(hash, b->hash, sizeof hash);
        memcpy(hash, &i, sizeof i);
        hash_to_text(hash, text);
        cJSON_AddItemToArray(list, cJSON_CreateString(text));
    }
    return list;
}

static char *header_json(const struct block_ref *b, struct json_span envelope, size_t record_len)
{
    struct json_span payload, value;
    if (json_member(envelope, "executionPayload", &payload) != 0 || payload.at == NULL)
        return NULL;
    char size_text[32];
    cJSON *o = cJSON_CreateObject();
    for (size_t i = 0; i < sizeof RENAMED / sizeof RENAMED[0]; i++) {
        if (json_member(payload, RENAMED[i][0], &value) != 0 || value.at == NULL || value.len < 2)
            continue;
        char *text = strndup(value.at, value.len);
        if (text == NULL)
            abort();
        cJSON_AddRawToObject(o, RENAMED[i][1], text);
        free(text);
    }
    if (json_member(envelope, "parentBeaconBlockRoot", &value) == 0 && value.at != NULL) {
        char *text = strndup(value.at, value.len);
        if (text == NULL)
            abort();
        cJSON_AddRawToObject(o, "parentBeaconBlockRoot", text);
        free(text);
    }
    snprintf(size_text, sizeof size_text, "0x%zx", record_len);
    cJSON_AddStringToObject(o, "sha3Uncles", EMPTY_UNCLES);
    cJSON_AddStringToObject(o, "difficulty", "0x0");
    cJSON_AddStringToObject(o, "nonce", "0x0000000000000000");
    cJSON_AddStringToObject(o, "size", size_text);
    cJSON *hash = cJSON_GetObjectItemCaseSensitive(o, "stateRoot");
    cJSON_AddItemToObject(o, "transactionsRoot", cJSON_Duplicate(hash, 1));
    cJSON_AddItemToObject(o, "uncles", cJSON_CreateArray());
    cJSON_AddItemToObject(o, "transactions", transaction_hashes(b));
    char *text = cJSON_PrintUnformatted(o);
    cJSON_Delete(o);
    return text;
}

static void answer_block(struct sim *s, struct rpc_call *call, const struct block_ref *b)
{
    size_t record_len = 0, len = 0;
    uint8_t *record = b != NULL ? chain_read_record(s->chain, b->number, &record_len) : NULL;
    struct payload_view view;
    if (record == NULL) {
        rpc_result(call, "null");
        return;
    }
    char *envelope = payload_view_open(record, record_len, &view) == 0 ? payload_record_to_json(&view, &len) : NULL;
    rpc_result_take(call, envelope ? header_json(b, (struct json_span){envelope, len}, record_len) : NULL);
    free(envelope);
    free(record);
}

void rpc_el_block_by_number(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span item, full;
    if (!rpc_param(call, params, 0, &item) || !rpc_param(call, params, 1, &full))
        return;
    if (json_span_is_string(item, "latest") || json_span_is_string(item, "pending"))
        answer_block(s, call, chain_head(s->chain));
    else if (json_span_is_string(item, "safe"))
        answer_block(s, call, derivation_safe_head(s->derivation));
    else if (json_span_is_string(item, "finalized"))
        answer_block(s, call, derivation_finalized_head(s->derivation));
    else if (json_span_is_string(item, "earliest"))
        answer_block(s, call, chain_by_number(s->chain, 0));
    else if (item.len > 4 && memcmp(item.at, "\"0x", 3) == 0)
        answer_block(s, call, chain_by_number(s->chain, strtoull(item.at + 1, NULL, 16)));
    else
        rpc_error(call, RPC_ERR_PARAMS, "invalid argument 0: neither a tag nor a 0x number");
}

void rpc_el_block_by_hash(struct sim *s, struct rpc_call *call, struct json_span params)
{
    uint8_t hash[32];
    if (rpc_param_hash(call, params, 0, hash))
        answer_block(s, call, chain_by_hash(s->chain, hash));
}

static void do_syncing(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    if (s->mis.value[SW_el_syncing])
        rpc_result(call, "{\"startingBlock\":\"0x0\",\"currentBlock\":\"0x1\",\"highestBlock\":\"0x100\"}");
    else
        rpc_result_bool(call, false);
}

void rpc_el_chain_id(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)s;
    (void)params;
    rpc_result_quantity(call, 901);
}

static void do_peer_count(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    rpc_result_quantity(call, (uint64_t)s->mis.value[SW_peers_connected]);
}

static void do_admin_peers(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    cJSON *list = cJSON_CreateArray();
    for (int64_t i = 0; i < s->mis.value[SW_peers_connected]; i++)
        cJSON_AddItemToArray(list, cJSON_CreateObject());
    rpc_result_take(call, cJSON_PrintUnformatted(list));
    cJSON_Delete(list);
}

static void do_pool_status(struct sim *s, struct rpc_call *call, struct json_span params)
{
    char text[64];
    (void)params;
    snprintf(text, sizeof text, "{\"pending\":\"0x%" PRIx64 "\",\"queued\":\"0x0\"}",
             (uint64_t)s->mis.value[SW_pool_growth] * chain_head(s->chain)->number);
    rpc_result(call, text);
}

enum el_kind { EL_SILENT, EL_GETH, EL_RETH, EL_OLD_RETH };

static void do_client_version(struct sim *s, struct rpc_call *call, struct json_span params)
{
    const int64_t kind = s->mis.value[SW_el_kind];
    (void)params;
    if (kind == EL_SILENT)
        rpc_result_version(s, call, "op-node-sim");
    else
        rpc_result_version(s, call, kind == EL_GETH ? "Geth/op-node-sim" : "reth/op-node-sim");
}

static void refuse_method(struct rpc_call *call)
{
    rpc_error(call, -32601, "the method does not exist/is not available");
}

static void do_chain_config(struct sim *s, struct rpc_call *call, struct json_span params)
{
    char fork[48] = "", text[96];
    (void)params;
    if (s->mis.value[SW_el_jovian_time] != 0)
        snprintf(fork, sizeof fork, ",\"jovianTime\":%" PRId64, s->mis.value[SW_el_jovian_time]);
    snprintf(text, sizeof text, "{\"chainId\":901%s}", fork);
    if (s->mis.value[SW_el_kind] == EL_SILENT)
        refuse_method(call);
    else
        rpc_result(call, text);
}

static void do_config(struct sim *s, struct rpc_call *call, struct json_span params)
{
    const int64_t time_s = s->mis.value[SW_el_kind] == EL_RETH ? s->mis.value[SW_el_jovian_time] : 0;
    const bool is_upcoming = time_s > (int64_t)(chain_head(s->chain)->slot_ms / 1000);
    char next[48] = "null", text[192];
    (void)params;
    if (is_upcoming)
        snprintf(next, sizeof next, "{\"activationTime\":%" PRId64 "}", time_s);
    snprintf(text, sizeof text, "{\"current\":{\"activationTime\":%" PRId64 "},\"next\":%s,\"last\":%s}",
             is_upcoming ? 0 : time_s, next, next);
    if (s->mis.value[SW_el_kind] == EL_SILENT)
        refuse_method(call);
    else
        rpc_result(call, text);
}

static void do_set_max_da_size(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span limits[2];
    if (s->mis.value[SW_no_miner_api]) {
        refuse_method(call);
    } else if (rpc_param(call, params, 0, &limits[0]) && rpc_param(call, params, 1, &limits[1])) {
        for (size_t i = 0; i < 2; i++)
            s->max_da_size[i] = strtoull(limits[i].at + 1, NULL, 16);
        rpc_result_bool(call, true);
    }
}

/* The only contract is the L1Block predeploy, and its only function is batcherHash(). */
static void do_call(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span item, to, data;
    (void)s;
    if (!rpc_param(call, params, 0, &item))
        return;
    if (json_member(item, "to", &to) == 0 && json_span_is_string(to, "0x4200000000000000000000000000000000000015") &&
        json_member(item, "data", &data) == 0 && json_span_is_string(data, "0xe81b2c6d"))
        rpc_result(call, "\"0x00000000000000000000000000000000000000000000000000000000000000b1\"");
    else
        rpc_result(call, "\"0x\"");
}

const struct rpc_method rpc_el_methods[] = {
    {"eth_blockNumber", do_block_number},
    {"eth_getBlockByNumber", rpc_el_block_by_number},
    {"eth_getBlockByHash", rpc_el_block_by_hash},
    {"eth_call", do_call},
    {"eth_syncing", do_syncing},
    {"eth_chainId", rpc_el_chain_id},
    {"eth_config", do_config},
    {"debug_chainConfig", do_chain_config},
    {"net_peerCount", do_peer_count},
    {"admin_peers", do_admin_peers},
    {"txpool_status", do_pool_status},
    {"web3_clientVersion", do_client_version},
    {"miner_setMaxDASize", do_set_max_da_size},
    {NULL, NULL},
};
