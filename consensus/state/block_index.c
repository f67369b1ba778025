#include "consensus/state/block_index_internal.h"

#include "consensus/entries/feature_level.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <errno.h>
#include <stdlib.h>

#define INITIAL_CAPACITY 64
#define DROPPED_SHARE 8

/* ---- Bounded arrays ---- */

int series_reserve(struct series *s, size_t count)
{
    size_t capacity = s->capacity > 0 ? s->capacity : INITIAL_CAPACITY;
    if (count > s->max)
        return OC_ERANGE;
    while (capacity < count)
        capacity *= 2;
    uint8_t *items = capacity > s->capacity ? reallocarray(s->items, capacity, s->item_bytes) : s->items;
    if (items == NULL)
        return -ENOMEM;
    s->items = items;
    s->capacity = capacity;
    return 0;
}

/* Returns the item that lies `back` places before the newest one, or NULL if there are too few items. */
static void *series_from_end(const struct series *s, size_t back)
{
    return back < s->count ? series_at(s, s->count - 1 - back) : NULL;
}

static void series_drop_oldest(struct series *s, size_t count)
{
    s->count -= count;
    memmove(s->items, series_at(s, count), s->count * s->item_bytes);
}

static void series_push(struct series *s, const void *item)
{
    /* A full array drops the oldest eighth of its items in one step, so that not every push has to move all items. */
    if (series_reserve(s, s->count + 1) != 0)
        series_drop_oldest(s, s->count / DROPPED_SHARE);
    memcpy(series_at(s, s->count++), item, s->item_bytes);
}

/* ---- Creation and destruction ---- */

struct block_index *block_index_new(void)
{
    struct block_index *index = calloc(1, sizeof *index);
    if (index == NULL)
        return NULL;
    index->hashes = (struct series){.item_bytes = HASH_SIZE, .max = BLOCK_INDEX_BLOCKS_MAX};
    index->epochs = (struct series){.item_bytes = sizeof(struct epoch), .max = BLOCK_INDEX_BLOCKS_MAX};
    index->discarded = (struct series){.item_bytes = sizeof(struct discarded_block), .max = BLOCK_INDEX_DISCARDED_MAX};
    index->adopted_ranges =
        (struct series){.item_bytes = sizeof(struct block_range), .max = BLOCK_INDEX_ADOPTED_RANGES_MAX};
    if (series_reserve(&index->hashes, 1) == 0 && series_reserve(&index->epochs, 1) == 0 &&
        series_reserve(&index->discarded, 1) == 0 && series_reserve(&index->adopted_ranges, 1) == 0)
        return index;
    block_index_free(index);
    return NULL;
}

void block_index_free(struct block_index *index)
{
    if (index == NULL)
        return;
    free(index->hashes.items);
    free(index->epochs.items);
    free(index->discarded.items);
    free(index->adopted_ranges.items);
    free(index);
}

/* ---- Queries ---- */

const struct chain_id *block_index_chain_id(const struct block_index *index)
{
    return &index->id;
}

unsigned block_index_level(const struct block_index *index)
{
    return index->level;
}

const struct block_id *block_index_head(const struct block_index *index)
{
    return index->hashes.count > 0 ? &index->head : NULL;
}

struct safe_marks block_index_marks(const struct block_index *index)
{
    return index->marks;
}

const struct quarantine *block_index_quarantines(const struct block_index *index)
{
    return index->quarantines;
}

const struct block_range *block_index_recent_adopted_range(const struct block_index *index, size_t back)
{
    return series_from_end(&index->adopted_ranges, back);
}

const struct block_range *block_index_adopted_range_of(const struct block_index *index, uint64_t number)
{
    const struct block_range *a;
    for (size_t back = 0; (a = block_index_recent_adopted_range(index, back)) != NULL && a->last >= number; back++)
        if (a->first <= number)
            return a;
    return NULL;
}

static uint64_t newest_adopted_number(const struct block_index *index)
{
    const struct block_range *a = block_index_recent_adopted_range(index, 0);
    return a != NULL ? a->last : 0;
}

