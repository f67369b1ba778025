#include "healthd/checks/empty_blocks_watch.h"

#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static void on_pool(void *ctx, const struct rpc_answer *a);

static void ask_pool(struct empty_blocks_watch *w)
{
    const char *url = w->uses_peer_check_url ? w->config->el_p2p_rpc : w->config->execution_rpc;
    if (w->pool_call == NULL)
        w->pool_call = rpc_start(w->outbound, url, "txpool_status", "[]", EMPTY_BLOCKS_POLL_MS, on_pool, w);
}

static void on_pool(void *ctx, const struct rpc_answer *a)
{
    struct empty_blocks_watch *w = ctx;
    const struct config_healthd *c = w->config;
    const bool has_other_url = c->el_p2p_rpc[0] != '\0' && strcmp(c->el_p2p_rpc, c->execution_rpc) != 0;
    uint64_t pending;
    w->pool_call = NULL;
    if (a->rc == NODE_OK && rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "pending"), &pending) == 0) {
        w->txpool = TXPOOL_OK;
        if (w->wants_pool_size)
            empty_blocks_note_pool(&w->blocks, pending);
    } else if (rpc_is_final(a) && has_other_url && !w->uses_peer_check_url) {
        w->uses_peer_check_url = true;
        ask_pool(w);
        return;
    } else {
        w->txpool = rpc_is_final(a) ? TXPOOL_REJECTED : TXPOOL_UNREACHABLE;
        w->uses_peer_check_url = false;
    }
    w->wants_pool_size = false;
    if (w->txpool == TXPOOL_REJECTED)
        empty_blocks_reset(&w->blocks);
    const uint64_t pause_ms = w->txpool == TXPOOL_UNREACHABLE ? EMPTY_BLOCKS_POLL_MS : EMPTY_BLOCKS_PROBE_MS;
    w->next_probe_ns = clock_mono_ns() + pause_ms * MS_NS;
}

static void note_block(struct empty_blocks_watch *w, const struct block_sample *block, const cJSON *transactions,
                       uint64_t now_ns)
{
    if (w->txpool == TXPOOL_REJECTED || !empty_blocks_note_block(&w->blocks, block, transactions, now_ns))
        return;
    w->wants_pool_size = true;
    ask_pool(w);
}

static void on_block(void *ctx, const struct rpc_answer *a)
{
    struct empty_blocks_watch *w = ctx;
    const cJSON *list = a->rc == NODE_OK ? cJSON_GetObjectItemCaseSensitive(a->result, "transactions") : NULL;
    w->block_call = NULL;
    /* A call that got no response says nothing about the block, and neither starts nor ends a warning. */
    if (a->http_status != 0)
        note_block(w, &w->inspected, cJSON_IsArray(list) ? list : NULL, clock_mono_ns());
}

static void sample_block(struct empty_blocks_watch *w, const struct round_facts *f, uint64_t now_ns)
{
    const struct block_sample block = {.number = f->el_head.number,
                                       .transactions = f->el_transactions,
                                       .bytes = f->el_bytes,
                                       .starts_epoch = f->el_head.number == f->status.epoch_start};
    char params[48];
    if (!empty_blocks_plan_inspection(&w->blocks, &block, now_ns)) {
        note_block(w, &block, NULL, now_ns);
        return;
    }
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",true]", block.number);
    w->inspected = block;
    w->block_call = rpc_start(w->outbound, w->config->execution_rpc, "eth_getBlockByNumber", params,
                              EMPTY_BLOCKS_POLL_MS, on_block, w);
}

void empty_blocks_watch_note_check(struct empty_blocks_watch *w, const struct round_facts *f, uint64_t now_ns)
{
    const bool has_head = hash_is_known(f->el_head.hash);
    /* An execution client that gives no head may be restarting, perhaps with other APIs. */
    if (!has_head)
        w->next_probe_ns = 0;
    if (w->txpool == TXPOOL_UNCHECKED || (has_head && now_ns >= w->next_probe_ns))
        ask_pool(w);
    if (f->active == NODE_YES && w->txpool != TXPOOL_REJECTED && w->block_call == NULL)
        sample_block(w, f, now_ns);
}

void empty_blocks_watch_cancel(struct empty_blocks_watch *w)
{
    rpc_cancel(w->block_call);
    rpc_cancel(w->pool_call);
    w->block_call = w->pool_call = NULL;
}
