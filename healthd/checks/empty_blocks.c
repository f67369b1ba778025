#include "healthd/checks/empty_blocks.h"

#include "shared/base/time_limits.h"

void empty_blocks_reset(struct empty_blocks *e)
{
    e->run = (struct empty_run){0};
}

bool empty_blocks_note_block(struct empty_blocks *e, const struct block_sample *block, uint64_t now_ns)
{
    struct empty_run *run = &e->run;
    /* Ignore a block whose transaction count is unknown. Also ignore the block of the previous call: the chain has not
     * advanced, and a transaction pool that grows during a stall says nothing about empty blocks. */
    if (block->transactions == 0 || block->number == run->last)
        return false;
    /* A block counts as empty if it holds only deposits, but its transaction count does not tell deposits from other
     * transactions. User deposits are always in the first block of an epoch. Such a block is therefore assumed to be
     * empty, provided that the previously sampled block was certainly empty. */
    const bool may_be_deposits = block->starts_epoch && run->first != 0 && !run->is_last_assumed;
    if (block->number < run->last || (block->transactions > 1 && !may_be_deposits)) {
        empty_blocks_reset(e);
        return false;
    }
    if (run->first == 0)
        run->first = block->number;
    run->last = block->number;
    run->is_last_assumed = block->transactions > 1;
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

void empty_blocks_note_rejection(struct empty_blocks *e, uint64_t now_ns)
{
    empty_blocks_reset(e);
    e->next_poll_ns = now_ns + EMPTY_BLOCKS_RETRY_MS * MS_NS;
}

uint64_t empty_blocks_count(const struct empty_blocks *e)
{
    return e->run.rises >= EMPTY_BLOCKS_RISES ? e->run.last - e->run.first + 1 : 0;
}
