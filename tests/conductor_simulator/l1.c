#include "tests/conductor_simulator/l1.h"

#include "tests/conductor_simulator/world.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define MAGIC UINT32_C(0x0b10c011)
#define L1_BLOCKS_MAX 32768
#define MOMENTS_MAX 32768
#define FIRST_BLOCKS (L1_REORG_MAX + 4)
#define SKIP_BLOCKS 32
#define SLOWEST_MS 6000
/* So long after a block was built, its batch is sent to L1. */
#define BATCH_MS 3000
#define BALANCED_LATE_PERCENT 40

/* ---- questions ---- */

void l1_hash(uint32_t block, uint8_t ret[32])
{
    uint32_t magic = MAGIC;
    memset(ret, 0, 32);
    memcpy(ret, &magic, sizeof magic);
    memcpy(ret + sizeof magic, &block, sizeof block);
    ret[31] = 1;
}

uint32_t l1_at(const struct world *w, uint32_t head, uint64_t number)
{
    while (w->l1.blocks[head].number > number)
        head = w->l1.blocks[head].number - number >= SKIP_BLOCKS ? w->l1.blocks[head].skip : w->l1.blocks[head].parent;
    return head;
}

bool l1_has(const struct world *w, uint32_t head, uint32_t block)
{
    return l1_at(w, head, w->l1.blocks[block].number) == block;
}

bool l1_contradicts(const struct world *w, uint32_t head, uint32_t block)
{
    uint32_t origin = w->blocks[block].origin, derived = w->l1.blocks[head].batched;
    return (!l1_has(w, head, origin) && !l1_has(w, origin, head)) ||
           (!block_is_ancestor(w, derived, block) && !block_is_ancestor(w, block, derived));
}

/* ---- sources ---- */

void l1_source_lag(struct world *w, struct l1_source *s, uint64_t lag_ms, uint64_t until_ms)
{
    if (s->lag_until_ms <= w->now_ms)
        s->lag_from_ms = w->now_ms - s->delay_ms;
    else if (lag_ms > s->lag_ms) /* it must not go back in time */
        lag_ms = s->lag_ms;
    s->lag_ms = lag_ms;
    s->lag_until_ms = until_ms;
}

static uint32_t head_seen_by(const struct world *w, const struct l1_source *s)
{
    uint64_t at_ms = w->now_ms - s->delay_ms;
    uint32_t moment = w->l1.moment_count - 1;
    if (s->fork_until_ms > w->now_ms)
        return s->fork_stuck_on != 0 ? s->fork_stuck_on : w->l1.fork_head;
    if (s->lag_until_ms > w->now_ms)
        at_ms = at_ms - s->lag_from_ms > s->lag_ms ? at_ms - s->lag_ms : s->lag_from_ms;
    while (moment > 0 && w->l1.moments[moment].at_ms > at_ms)
        moment--;
    return w->l1.moments[moment].head;
}

uint32_t l1_source_head(struct world *w, const struct l1_source *s)
{
    uint32_t head = head_seen_by(w, s);
    bool is_late = s->balanced_until_ms > w->now_ms && dice_chance(&w->dice, BALANCED_LATE_PERCENT);
    return is_late ? w->l1.blocks[head].parent : head;
}

/* ---- new blocks ---- */

/* Nobody accepts a batch whose L1 origin is gone. */
static uint32_t find_batched(const struct world *w, uint32_t head)
{
    uint32_t before = w->l1.blocks[w->l1.blocks[head].parent].batched;
    uint32_t block = w->batchers.feeds_l1 ? w->batchers.posted : w->last_sent;
    if (w->l1.replaced != 0 && block_is_ancestor(w, w->l1.replaced, block))
        block = w->l1.replacement;
    while (block != 0 &&
           (w->blocks[block].built_ms + BATCH_MS > w->now_ms || !l1_has(w, head, w->blocks[block].origin)))
        block = w->blocks[block].parent;
    return block_is_ancestor(w, before, block) ? block : before;
}

uint64_t l1_batch_ms(const struct world *w)
{
    return BATCH_MS + w->l1.block_time_ms;
}

/* The batcher does not reach a fork. */
static uint32_t add(struct world *w, uint32_t parent, uint64_t time_ms, bool has_batches)
{
    struct l1 *l = &w->l1;
    if (l->count == L1_BLOCKS_MAX)
        world_fail(w, "too many blocks on L1");
    uint32_t index = l->count++;
    l->blocks[index] = (struct l1_block){.parent = parent, .number = l->blocks[parent].number + 1, .time_ms = time_ms};
    l->blocks[index].skip = l->blocks[index].number % SKIP_BLOCKS == 0 ? parent : l->blocks[parent].skip;
    has_batches = has_batches && l->batches_from_ms <= w->now_ms;
    l->blocks[index].batched = has_batches ? find_batched(w, index) : l->blocks[parent].batched;
    return index;
}

