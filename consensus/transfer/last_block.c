#include "consensus/transfer/last_block.h"

#include "consensus/dispatch_messages.h"
#include "consensus/node.h"
#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

void last_block_request(struct node *n, const struct msg_last_block *request)
{
    n->last_block = (struct last_block){.term = request->is_wanted != 0 ? request->term : 0};
    n->is_dirty = true;
}

static bool close_relay(struct node *n, struct last_block *b, uint64_t term)
{
    if (b->term != term || b->committed_ms != 0)
        return false;
    b->committed_ms = clock_mono_ms();
    publish_page(n);
    return true;
}

void last_block_on_commit(struct node *n, uint64_t term)
{
    const struct msg_last_block done = {.term = term};
    (void)close_relay(n, &n->members.last_block, term);
    if (close_relay(n, &n->last_block, term))
        channels_send_supervisor(n->channels, MSG_LAST_BLOCK_DONE, 0, &done, -1);
}

uint64_t last_block_relay_opens_ms(const struct last_block *b, uint64_t term)
{
    return b->term == term && b->committed_ms != 0 ? b->committed_ms + LIMIT_RELAY_CLOSED_MS : 0;
}
