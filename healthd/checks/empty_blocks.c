#include "healthd/checks/empty_blocks.h"

#include "healthd/rpc/jsonrpc.h"
#include "shared/base/time_limits.h"

#include <string.h>

/* The sequencer itself appends a post-execution transaction. */
enum { TYPE_DYNAMIC_FEE = 0x02, TYPE_POST_EXECUTION = 0x7d, TYPE_DEPOSIT = 0x7e };

void empty_blocks_reset(struct empty_blocks *e)
{
    e->run = (struct empty_run){0};
}

/* Returns 0 for a field that is missing or malformed. */
static uint64_t read_quantity(const cJSON *transaction, const char *key)
{
    uint64_t value;
    return rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(transaction, key), &value) == 0 ? value : 0;
}

/* op-rbuilder signs all of its transactions with one key, and they pay no priority fee. Some chains let users pay none
 * either, so only the first such sender in a run of empty blocks is taken for the builder. */
static bool is_from_pool(struct empty_run *run, const cJSON *transaction)
{
    const uint64_t type = read_quantity(transaction, "type");
    const char *from = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(transaction, "from"));
    if (type == TYPE_DEPOSIT || type == TYPE_POST_EXECUTION)
        return false;
    if (type != TYPE_DYNAMIC_FEE || read_quantity(transaction, "maxPriorityFeePerGas") != 0 || from == NULL ||
        strlen(from) != sizeof run->builder - 1)
        return true;
    if (run->builder[0] == '\0')
        memcpy(run->builder, from, sizeof run->builder);
    return strcmp(run->builder, from) != 0;
}

static bool has_any_from_pool(struct empty_run *run, const cJSON *transactions)
{
    /* The first transaction is always the L1 attributes deposit. */
    for (const cJSON *item = transactions->child; item != NULL; item = item->next)
        if (item != transactions->child && is_from_pool(run, item))
            return true;
    return false;
}

bool empty_blocks_plan_inspection(struct empty_blocks *e, const struct block_sample *block, uint64_t now_ns)
{
    if (block->transactions <= 1 || block->transactions > EMPTY_BLOCKS_INSPECT_MAX_TRANSACTIONS ||
        block->bytes > EMPTY_BLOCKS_INSPECT_MAX_BYTES || block->number == e->run.last)
        return false;
    /* During a run, every sample is inspected, because a single transaction from the pool ends the run. */
    if (e->run.first == 0 && now_ns < e->next_inspection_ns)
        return false;
    e->next_inspection_ns = now_ns + EMPTY_BLOCKS_POLL_MS * MS_NS;
    return true;
}

bool empty_blocks_note_block(struct empty_blocks *e, const struct block_sample *block, const cJSON *transactions,
                             uint64_t now_ns)
{
    struct empty_run *run = &e->run;
    /* Ignore a block whose transaction count is unknown. Also ignore the block of the previous call: the chain has not
     * advanced, and a transaction pool that grows during a stall says nothing about empty blocks. */
    if (block->transactions == 0 || block->number == run->last)
        return false;
    const bool is_empty = transactions != NULL ? !has_any_from_pool(run, transactions) : block->transactions == 1;
    /* User deposits are always in the first block of an epoch, and can make it too large to inspect. Such a block is
     * assumed to be empty, provided that the previously sampled block was certainly empty. */
    const bool may_be_deposits =
        transactions == NULL && block->starts_epoch && run->first != 0 && !run->is_last_assumed;
    if (block->number < run->last || (!is_empty && !may_be_deposits)) {
        empty_blocks_reset(e);
        return false;
    }
    if (run->first == 0)
        run->first = block->number;
    run->last = block->number;
    run->is_last_assumed = !is_empty;
    if (now_ns < e->next_poll_ns)
        return false;
    e->next_poll_ns = now_ns + EMPTY_BLOCKS_POLL_MS * MS_NS;
    return true;
}

void empty_blocks_note_pool(struct empty_blocks *e, uint64_t pending)
{
    struct empty_run *run = &e->run;
    if (run->first == 0) /* The run of empty blocks ended while txpool_status was in progress. */
        return;
    if (!run->has_pool || pending <= run->pool_min) {
        run->has_pool = true;
        run->pool_min = run->pool_max = pending;
        run->rises = 0;
    } else if (pending > run->pool_max) {
        run->pool_max = pending;
        run->rises++;
    }
}

uint64_t empty_blocks_count(const struct empty_blocks *e)
{
    return e->run.rises >= EMPTY_BLOCKS_RISES ? e->run.last - e->run.first + 1 : 0;
}