uint64_t block_index_history_first(const struct block_index *index)
{
    return index->hashes.count > 0 ? index->head.number - (index->hashes.count - 1) : 0;
}

const uint8_t *block_index_history_hash(const struct block_index *index, uint64_t number)
{
    if (index->hashes.count == 0 || number < block_index_history_first(index) || number > index->head.number)
        return NULL;
    const uint8_t *hash = series_at(&index->hashes, number - block_index_history_first(index));
    return number >= newest_adopted_number(index) || hash_is_known(hash) ? hash : NULL;
}

bool block_index_history_has(const struct block_index *index, const struct block_id *block)
{
    const uint8_t *indexed = block_index_history_hash(index, block->number);
    return indexed != NULL && memcmp(indexed, block->hash, HASH_SIZE) == 0;
}

bool block_index_history_contradicts(const struct block_index *index, const struct block_id *block)
{
    return hash_is_known(block->hash) && block_index_history_hash(index, block->number) != NULL &&
           !block_index_history_has(index, block);
}

bool block_index_is_full(const struct block_index *index)
{
    return index->hashes.count > BLOCK_INDEX_BLOCKS_MAX - BLOCK_INDEX_BLOCKS_MAX / DROPPED_SHARE;
}

uint64_t block_index_first(const struct block_index *index)
{
    return max_u64(block_index_history_first(index), newest_adopted_number(index));
}

const uint8_t *block_index_hash(const struct block_index *index, uint64_t number)
{
    return number >= newest_adopted_number(index) ? block_index_history_hash(index, number) : NULL;
}

bool block_index_has(const struct block_index *index, const struct block_id *block)
{
    return block->number >= newest_adopted_number(index) && block_index_history_has(index, block);
}

const struct epoch *block_index_recent_epoch(const struct block_index *index, size_t back)
{
    const struct epoch *e = series_from_end(&index->epochs, back);
    return e != NULL && e->first >= newest_adopted_number(index) ? e : NULL;
}

