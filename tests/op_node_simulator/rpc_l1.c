/* The JSON-RPC of this node's L1 endpoint. */
#include "shared/base/clock.h"
#include "tests/op_node_simulator/sim.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static uint64_t shown_head(const struct sim *s)
{
    return s->mis.value[SW_l1_rpc_stuck] ? s->stuck_l1_head : l1_head(&s->l1, clock_wall_ms());
}

static void answer_block(const struct sim *s, struct rpc_call *call, uint64_t number)
{
    const struct l1 *l1 = s->mis.value[SW_l1_rpc_stuck] ? &s->stuck_l1 : &s->l1;
    if (number > shown_head(s)) {
        rpc_result(call, "null");
        return;
    }
    uint8_t hash[32];
    char text[HASH_TEXT_BYTES], parent[HASH_TEXT_BYTES], out[256];
    l1_hash(l1, number, hash);
    hash_to_text(hash, text);
    l1_hash(l1, number - 1, hash);
    hash_to_text(hash, parent);
    snprintf(out, sizeof out,
             "{\"number\":\"0x%" PRIx64 "\",\"hash\":\"%s\",\"parentHash\":\"%s\",\"timestamp\":\"0x%" PRIx64 "\"}",
             number, text, parent, l1_timestamp(l1, number));
    rpc_result(call, out);
}

static void do_block_by_number(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span item, full;
    if (!rpc_param(call, params, 0, &item) || !rpc_param(call, params, 1, &full))
        return;
    if (json_span_is_string(item, "latest"))
        answer_block(s, call, shown_head(s));
    else if (item.len > 4 && memcmp(item.at, "\"0x", 3) == 0)
        answer_block(s, call, strtoull(item.at + 1, NULL, 16));
    else
        rpc_error(call, RPC_ERR_PARAMS, "invalid argument 0: neither latest nor a 0x number");
}

static void do_block_number(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    rpc_result_quantity(call, shown_head(s));
}

static void do_chain_id(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    rpc_result_quantity(call, (uint64_t)s->mis.value[SW_l1_rpc_chain_id]);
}

static void do_balance(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span address;
    char out[48];
    if (!rpc_param(call, params, 0, &address))
        return;
    const bool is_batcher = json_span_is_string(address, "0x00000000000000000000000000000000000000b1");
    const uint64_t gwei = is_batcher ? (uint64_t)s->mis.value[SW_batcher_gwei] : 0;
    /* The number of wei can exceed 64 bits, so its lowest 32 are computed apart. */
    const uint64_t low = (gwei & UINT32_MAX) * 1000000000, high = (gwei >> 32) * 1000000000 + (low >> 32);
    if (high != 0)
        snprintf(out, sizeof out, "\"0x%" PRIx64 "%08" PRIx64 "\"", high, low & UINT32_MAX);
    else
        snprintf(out, sizeof out, "\"0x%" PRIx64 "\"", low);
    rpc_result(call, out);
}

const struct rpc_method rpc_l1_methods[] = {
    {"eth_blockNumber", do_block_number},
    {"eth_getBlockByNumber", do_block_by_number},
    {"eth_getBalance", do_balance},
    {"eth_chainId", do_chain_id},
    {NULL, NULL},
};
