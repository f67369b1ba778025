#include "consensus/disk/kept_index.h"
#include "consensus/disk/disk_file.h"

#include <string.h>

/* The free space that is left to the log in any case. */
#define RESERVED_SEGMENTS 4

void kept_index_close(struct kept_index *x)
{
    for (size_t i = 0; i < x->count; i++)
        free(x->files[i].items);
    free(x->files);
    *x = (struct kept_index){0};
}

/* ---- files ---- */

struct kept_file *kept_index_add_file(struct kept_index *x, uint64_t serial)
{
    struct kept_file *files = array_grow(x->files, x->count, sizeof *files);
    if (files == NULL)
        return NULL;
    x->files = files;
    x->last_serial = serial;
    files[x->count] = (struct kept_file){.serial = serial, .low = UINT64_MAX, .first_index = UINT64_MAX};
    return &files[x->count++];
}

void kept_index_remove_file(struct kept_index *x, struct kept_file *f)
{
    kept_index_forget(x, f, 0, UINT64_MAX);
    free(f->items);
    x->count--;
    memmove(f, f + 1, (size_t)(x->files + x->count - f) * sizeof *f);
}

struct kept_file *kept_index_file(const struct kept_index *x, uint64_t serial)
{
    for (size_t i = x->count; i-- > 0;)
        if (x->files[i].serial == serial)
            return &x->files[i];
    return NULL;
}

struct kept_file *kept_index_log_file(const struct kept_index *x, uint64_t log_first)
{
    for (size_t i = x->count; i-- > 0;)
        if (x->files[i].log_first == log_first)
            return &x->files[i];
    return NULL;
}

/* ---- blocks ---- */

static uint64_t digest_of(const struct block_id *block)
{
    uint64_t words[HASH_SIZE / sizeof(uint64_t)], folded = 0;
    memcpy(words, block->hash, sizeof words);
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        folded = folded * UINT64_C(0x9e3779b97f4a7c15) + words[i];
    return folded;
}

void kept_index_add(struct kept_index *x, struct kept_file *f, const struct block_id *block, uint64_t index,
                    uint64_t offset, uint64_t bytes)
{
    struct kept_item *items = array_grow(f->items, f->count, sizeof *items);
    if (items == NULL)
        return;
    f->items = items;
    items[f->count++] = (struct kept_item){.number = block->number,
                                           .digest = digest_of(block),
                                           .at = (uint32_t)(offset / DISK_BLOCK),
                                           .len = (uint32_t)(bytes / DISK_BLOCK)};
    f->low = block->number < f->low ? block->number : f->low;
    f->high = block->number > f->high ? block->number : f->high;
    f->first_index = limit_shorter(f->first_index, index);
    f->last_index = limit_longer(f->last_index, index);
    f->is_judged = false;
    x->block_bytes += bytes;
}

void kept_index_forget(struct kept_index *x, struct kept_file *f, uint64_t from_offset, uint64_t to_offset)
{
    size_t left = 0;
    for (size_t i = 0; i < f->count; i++) {
        uint64_t offset = (uint64_t)f->items[i].at * DISK_BLOCK;
        if (offset >= from_offset && offset < to_offset)
            x->block_bytes -= (uint64_t)f->items[i].len * DISK_BLOCK;
        else
            f->items[left++] = f->items[i];
    }
    f->count = left;
    f->unverified = limit_shorter(f->unverified, left);
}

static bool is_at(const struct kept_file *f, size_t i, uint64_t number, uint64_t digest)
{
    return i < f->count && f->items[i].number == number && f->items[i].digest == digest;
}

const struct kept_item *kept_index_find(const struct kept_index *x, const struct block_id *block,
                                        const struct kept_file **ret_file)
{
    const struct kept_item *best = NULL;
    uint64_t digest = digest_of(block);
    for (size_t n = 0; n < x->count; n++) {
        const struct kept_file *f = &x->files[n];
        if (block->number < f->low || block->number > f->high || (best != NULL && f->is_fetched))
            continue;
        for (size_t i = 0; i < f->count; i++)
            if (is_at(f, i, block->number, digest) && (best == NULL || *ret_file != f || f->items[i].at > best->at)) {
                best = &f->items[i];
                *ret_file = f;
            }
    }
    return best;
}

