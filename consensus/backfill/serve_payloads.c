#include "consensus/backfill/serve_payloads.h"

#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "shared/base/min_max.h"

#include <limits.h>

/* A replay's reads queue behind these, so a run takes only a part of the queue, and reads only this far ahead. */
#define QUEUED_READS_MAX (RETENTION_READS_MAX / 2)
#define READ_AHEAD_BYTES ((uint64_t)2 << 20)

static struct payload_stream *find_stream(const struct core *core, struct backfill *backfill, uint64_t member_id)
{
    const struct membership *all = core_view(core).membership;
    for (unsigned i = 0; i < all->count; i++)
        if (all->members[i].id == member_id)
            return &backfill->streams.of[i];
    return NULL;
}

void serve_on_run_request(const struct core *core, struct backfill *backfill, uint64_t from_id,
                          const struct run_request *request)
{
    struct payload_stream *s = find_stream(core, backfill, from_id);
    if (s == NULL)
        return;
    if (s->member_id != from_id || s->request.id != request->id || s->next_sent < request->blocks.first)
        *s = (struct payload_stream){.member_id = from_id,
                                     .next_sent = request->blocks.first,
                                     .next_read = request->blocks.first,
                                     .sent_bytes = request->received_bytes,
                                     .read_bytes = request->received_bytes};
    s->request = *request;
}

void serve_on_block_request(struct core *core, struct backfill *backfill, uint64_t from_id,
                            const struct block_id *block)
{
    struct payload_stream *s = find_stream(core, backfill, from_id);
    if (s == NULL || (s->member_id == from_id && s->next_sent <= s->request.blocks.last) ||
        !block_index_history_has(state_block_index(core->state), block))
        peers_send_block(core->peers, from_id, block->number, NULL);
    else
        *s = (struct payload_stream){.member_id = from_id,
                                     .request.blocks = {block->number, block->number},
                                     .next_sent = block->number,
                                     .next_read = block->number};
}

/* Without a payload, this tells the member so, and ends the run. */
static void send_next(struct core *core, struct payload_stream *s, struct entry *e)
{
    peers_send_block(core->peers, s->member_id, s->next_sent, e);
    s->next_sent++;
    if (e != NULL)
        s->sent_bytes += retained_bytes_of(e);
    if (e == NULL || s->next_sent == 0)
        *s = (struct payload_stream){0};
}

/* Reads end in the order of their requests. It does no harm if another caller's read of the same block comes first. */
void serve_on_disk_read(struct core *core, struct backfill *backfill, const struct retention_read *read)
{
    struct entry *e = block_index_history_has(state_block_index(core->state), &read->block) ? read->entry : NULL;
    for (struct payload_stream *s = backfill->streams.of; s < backfill->streams.of + CLUSTER_SERVERS_MAX; s++)
        if (s->next_sent < s->next_read && s->next_sent == read->block.number)
            send_next(core, s, e);
}

/* A payload that exceeds the window is sent alone, once all before it are acknowledged. */
static bool may_read(const struct payload_stream *s, uint64_t bytes)
{
    const uint64_t unacknowledged_bytes = saturating_sub(s->read_bytes, s->request.received_bytes);
    return s->next_read == s->request.blocks.first ||
           (unacknowledged_bytes + bytes <= min_u64(s->request.window_bytes, FETCH_WINDOW_MAX_BYTES) &&
            (s->next_sent == s->next_read || s->read_bytes - s->sent_bytes < READ_AHEAD_BYTES));
}

/* Starts to read the stream's next payload, or sends it from memory. Returns false if it must wait. */
static bool advance(struct core *core, struct payload_stream *s)
{
    struct block_id block;
    struct entry *e = NULL;
    const uint64_t bytes = retained_find_block_id(core, s->next_read, &block) ? retained_measure(core, &block) : 0;
    if (!may_read(s, bytes))
        return false;
    const bool is_queued = bytes != 0 && retained_read(core, &block, &e) == 0;
    const bool is_its_turn = is_queued || s->next_sent == s->next_read;
    if (is_its_turn) {
        s->next_read++;
        s->read_bytes += bytes;
    }
    if (is_its_turn && !is_queued)
        send_next(core, s, e);
    entry_unref(e);
    return is_its_turn;
}

/* The streams take turns, so that none fills the queue of reads alone. */
void serve_tick(struct core *core, struct backfill *backfill)
{
    unsigned steps = backfill->retained.disk.queued_reads;
    for (unsigned before = UINT_MAX; steps != before;) {
        before = steps;
        for (struct payload_stream *s = backfill->streams.of; s < backfill->streams.of + CLUSTER_SERVERS_MAX; s++)
            if (steps < QUEUED_READS_MAX && s->member_id != 0 && s->next_read <= s->request.blocks.last &&
                advance(core, s))
                steps++;
    }
}
