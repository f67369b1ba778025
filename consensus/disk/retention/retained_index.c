#include "consensus/disk/retention/retained_index.h"
#include "consensus/disk/disk_file.h"
#include "shared/base/min_max.h"

#include <string.h>

/* The retention cap is computed so that the disk keeps room for this many segments of the Raft log. */
#define RESERVED_SEGMENTS 4

void retained_index_close(struct retained_index *x)
{
    for (size_t i = 0; i < x->count; i++)
        free(x->files[i].items);
    free(x->files);
    *x = (struct retained_index){0};
}

/* ---- files ---- */

struct retained_file *retained_index_add_file(struct retained_index *x, uint64_t serial)
{
    struct retained_file *files = array_grow(x->files, x->count, sizeof *files);
    if (files == NULL)
        return NULL;
    x->files = files;
    x->last_serial = serial;
    files[x->count] = (struct retained_file){.serial = serial, .low = UINT64_MAX, .first_index = UINT64_MAX};
    return &files[x->count++];
}

void retained_index_remove_file(struct retained_index *x, struct retained_file *f)
{
    retained_index_forget(x, f, 0, UINT64_MAX);
    free(f->items);
    x->count--;
    memmove(f, f + 1, (size_t)(x->files + x->count - f) * sizeof *f);
}

struct retained_file *retained_index_file(const struct retained_index *x, uint64_t serial)
{
    for (size_t i = x->count; i-- > 0;)
        if (x->files[i].serial == serial)
            return &x->files[i];
    return NULL;
}

struct retained_file *retained_index_log_file(const struct retained_index *x, uint64_t log_first)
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

/* Returns the position of the file's first item above block `number`. */
static size_t find_above(const struct retained_file *f, uint64_t number)
{
    size_t low = 0, high = f->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (f->items[middle].number > number)
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

void retained_index_add(struct retained_index *x, struct retained_file *f, const struct block_id *block, uint64_t index,
                        uint64_t offset, uint64_t bytes)
{
    struct retained_item *items = array_grow(f->items, f->count, sizeof *items);
    if (items == NULL)
        return;
    f->items = items;
    const size_t at = find_above(f, block->number);
    memmove(items + at + 1, items + at, (f->count++ - at) * sizeof *items);
    items[at] = (struct retained_item){.number = block->number,
                                       .digest = digest_of(block),
                                       .at = (uint32_t)(offset / DISK_BLOCK),
                                       .len = (uint32_t)(bytes / DISK_BLOCK)};
    if (at < f->unverified)
        f->unverified++;
    f->low = min_u64(f->low, block->number);
    f->high = max_u64(f->high, block->number);
    f->first_index = min_u64(f->first_index, index);
    f->last_index = max_u64(f->last_index, index);
    f->is_policy_current = false;
    x->block_bytes += bytes;
}

void retained_index_forget(struct retained_index *x, struct retained_file *f, uint64_t from_offset, uint64_t to_offset)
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
    f->unverified = min_u64(f->unverified, left);
}

const struct retained_item *retained_index_find(const struct retained_index *x, const struct block_id *block,
                                                const struct retained_file **ret_file)
{
    const struct retained_item *best = NULL;
    uint64_t digest = digest_of(block);
    for (size_t n = 0; n < x->count; n++) {
        const struct retained_file *f = &x->files[n];
        if (block->number < f->low || block->number > f->high || (best != NULL && f->is_fetched))
            continue;
        for (size_t i = find_above(f, block->number); i-- > 0 && f->items[i].number == block->number;) {
            if (f->items[i].digest != digest)
                continue;
            const bool is_newer = best == NULL || *ret_file != f || f->items[i].at > best->at;
            if (is_newer) {
                best = &f->items[i];
                *ret_file = f;
            }
        }
    }
    return best;
}

/* ---- choosing files to delete ---- */

uint64_t retained_index_bytes(const struct retained_index *x)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < x->count; i++)
        bytes += x->files[i].bytes;
    return bytes;
}

struct retained_file *retained_index_unscanned(const struct retained_index *x)
{
    for (size_t i = x->count; i-- > 0;)
        if (x->files[i].unscanned > 0)
            return &x->files[i];
    return NULL;
}

static bool is_quarantined(const struct retained_file *f, const struct retention_policy *policy)
{
    for (const struct quarantine *q = policy->quarantines; q < policy->quarantines + QUARANTINES_MAX && q->index != 0;
         q++)
        if (f->count > 0 && f->first_index < q->index && f->low <= q->blocks.last && f->high >= q->blocks.first)
            return true;
    return false;
}

/* Blocks above the consensus head are not needed, and neither are blocks that an operator has discarded by a rewind.
 * Each quarantine `q` describes one such rewind, whose log entry has the index q->index. New blocks reuse the discarded
 * heights, so only the log index tells new blocks from discarded ones. If all of a file's entries precede q->index, its
 * blocks at those heights are the discarded ones. */
uint64_t retained_file_highest_needed(const struct retained_file *f, const struct retention_policy *policy)
{
    uint64_t high = f->is_policy_current ? min_u64(f->high, policy->head) : f->high;
    for (const struct quarantine *q = policy->quarantines; q < policy->quarantines + QUARANTINES_MAX && q->index != 0;
         q++)
        if (!f->is_fetched && f->last_index < q->index)
            high = min_u64(high, q->blocks.first - 1);
    const bool has_needed_block = f->count > 0 && high >= f->low && high >= policy->from;
    return has_needed_block ? high : 0;
}

uint64_t retained_index_quarantine_bytes(const struct retained_index *x, const struct retention_policy *policy)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < x->count; i++)
        if (is_quarantined(&x->files[i], policy) && retained_file_highest_needed(&x->files[i], policy) == 0)
            bytes += x->files[i].bytes;
    return bytes;
}

struct retained_file *retained_index_least_valuable(const struct retained_index *x,
                                                    const struct retention_policy *policy)
{
    struct retained_file *least = NULL;
    for (size_t i = 0; i < x->count; i++) {
        struct retained_file *f = &x->files[i];
        if (f->log_first != 0)
            continue;
        if (least == NULL || retained_file_highest_needed(f, policy) < retained_file_highest_needed(least, policy))
            least = f;
    }
    return least;
}

struct retained_file *retained_index_next_to_delete(const struct retained_index *x,
                                                    const struct retention_policy *policy, uint64_t cap_bytes)
{
    if (retained_index_unscanned(x) != NULL)
        return NULL;
    for (size_t i = 0; i < x->count; i++) {
        struct retained_file *f = &x->files[i];
        if (f->log_first == 0 && retained_file_highest_needed(f, policy) == 0 && !is_quarantined(f, policy))
            return f;
    }
    if (retained_index_bytes(x) <= cap_bytes)
        return NULL;
    struct retained_file *f = retained_index_least_valuable(x, policy);
    return f != NULL && retained_file_highest_needed(f, policy) < policy->window_from ? f : NULL;
}

uint64_t retention_compute_cap(uint64_t max_bytes, uint64_t retained_bytes, uint64_t free_bytes, uint64_t segment_bytes)
{
    uint64_t half = retained_bytes / 2 + free_bytes / 2, reserved = RESERVED_SEGMENTS * segment_bytes / 2;
    const uint64_t share = saturating_sub(half, reserved);
    return min_u64(share, max_bytes);
}
