#include "consensus/transfer/last_block.h"

#include "consensus/core/core.h"
#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

void last_block_request(struct core *core, struct last_blocks *last_blocks, const struct msg_last_block *request)
{
    last_blocks->for_transfer = (struct last_block){.term = request->is_wanted != 0 ? request->term : 0};
    core_mark_dirty(core);
}

void last_block_request_for_membership(struct last_blocks *last_blocks, uint64_t term)
{
    last_blocks->for_membership.term = term;
}

void last_block_cancel_for_membership(struct core *core, struct last_blocks *last_blocks)
{
    /* The shared page is telling the flashblocks relay not to forward, so it must be published again. */
    if (last_blocks->for_membership.committed_ms != 0)
        core_mark_dirty(core);
    last_blocks->for_membership = (struct last_block){0};
}

static bool close_relay(struct core *core, struct last_block *b, uint64_t term)
{
    if (b->term != term || b->committed_ms != 0)
        return false;
    b->committed_ms = clock_mono_ms();
    core_publish_page(core);
    return true;
}

void last_block_on_commit(struct core *core, struct last_blocks *last_blocks, uint64_t term)
{
    const struct msg_last_block done = {.term = term};
    (void)close_relay(core, &last_blocks->for_membership, term);
    if (close_relay(core, &last_blocks->for_transfer, term))
        core_send_supervisor(core, MSG_LAST_BLOCK_DONE, 0, &done, -1);
}

uint64_t last_block_relay_opens_ms(const struct last_block *b, uint64_t term)
{
    return b->term == term && b->committed_ms != 0 ? b->committed_ms + LIMIT_RELAY_CLOSED_MS : 0;
}
