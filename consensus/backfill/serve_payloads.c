#include "consensus/backfill/serve_payloads.h"

#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"

static bool has_room_for(const struct payload_requests *requests, uint64_t member_id)
{
    unsigned own = 0;
    for (unsigned i = 0; i < requests->count; i++)
        if (requests->list[i].member_id == member_id)
            own++;
    return requests->count < PAYLOAD_REQUESTS_MAX && own < FETCH_BLOCKS_MAX;
}

void serve_on_request(struct core *core, struct backfill *backfill, uint64_t from_id, const struct block_id *block)
{
    struct payload_requests *requests = &backfill->requests;
    struct entry *e = NULL;
    if (block_index_history_has(state_block_index(core->state), block) && has_room_for(requests, from_id) &&
        retained_read(core, block, &e) == 0) {
        requests->list[requests->count].member_id = from_id;
        requests->list[requests->count++].block = *block;
        return;
    }
    peers_send_block(core->peers, from_id, block->number, e);
    entry_unref(e);
}

void serve_on_disk_read(struct core *core, struct backfill *backfill, const struct retention_read *read)
{
    struct payload_requests *requests = &backfill->requests;
    struct entry *e = block_index_history_has(state_block_index(core->state), &read->block) ? read->entry : NULL;
    for (unsigned i = 0; i < requests->count; i++)
        if (block_id_equal(&requests->list[i].block, &read->block)) {
            peers_send_block(core->peers, requests->list[i].member_id, read->block.number, e);
            memmove(&requests->list[i], &requests->list[i + 1], (--requests->count - i) * sizeof requests->list[0]);
            return;
        }
}