/* Returns how many epochs begin at or below block `number`. */
static size_t count_epochs_up_to(const struct block_index *index, uint64_t number)
{
    size_t low = 0, high = index->epochs.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (((const struct epoch *)series_at(&index->epochs, middle))->first <= number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct epoch *block_index_epoch_of(const struct block_index *index, uint64_t number)
{
    size_t count = count_epochs_up_to(index, number);
    return count > 0 && block_index_hash(index, number) != NULL ? series_at(&index->epochs, count - 1) : NULL;
}

bool block_index_lacks_origins(const struct block_index *index)
{
    const struct epoch *e = block_index_recent_epoch(index, 0);
    return e != NULL && block_id_equal(&e->origin, &(struct block_id){0}) &&
           index->head.number > max_u64(e->first, block_index_first(index));
}

const struct epoch *block_index_epoch_by_origin(const struct block_index *index, const struct block_id *origin)
{
    const struct epoch *e = block_index_recent_epoch(index, 0);
    if (e == NULL || !hash_is_known(origin->hash))
        return NULL;
    /* Consecutive epochs normally have consecutive L1 origin numbers, so the difference from the newest origin gives
     * the epoch's position. Blocks without an origin break that sequence. If the direct lookup fails, the newest epochs
     * are therefore searched one by one. */
    const uint64_t depth = e->origin.number - origin->number;
    if (depth < ORIGINS_DEPTH_MAX && (e = block_index_recent_epoch(index, depth)) != NULL &&
        block_id_equal(&e->origin, origin))
        return e;
    for (size_t back = 0; back < ORIGINS_NEWEST_MAX && (e = block_index_recent_epoch(index, back)) != NULL; back++)
        if (block_id_equal(&e->origin, origin))
            return e;
    return NULL;
}

enum rewind_reason block_index_discard_reason(const struct block_index *index, const struct block_id *block)
{
    if (block_index_history_has(index, block))
        return REWIND_NONE;
    for (size_t i = index->discarded.count; i-- > 0;) {
        const struct discarded_block *item = series_at(&index->discarded, i);
        if (block_id_equal(&item->block, block))
            return (enum rewind_reason)item->reason;
    }
    return REWIND_NONE;
}

enum rewind_reason block_index_discard_reason_by_height(const struct block_index *index, const struct block_id *block)
{
    if (block->number <= block_index_first(index) || block_index_has(index, block))
        return REWIND_NONE;
    for (size_t i = index->discarded.count; i-- > 0;) {
        const struct discarded_block *item = series_at(&index->discarded, i);
        if (!hash_is_known(item->block.hash) && block->number <= item->block.number)
            return (enum rewind_reason)item->reason;
    }
    return REWIND_NONE;
}

const uint8_t *block_index_discarded_hash(const struct block_index *index, uint64_t number)
{
    for (size_t i = index->discarded.count; i-- > 0;) {
        const struct discarded_block *item = series_at(&index->discarded, i);
        if (item->block.number == number && hash_is_known(item->block.hash))
            return item->block.hash;
    }
    return NULL;
}

/* ---- Updates ---- */

void block_index_raise_marks(struct block_index *index, struct safe_marks marks)
{
    const uint64_t safe = max_u64(index->marks.safe, marks.safe);
    const uint64_t finalized = max_u64(index->marks.finalized, marks.finalized);
    /* The marks are capped at the head. After a rewind, this cap lowers them. */
    index->marks.safe = min_u64(safe, index->head.number);
    index->marks.finalized = min_u64(finalized, index->marks.safe);
}

/* Drops the `count` oldest hashes, together with the epochs and adopted ranges that only those blocks needed. */
static void drop_oldest_blocks(struct block_index *index, size_t count)
{
    series_drop_oldest(&index->hashes, count);
    const uint64_t first = block_index_history_first(index);
    /* The last epoch that begins at or below block `first` contains that block, so only the epochs before it are
     * dropped. */
    series_drop_oldest(&index->epochs, saturating_sub(count_epochs_up_to(index, first), 1));
    const struct block_range *ranges = series_at(&index->adopted_ranges, 0);
    size_t obsolete = 0;
    while (obsolete < index->adopted_ranges.count && ranges[obsolete].last <= first)
        obsolete++;
    series_drop_oldest(&index->adopted_ranges, obsolete);
}

static void add_block(struct block_index *index, const struct block_id *block, const struct l1_origin *origin)
{
    const struct epoch *last = block_index_recent_epoch(index, 0);
    struct epoch epoch = {.first = block->number};
    if (origin->is_known) {
        epoch.is_start_known = origin->is_epoch_start;
        epoch.origin.number = origin->number;
        memcpy(epoch.origin.hash, origin->hash, HASH_SIZE);
    }
    if (last == NULL || !block_id_equal(&last->origin, &epoch.origin))
        series_push(&index->epochs, &epoch);
    series_push(&index->hashes, block->hash);
    index->head = *block;
}

/* Makes `block` the head, and drops the blocks above it. If the index does not contain `block`, the index restarts at
 * that block. */
static void truncate_or_restart_at(struct block_index *index, const struct block_id *block)
{
    if (!block_index_history_has(index, block)) {
        index->hashes.count = index->epochs.count = index->adopted_ranges.count = 0;
        add_block(index, block, &(struct l1_origin){0});
        return;
    }
    index->hashes.count -= index->head.number - block->number;
    index->epochs.count = count_epochs_up_to(index, block->number);
    index->head = *block;
    while (newest_adopted_number(index) > block->number)
        index->adopted_ranges.count--;
}

/* Makes `block` the head, and records the skipped heights as an adopted range. The block lies above the current head,
 * or inside an earlier adopted range. Returns false, and changes nothing, if the index lacks the block below the new
 * range, or if the range is too long for the index. */
static bool adopt_descendant(struct block_index *index, const struct block_id *block)
{
    static const uint8_t UNKNOWN[HASH_SIZE];
    const struct block_range *earlier = block_index_adopted_range_of(index, block->number);
    struct block_id base = {.number = earlier != NULL ? earlier->first - 1 : index->head.number};
    const uint8_t *hash = block_index_history_hash(index, base.number);
    if (hash == NULL || block->number <= base.number || block->number - base.number >= BLOCK_INDEX_BLOCKS_MAX)
        return false;
    memcpy(base.hash, hash, HASH_SIZE);
    truncate_or_restart_at(index, &base);
    /* If the list of adopted ranges is full, the oldest range is evicted, together with all blocks before that range's
     * last block. The skipped blocks of a range have all-zero hashes, which are valid only while the range is
     * listed. */
    if (series_reserve(&index->adopted_ranges, index->adopted_ranges.count + 1) != 0) {
        const struct block_range *oldest = series_at(&index->adopted_ranges, 0);
        drop_oldest_blocks(index, saturating_sub(oldest->last, block_index_history_first(index)));
    }
    series_push(&index->adopted_ranges, &(struct block_range){.first = base.number + 1, .last = block->number});
    for (uint64_t number = base.number + 1; number < block->number; number++)
        series_push(&index->hashes, UNKNOWN);
    add_block(index, block, &(struct l1_origin){0});
    return true;
}

/* Quarantines the heights that the proposal discards, so that their payloads stay on disk. If the new head is on an
 * unknown branch, the fork point is unknown too. The quarantine then covers every block of the index but the oldest. */
static void record_quarantine(struct block_index *index, uint64_t log_index, const struct proposal *p)
{
    const bool is_on_chain = p->keeps_history || block_index_history_has(index, &p->block);
    const uint64_t last_remaining = is_on_chain ? p->block.number : block_index_history_first(index);
    if (index->hashes.count == 0 || last_remaining >= index->head.number)
        return;
    memmove(index->quarantines + 1, index->quarantines, (QUARANTINES_MAX - 1) * sizeof index->quarantines[0]);
    index->quarantines[0] =
        (struct quarantine){.blocks = {.first = last_remaining + 1, .last = index->head.number}, .index = log_index};
    memcpy(index->quarantines[0].last_hash, index->head.hash, HASH_SIZE);
}

/* Adds an item to `index->discarded`. If the list is full, one item without a hash takes the place of the oldest
 * eighth, so that those blocks still count as discarded by their height. If their reasons differ, it gets one that
 * only a new derivation can undo (undo_rewind.h). */
static void push_discarded(struct series *discarded, const struct discarded_block *item)
{
    if (series_reserve(discarded, discarded->count + 1) != 0) {
        struct discarded_block *items = series_at(discarded, 0), summary = {.reason = items[0].reason};
        const size_t count = discarded->count / 8;
        for (size_t i = 0; i < count; i++) {
            summary.block.number = max_u64(summary.block.number, items[i].block.number);
            if (items[i].reason != summary.reason)
                summary.reason = REWIND_MAJORITY;
        }
        series_drop_oldest(discarded, count - 1);
        items[0] = summary;
    }
    series_push(discarded, item);
}

/* Adds the blocks that the proposal discards to `index->discarded`. If the new head is on another branch, the fork
 * point is unknown. A block below the new head's height is therefore added only if the proposal's evidence names that
 * block as lost. */
static void record_discarded(struct block_index *index, const struct proposal *p)
{
    const size_t count = min_u64(index->hashes.count, BLOCK_INDEX_DISCARDED_MAX);
    /* Feature level 1 moves the head with PROPOSAL_ADOPT, which records no rewind reason. Its discarded blocks get the
     * reason REWIND_MAJORITY. */
    struct discarded_block item = {.reason = p->reason != REWIND_NONE ? p->reason : REWIND_MAJORITY};
    /* The rewind may also discard blocks that are older than the oldest indexed block, or more than the list holds.
     * One item with the highest of their numbers and no hash represents them all. */
    const uint64_t first_listed = max_u64(block_index_first(index), saturating_sub(index->head.number + 1, count));
    if (count > 0 && p->block.number + 1 < first_listed) {
        item.block.number = first_listed - 1;
        push_discarded(&index->discarded, &item);
    }
    for (size_t back = count; back-- > 0;) {
        item.block.number = index->head.number - back;
        const uint8_t *hash = block_index_history_hash(index, item.block.number);
        if (hash == NULL)
            continue;
        memcpy(item.block.hash, hash, HASH_SIZE);
        const bool is_displaced = item.block.number >= p->block.number && !block_id_equal(&item.block, &p->block);
        if (is_displaced || block_id_equal(&item.block, &p->evidence.lost))
            push_discarded(&index->discarded, &item);
    }
}

/* Updates the list of discarded blocks if the new `head` is itself on that list, as when L1 returns to its old branch.
 * `head` and all lower blocks are removed from the list. So are the higher blocks that the same L1 reorg orphaned,
 * because that reorg has been undone. */
static void restore_discarded(struct block_index *index, const struct block_id *head)
{
    size_t remaining = 0;
    uint64_t next = 0; /* The next height that was orphaned by the same L1 reorg as `head`, or 0. */
    if (block_index_discard_reason(index, head) == REWIND_NONE)
        return;
    for (size_t i = 0; i < index->discarded.count; i++) {
        const struct discarded_block *item = series_at(&index->discarded, i);
        bool is_same_reorg =
            item->reason == REWIND_L1_REORG && (block_id_equal(&item->block, head) || item->block.number == next);
        next = is_same_reorg ? item->block.number + 1 : 0;
        if (item->block.number > head->number && !is_same_reorg)
            memmove(series_at(&index->discarded, remaining++), item, sizeof *item);
    }
    index->discarded.count = remaining;
}

static void move_head(struct block_index *index, uint64_t log_index, const struct proposal *p)
{
    struct block_id parent = {.number = p->block.number - 1};
    if (p->evidence.kind == EVIDENCE_OPERATOR || p->evidence.kind == EVIDENCE_REFUSED)
        record_quarantine(index, log_index, p);
    if (p->evidence.kind == EVIDENCE_OPERATOR && !p->keeps_history && !block_index_history_has(index, &p->block)) {
        index->id = (struct chain_id){0}; /* The operator may have switched the cluster to another chain. */
        index->marks = (struct safe_marks){0};
    }
    if (p->kind >= PROPOSAL_ADOPT) {
        restore_discarded(index, &p->block);
        record_discarded(index, p);
    }
    if (p->keeps_history && index->level >= LEVEL_SAFE_MARKS && adopt_descendant(index, &p->block))
        return;
    if (p->record == NULL || p->block.number == 0) {
        truncate_or_restart_at(index, &p->block);
        return;
    }
    memcpy(parent.hash, p->parent_hash, HASH_SIZE);
    truncate_or_restart_at(index, &parent);
    add_block(index, &p->block, &p->origin);
}

void block_index_apply(struct block_index *index, uint64_t log_index, const struct proposal *p)
{
    if (proposal_kind_level(p->kind) > index->level)
        index->level = proposal_kind_level(p->kind);
    /* A proposal with safe marks raises the feature level to 5, but only from level 4. A snapshot of level 5 must
     * contain an orders entry, and only level 4 guarantees that one exists. */
    if (p->has_marks && index->level == LEVEL_ORDERS)
        index->level = LEVEL_SAFE_MARKS;
    if (p->kind == PROPOSAL_SET_CHAIN_ID)
        index->id = p->chain;
    else if (!proposal_is_orders(p->kind))
        move_head(index, log_index, p);
    block_index_raise_marks(index, p->marks);
}

void block_index_drop_blocks(struct block_index *index)
{
    index->hashes.count = index->epochs.count = index->discarded.count = index->adopted_ranges.count = 0;
    index->head = (struct block_id){0};
    index->marks = (struct safe_marks){0};
    memset(index->quarantines, 0, sizeof index->quarantines);
}

void block_index_prune_below(struct block_index *index, uint64_t number)
{
    const uint64_t unneeded = saturating_sub(number, block_index_history_first(index));
    const uint64_t above_minimum = saturating_sub(index->hashes.count, BLOCK_INDEX_BLOCKS_MIN);
    const uint64_t count = min_u64(unneeded, above_minimum);
    /* Dropping blocks moves all remaining hashes in memory, so blocks are dropped only in large batches. */
    if (count >= BLOCK_INDEX_BLOCKS_MIN / 8)
        drop_oldest_blocks(index, count);
}
