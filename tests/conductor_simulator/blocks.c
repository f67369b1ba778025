/* All blocks that were ever sealed. */
#include "tests/conductor_simulator/world.h"

#include <string.h>

#define SKIP_BLOCKS 32
#define MAGIC UINT32_C(0x0b10c0de)

uint32_t block_new(struct world *w, uint32_t parent, uint64_t slot_ms, uint32_t origin)
{
    if (w->block_count == BLOCKS_MAX)
        world_fail(w, "too many blocks");
    uint32_t index = w->block_count++, magic = MAGIC;
    struct sim_block *b = &w->blocks[index];
    *b = (struct sim_block){.parent = parent, .slot_ms = slot_ms, .built_ms = w->now_ms};
    if (index > 0) {
        b->id.number = w->blocks[parent].id.number + 1;
        b->origin = origin;
        b->skip = b->id.number % SKIP_BLOCKS == 0 ? parent : w->blocks[parent].skip;
        b->sequence = b->origin == w->blocks[parent].origin ? w->blocks[parent].sequence + 1 : 0;
    }
    memcpy(b->id.hash, &magic, sizeof magic);
    memcpy(b->id.hash + 4, &index, sizeof index);
    b->id.hash[HASH_SIZE - 1] = 1;
    return index;
}

uint32_t block_find(const struct world *w, const uint8_t hash[HASH_SIZE])
{
    uint32_t magic, index;
    memcpy(&magic, hash, sizeof magic);
    memcpy(&index, hash + 4, sizeof index);
    return magic == MAGIC && index < w->block_count ? index : 0;
}

bool block_is_ancestor(const struct world *w, uint32_t ancestor, uint32_t of)
{
    return block_at(w, of, w->blocks[ancestor].id.number) == ancestor;
}

uint32_t block_at(const struct world *w, uint32_t head, uint64_t number)
{
    while (w->blocks[head].id.number > number)
        head = w->blocks[head].id.number - number >= SKIP_BLOCKS ? w->blocks[head].skip : w->blocks[head].parent;
    return head;
}

bool block_is_good(const struct world *w, uint32_t block)
{
    bool is_replaced = w->l1.replaced != 0 && block_is_ancestor(w, w->l1.replaced, block);
    return !is_replaced && l1_has(w, w->l1.head, w->blocks[block].origin) && !l1_contradicts(w, w->l1.head, block);
}

bool block_was_always_good(const struct world *w, uint32_t block, uint64_t since_ms)
{
    for (uint32_t i = w->l1.moment_count; i-- > 0;) {
        if (l1_contradicts(w, w->l1.moments[i].head, block))
            return false;
        if (w->l1.moments[i].at_ms <= since_ms)
            break;
    }
    return block_is_good(w, block);
}