bool kept_index_has(struct kept_index *x, const struct block_id *block)
{
    const struct kept_file *f = NULL;
    uint64_t digest = digest_of(block);
    for (size_t step = 0; step < 3 && x->hint_file < x->count; step++)
        if (is_at(&x->files[x->hint_file], x->hint_item + step - 1, block->number, digest)) {
            x->hint_item = x->hint_item + step - 1;
            return true;
        }
    const struct kept_item *item = kept_index_find(x, block, &f);
    if (item == NULL)
        return false;
    x->hint_file = (size_t)(f - x->files);
    x->hint_item = (size_t)(item - f->items);
    return true;
}

/* ---- what goes ---- */

uint64_t kept_index_bytes(const struct kept_index *x)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < x->count; i++)
        bytes += x->files[i].bytes;
    return bytes;
}

struct kept_file *kept_index_unread(const struct kept_index *x)
{
    for (size_t i = x->count; i-- > 0;)
        if (x->files[i].unread > 0)
            return &x->files[i];
    return NULL;
}

static bool is_quarantined(const struct kept_file *f, const struct keep_rule *rule)
{
    for (const struct quarantine *q = rule->quarantines; q < rule->quarantines + QUARANTINES_MAX && q->index != 0; q++)
        if (f->count > 0 && f->first_index < q->index && f->low <= q->blocks.last && f->high >= q->blocks.first)
            return true;
    return false;
}

/* After a rewind the chain grows over the same heights again. Only the log index tells the old blocks from the new. */
uint64_t kept_file_needed(const struct kept_file *f, const struct keep_rule *rule)
{
    uint64_t high = f->is_judged ? limit_shorter(f->high, rule->head) : f->high;
    for (const struct quarantine *q = rule->quarantines; q < rule->quarantines + QUARANTINES_MAX && q->index != 0; q++)
        if (!f->is_fetched && f->last_index < q->index)
            high = limit_shorter(high, q->blocks.first - 1);
    return f->count > 0 && high >= f->low && high >= rule->from ? high : 0;
}

uint64_t kept_index_quarantine_bytes(const struct kept_index *x, const struct keep_rule *rule)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < x->count; i++)
        if (is_quarantined(&x->files[i], rule) && kept_file_needed(&x->files[i], rule) == 0)
            bytes += x->files[i].bytes;
    return bytes;
}

struct kept_file *kept_index_cheapest(const struct kept_index *x, const struct keep_rule *rule)
{
    struct kept_file *cheapest = NULL;
    for (size_t i = 0; i < x->count; i++) {
        struct kept_file *f = &x->files[i];
        if (f->log_first == 0 && (cheapest == NULL || kept_file_needed(f, rule) < kept_file_needed(cheapest, rule)))
            cheapest = f;
    }
    return cheapest;
}

struct kept_file *kept_index_choose(const struct kept_index *x, const struct keep_rule *rule, uint64_t limit_bytes)
{
    if (kept_index_unread(x) != NULL)
        return NULL;
    for (size_t i = 0; i < x->count; i++) {
        struct kept_file *f = &x->files[i];
        if (f->log_first == 0 && kept_file_needed(f, rule) == 0 && !is_quarantined(f, rule))
            return f;
    }
    struct kept_file *f = kept_index_bytes(x) > limit_bytes ? kept_index_cheapest(x, rule) : NULL;
    return f != NULL && kept_file_needed(f, rule) < rule->floor ? f : NULL;
}

uint64_t kept_limit_bytes(uint64_t max_bytes, uint64_t kept_bytes, uint64_t free_bytes, uint64_t segment_bytes)
{
    uint64_t half = kept_bytes / 2 + free_bytes / 2, reserved = RESERVED_SEGMENTS * segment_bytes / 2;
    uint64_t share = half > reserved ? half - reserved : 0;
    return share < max_bytes ? share : max_bytes;
}