static void set_head(struct world *w, uint32_t head)
{
    struct l1 *l = &w->l1;
    if (l->moment_count == MOMENTS_MAX)
        world_fail(w, "too many heads of L1");
    l->head = head;
    l->moments[l->moment_count++] = (struct l1_moment){.at_ms = w->now_ms, .head = head};
    l->finalized = l1_at(w, head, l->blocks[head].number - L1_REORG_MAX);
    world_log(w, NULL, "L1 has block %" PRIu64 " (%u), with batches up to %" PRIu64, l->blocks[head].number, head,
              w->blocks[l->blocks[head].batched].id.number);
    for (unsigned i = 0; i < w->machine_count; i++)
        opnode_announce_l1(&w->hosts[i].opnode);
}

/* Extends that branch to the height of the canonical one. */
static uint32_t catch_up(struct world *w, uint32_t branch, bool has_batches)
{
    const struct l1 *l = &w->l1;
    while (l->blocks[branch].number < l->blocks[l->head].number)
        branch = add(w, branch, l->blocks[l1_at(w, l->head, l->blocks[branch].number + 1)].time_ms, has_batches);
    return branch;
}

void l1_step(struct world *w)
{
    struct l1 *l = &w->l1;
    if (l->next_ms > w->now_ms)
        return;
    l->next_ms = w->now_ms + l->block_time_ms;
    if (l->fork_until_ms > w->now_ms)
        l->fork_head = add(w, l->fork_head, world_true_ms(w), false);
    set_head(w, add(w, l->head, world_true_ms(w), true));
}

static void switch_to(struct world *w, uint32_t branch, unsigned longer)
{
    struct l1 *l = &w->l1;
    branch = catch_up(w, branch, true);
    for (; longer > 0; longer--)
        branch = add(w, branch, world_true_ms(w), true);
    truth_note_accident(w);
    l->former_head = l->head;
    l->next_ms = w->now_ms + 1 + dice_below(&w->dice, l->block_time_ms);
    set_head(w, branch);
}

void l1_reorg(struct world *w, uint64_t depth, unsigned longer)
{
    uint64_t number = w->l1.blocks[w->l1.head].number;
    world_log(w, NULL, "L1 replaces the blocks from %" PRIu64 " to %" PRIu64, number - depth + 1, number);
    switch_to(w, l1_at(w, w->l1.head, number - depth), longer);
}

bool l1_return(struct world *w)
{
    const struct l1 *l = &w->l1;
    /* The former branch may hold a block as valid that has been declared invalid since. */
    if (l->former_head == 0 || l->replaced != 0 || !l1_has(w, l->former_head, l->finalized))
        return false;
    world_log(w, NULL, "L1 returns to its former branch");
    switch_to(w, l->former_head, (unsigned)dice_below(&w->dice, 2));
    return true;
}

void l1_fork(struct world *w, uint64_t depth, uint64_t until_ms)
{
    struct l1 *l = &w->l1;
    uint64_t number = l->blocks[l->head].number;
    l->fork_head = catch_up(w, l1_at(w, l->head, number - depth), false);
    if (dice_chance(&w->dice, 25))
        l->fork_head = add(w, l->fork_head, world_true_ms(w), false);
    l->fork_until_ms = until_ms;
    world_log(w, NULL, "a fork of L1 begins with block %" PRIu64 ", until %" PRIu64, number - depth + 1, until_ms);
}

void l1_replace_block(struct world *w, uint32_t block)
{
    const struct sim_block *b = &w->blocks[block];
    uint32_t index = block_new(w, b->parent, b->slot_ms, b->origin);
    w->l1.replaced = block;
    w->l1.replacement = index;
    world_log(w, NULL, "L1 replaces the L2 block %" PRIu64, b->id.number);
}

/* ---- begin and end ---- */

void l1_init(struct world *w)
{
    struct l1 *l = &w->l1;
    l->blocks = malloc(L1_BLOCKS_MAX * sizeof *l->blocks);
    l->moments = malloc(MOMENTS_MAX * sizeof *l->moments);
    if (l->blocks == NULL || l->moments == NULL)
        abort();
    l->blocks[0] = (struct l1_block){0};
    l->count = 1;
    l->confirmations = (unsigned)dice_below(&w->dice, 5);
    l->block_time_ms = w->block_time_ms * (2 + dice_below(&w->dice, 5));
    if (l->block_time_ms > SLOWEST_MS)
        l->block_time_ms = SLOWEST_MS;
    for (unsigned i = FIRST_BLOCKS; i-- > 0;)
        l->head = add(w, l->head, world_true_ms(w) - i * l->block_time_ms, false);
    l->moments[l->moment_count++] = (struct l1_moment){.head = l->head};
    l->next_ms = w->now_ms + l->block_time_ms;
}

void l1_free(struct world *w)
{
    free(w->l1.blocks);
    free(w->l1.moments);
}
