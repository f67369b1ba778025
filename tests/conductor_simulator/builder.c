/* rollup-boost and its builder: their health, and the flashblocks that users see. */
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>

/* As in rollup-boost's health.rs. */
#define LOOK_MS 60000
#define HEAD_AGE_MAX_MS 10000

/* On a follower, the verdict on an old head stays until the next look. */
long builder_answer(struct host *h)
{
    struct world *w = h->world;
    struct builder *b = &h->builder;
    if (b->look_ms == 0)
        b->look_ms = w->now_ms + dice_below(&w->dice, LOOK_MS);
    if (b->look_ms <= w->now_ms) {
        b->look_ms = w->now_ms + LOOK_MS;
        b->saw_old_head = w->blocks[h->opnode.client_head].slot_ms + HEAD_AGE_MAX_MS < world_true_ms(w);
    }
    if (b->saw_old_head || b->down_until_ms > w->now_ms)
        return BUILDER_DOWN;
    bool is_overloaded = b->overloaded_until_ms > w->now_ms && h->opnode.active;
    return is_overloaded || b->partial_until_ms > w->now_ms ? BUILDER_PARTIAL : BUILDER_HEALTHY;
}

/* As status_leading_term does. */
static bool is_relay_open(const struct host *h)
{
    const struct page_consensus *page = &h->cons_page.body;
    uint64_t now_ms = h->world->now_ms;
    return h->cons.up && page->leader_ready && now_ms < page->lease_end_ms && now_ms >= page->relay_opens_ms;
}

static void note_void(struct world *w)
{
    world_log(w, NULL, "the flashblocks of block %" PRIu64 " are void", w->shown_number);
    w->voided_count++;
}

/* The first flashblock follows at once. */
uint64_t builder_begin_block(struct host *h)
{
    struct world *w = h->world;
    w->job_count++;
    h->builder.saw_old_head = false;
    if (!is_relay_open(h))
        return w->job_count;
    if (w->shown_job != 0)
        note_void(w);
    w->shown_job = w->job_count;
    w->shown_number = opnode_head(&h->opnode)->id.number + 1;
    return w->job_count;
}

void builder_note_acknowledged(struct world *w, const struct sim_block *b)
{
    if (w->shown_job != 0 && w->shown_job != b->job)
        note_void(w);
    w->shown_job = 0;
}
