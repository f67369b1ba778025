#include "consensus/state/block_index_internal.h"

#include "consensus/entries/level.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <errno.h>
#include <stdlib.h>

#define FIRST_ROOM 64

/* ---- Bounded arrays ---- */

int series_reserve(struct series *s, size_t count)
{
    size_t room = s->capacity > 0 ? s->capacity : FIRST_ROOM;
    if (count > s->max)
        return OC_ERANGE;
    while (room < count)
        room *= 2;
    uint8_t *items = room > s->capacity ? reallocarray(s->items, room, s->item_bytes) : s->items;
    if (items == NULL)
        return -ENOMEM;
    s->items = items;
    s->capacity = room;
    return 0;
}

static void series_drop_oldest(struct series *s, size_t count)
{
    s->count -= count;
    memmove(s->items, series_at(s, count), s->count * s->item_bytes);
}

static void series_push(struct series *s, const void *item)
{
    if (series_reserve(s, s->count + 1) != 0)
        /* Dropping an eighth at once spares the next pushes from moving every item. */
        series_drop_oldest(s, s->count / 8);
    memcpy(series_at(s, s->count++), item, s->item_bytes);
}

/* ---- Creation and destruction ---- */

struct block_index *block_index_new(void)
{
    struct block_index *r = calloc(1, sizeof *r);
    if (r == NULL)
        return NULL;
    r->hashes = (struct series){.item_bytes = HASH_SIZE, .max = BLOCK_INDEX_BLOCKS_MAX};
    r->epochs = (struct series){.item_bytes = sizeof(struct epoch), .max = BLOCK_INDEX_BLOCKS_MAX};
    r->discarded = (struct series){.item_bytes = sizeof(struct discarded), .max = BLOCK_INDEX_DISCARDED_MAX};
    r->adopted_ranges =
        (struct series){.item_bytes = sizeof(struct block_range), .max = BLOCK_INDEX_ADOPTED_RANGES_MAX};
    if (series_reserve(&r->hashes, 1) == 0 && series_reserve(&r->epochs, 1) == 0 &&
        series_reserve(&r->discarded, 1) == 0 && series_reserve(&r->adopted_ranges, 1) == 0)
        return r;
    block_index_free(r);
    return NULL;
}

void block_index_free(struct block_index *r)
{
    if (r == NULL)
        return;
    free(r->hashes.items);
    free(r->epochs.items);
    free(r->discarded.items);
    free(r->adopted_ranges.items);
    free(r);
}

/* ---- Queries ---- */

const struct chain_id *block_index_chain_id(const struct block_index *r)
{
    return &r->id;
}

unsigned block_index_level(const struct block_index *r)
{
    return r->level;
}

const struct block_id *block_index_head(const struct block_index *r)
{
    return r->hashes.count > 0 ? &r->head : NULL;
}

struct safe_marks block_index_marks(const struct block_index *r)
{
    return r->marks;
}

const struct quarantine *block_index_quarantines(const struct block_index *r)
{
    return r->quarantines;
}

const struct block_range *block_index_recent_adopted_range(const struct block_index *r, size_t back)
{
    return back < r->adopted_ranges.count ? series_at(&r->adopted_ranges, r->adopted_ranges.count - 1 - back) : NULL;
}

const struct block_range *block_index_adopted_range_of(const struct block_index *r, uint64_t number)
{
    const struct block_range *a;
    for (size_t back = 0; (a = block_index_recent_adopted_range(r, back)) != NULL && a->last >= number; back++)
        if (a->first <= number)
            return a;
    return NULL;
}

static uint64_t newest_adopted(const struct block_index *r)
{
    const struct block_range *a = block_index_recent_adopted_range(r, 0);
    return a != NULL ? a->last : 0;
}

uint64_t block_index_history_first(const struct block_index *r)
{
    return r->hashes.count > 0 ? r->head.number - (r->hashes.count - 1) : 0;
}

const uint8_t *block_index_history_hash(const struct block_index *r, uint64_t number)
{
    if (r->hashes.count == 0 || number < block_index_history_first(r) || number > r->head.number)
        return NULL;
    const uint8_t *hash = series_at(&r->hashes, number - block_index_history_first(r));
    return number >= newest_adopted(r) || hash_is_known(hash) ? hash : NULL;
}

bool block_index_history_has(const struct block_index *r, const struct block_id *block)
{
    const uint8_t *ours = block_index_history_hash(r, block->number);
    return ours != NULL && memcmp(ours, block->hash, HASH_SIZE) == 0;
}

bool block_index_history_contradicts(const struct block_index *r, const struct block_id *block)
{
    return hash_is_known(block->hash) && block_index_history_hash(r, block->number) != NULL &&
           !block_index_history_has(r, block);
}

uint64_t block_index_first(const struct block_index *r)
{
    return max_u64(block_index_history_first(r), newest_adopted(r));
}

const uint8_t *block_index_hash(const struct block_index *r, uint64_t number)
{
    return number >= newest_adopted(r) ? block_index_history_hash(r, number) : NULL;
}

bool block_index_has(const struct block_index *r, const struct block_id *block)
{
    return block->number >= newest_adopted(r) && block_index_history_has(r, block);
}

const struct epoch *block_index_recent_epoch(const struct block_index *r, size_t back)
{
    const struct epoch *e = back < r->epochs.count ? series_at(&r->epochs, r->epochs.count - 1 - back) : NULL;
    return e != NULL && e->first >= newest_adopted(r) ? e : NULL;
}

/* Returns how many epochs begin at or below block `number`. */
static size_t count_epochs_up_to(const struct block_index *r, uint64_t number)
{
    size_t low = 0, high = r->epochs.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (((const struct epoch *)series_at(&r->epochs, middle))->first <= number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct epoch *block_index_epoch_of(const struct block_index *r, uint64_t number)
{
    size_t count = count_epochs_up_to(r, number);
    return count > 0 && block_index_hash(r, number) != NULL ? series_at(&r->epochs, count - 1) : NULL;
}

const struct epoch *block_index_epoch_by_origin(const struct block_index *r, const struct block_id *origin)
{
    const struct epoch *e = block_index_recent_epoch(r, 0);
    if (e == NULL || !hash_is_known(origin->hash))
        return NULL;
    /* L1 origins normally have consecutive numbers, which gives the epoch's position. Blocks without an origin break
     * that sequence, so a linear search of the newest epochs follows. */
    const uint64_t depth = e->origin.number - origin->number;
    if (depth < ORIGINS_DEPTH_MAX && (e = block_index_recent_epoch(r, depth)) != NULL &&
        block_id_equal(&e->origin, origin))
        return e;
    for (size_t back = 0; back < ORIGINS_NEWEST_MAX && (e = block_index_recent_epoch(r, back)) != NULL; back++)
        if (block_id_equal(&e->origin, origin))
            return e;
    return NULL;
}

enum rewind_reason block_index_discard_reason(const struct block_index *r, const struct block_id *block)
{
    for (size_t i = block_index_history_has(r, block) ? 0 : r->discarded.count; i-- > 0;) {
        const struct discarded *g = series_at(&r->discarded, i);
        if (block_id_equal(&g->block, block))
            return (enum rewind_reason)g->reason;
    }
    return REWIND_NONE;
}

enum rewind_reason block_index_discard_reason_by_height(const struct block_index *r, const struct block_id *block)
{
    bool is_above_first = block->number > block_index_first(r) && !block_index_has(r, block);
    for (size_t i = is_above_first ? r->discarded.count : 0; i-- > 0;) {
        const struct discarded *g = series_at(&r->discarded, i);
        if (!hash_is_known(g->block.hash) && block->number <= g->block.number)
            return (enum rewind_reason)g->reason;
    }
    return REWIND_NONE;
}

const uint8_t *block_index_discarded_hash(const struct block_index *r, uint64_t number)
{
    for (size_t i = r->discarded.count; i-- > 0;) {
        const struct discarded *g = series_at(&r->discarded, i);
        if (g->block.number == number && hash_is_known(g->block.hash))
            return g->block.hash;
    }
    return NULL;
}

/* ---- Updates ---- */

void block_index_raise_marks(struct block_index *r, struct safe_marks marks)
{
    r->marks.safe = min_u64(max_u64(r->marks.safe, marks.safe), r->head.number);
    r->marks.finalized = min_u64(max_u64(r->marks.finalized, marks.finalized), r->marks.safe);
}

static void forget_oldest(struct block_index *r, size_t count)
{
    size_t adoptions = 0;
    series_drop_oldest(&r->hashes, count);
    size_t epochs = count_epochs_up_to(r, block_index_history_first(r));
    series_drop_oldest(&r->epochs, epochs > 0 ? epochs - 1 : 0);
    for (const struct block_range *a = series_at(&r->adopted_ranges, 0); adoptions < r->adopted_ranges.count;
         adoptions++)
        if (a[adoptions].last > block_index_history_first(r))
            break;
    series_drop_oldest(&r->adopted_ranges, adoptions);
}

static void add_block(struct block_index *r, const struct block_id *block, const struct l1_origin *origin)
{
    const struct epoch *last = block_index_recent_epoch(r, 0);
    struct epoch epoch = {.first = block->number};
    if (origin->is_known) {
        epoch.is_start_known = origin->is_epoch_start;
        epoch.origin.number = origin->number;
        memcpy(epoch.origin.hash, origin->hash, HASH_SIZE);
    }
    if (last == NULL || !block_id_equal(&last->origin, &epoch.origin))
        series_push(&r->epochs, &epoch);
    series_push(&r->hashes, block->hash);
    r->head = *block;
}

/* Makes `block` the head, and drops the blocks above it. If the index does not contain `block`, the index restarts at
 * that block. */
static void go_to(struct block_index *r, const struct block_id *block)
{
    if (!block_index_history_has(r, block)) {
        r->hashes.count = r->epochs.count = r->adopted_ranges.count = 0;
        add_block(r, block, &(struct l1_origin){0});
        return;
    }
    r->hashes.count -= r->head.number - block->number;
    r->epochs.count = count_epochs_up_to(r, block->number);
    r->head = *block;
    while (newest_adopted(r) > block->number)
        r->adopted_ranges.count--;
}

/* Makes `block` the head, and records the skipped heights as an adopted range. The block lies above the current head,
 * or inside an earlier adopted range. Returns false, and changes nothing, if the older blocks cannot be kept. */
static bool adopt_descendant(struct block_index *r, const struct block_id *block)
{
    static const uint8_t UNKNOWN[HASH_SIZE];
    const struct block_range *earlier = block_index_adopted_range_of(r, block->number);
    struct block_id base = {.number = earlier != NULL ? earlier->first - 1 : r->head.number};
    const uint8_t *hash = block_index_history_hash(r, base.number);
    if (hash == NULL || block->number <= base.number || block->number - base.number >= BLOCK_INDEX_BLOCKS_MAX)
        return false;
    memcpy(base.hash, hash, HASH_SIZE);
    go_to(r, &base);
    /* A zero hash is valid only inside an adopted range, so the oldest range is evicted together with its blocks. */
    if (series_reserve(&r->adopted_ranges, r->adopted_ranges.count + 1) != 0) {
        const struct block_range *oldest = series_at(&r->adopted_ranges, 0);
        forget_oldest(r, oldest->last - min_u64(block_index_history_first(r), oldest->last));
    }
    series_push(&r->adopted_ranges, &(struct block_range){.first = base.number + 1, .last = block->number});
    for (uint64_t number = base.number + 1; number < block->number; number++)
        series_push(&r->hashes, UNKNOWN);
    add_block(r, block, &(struct l1_origin){0});
    return true;
}

/* Records the heights that the proposal discards, so that their payloads stay on disk. If the new head is on an unknown
 * branch, the fork point is unknown, so every block above the oldest known one is quarantined. */
static void note_quarantine(struct block_index *r, uint64_t index, const struct proposal *p)
{
    const bool is_on_chain = p->keeps_history || block_index_history_has(r, &p->block);
    const uint64_t last_kept = is_on_chain ? p->block.number : block_index_history_first(r);
    if (r->hashes.count == 0 || last_kept >= r->head.number)
        return;
    memmove(r->quarantines + 1, r->quarantines, (QUARANTINES_MAX - 1) * sizeof r->quarantines[0]);
    r->quarantines[0] = (struct quarantine){.blocks = {.first = last_kept + 1, .last = r->head.number}, .index = index};
    memcpy(r->quarantines[0].last_hash, r->head.hash, HASH_SIZE);
}

/* Records the blocks that the proposal discards. If the new head is on another branch, the fork point is unknown, so
 * blocks below the new head's height are recorded only if the evidence names them. */
static void note_given_up(struct block_index *r, const struct proposal *p)
{
    size_t count = r->hashes.count < BLOCK_INDEX_DISCARDED_MAX ? r->hashes.count : BLOCK_INDEX_DISCARDED_MAX;
    /* PROPOSAL_ADOPT, the only move at feature level 1, carries no reason. */
    struct discarded g = {.reason = p->reason != REWIND_NONE ? p->reason : REWIND_MAJORITY};
    /* One item without a hash represents all discarded blocks below the index. */
    if (p->block.number + 1 < block_index_first(r)) {
        g.block.number = block_index_first(r) - 1;
        series_push(&r->discarded, &g);
    }
    for (size_t back = count; back-- > 0;) {
        g.block.number = r->head.number - back;
        const uint8_t *hash = block_index_history_hash(r, g.block.number);
        if (hash == NULL)
            continue;
        memcpy(g.block.hash, hash, HASH_SIZE);
        if ((g.block.number >= p->block.number && !block_id_equal(&g.block, &p->block)) ||
            block_id_equal(&g.block, &p->evidence.lost))
            series_push(&r->discarded, &g);
    }
}

/* Handles a new head that was discarded earlier, as when L1 returns to its old branch. That block and all lower ones no
 * longer count as discarded. Nor do the higher blocks that the same L1 reorg orphaned, because the evidence against
 * them no longer holds. */
static void take_back(struct block_index *r, const struct block_id *head)
{
    size_t kept = 0;
    uint64_t next = 0; /* The next height in the run of blocks that were orphaned together with `head`, or 0. */
    if (block_index_discard_reason(r, head) == REWIND_NONE)
        return;
    for (size_t i = 0; i < r->discarded.count; i++) {
        const struct discarded *g = series_at(&r->discarded, i);
        bool went_with_it =
            g->reason == REWIND_L1_REORG && (block_id_equal(&g->block, head) || g->block.number == next);
        next = went_with_it ? g->block.number + 1 : 0;
        if (g->block.number > head->number && !went_with_it)
            memmove(series_at(&r->discarded, kept++), g, sizeof *g);
    }
    r->discarded.count = kept;
}

static void move_head(struct block_index *r, uint64_t index, const struct proposal *p)
{
    struct block_id parent = {.number = p->block.number - 1};
    if (p->evidence.kind == EVIDENCE_OPERATOR || p->evidence.kind == EVIDENCE_REFUSED)
        note_quarantine(r, index, p);
    if (p->evidence.kind == EVIDENCE_OPERATOR && !p->keeps_history && !block_index_history_has(r, &p->block)) {
        r->id = (struct chain_id){0}; /* The operator may have switched the cluster to another chain. */
        r->marks = (struct safe_marks){0};
    }
    if (p->kind >= PROPOSAL_ADOPT) {
        take_back(r, &p->block);
        note_given_up(r, p);
    }
    if (p->keeps_history && r->level >= LEVEL_SAFE_MARKS && adopt_descendant(r, &p->block))
        return;
    if (p->record == NULL || p->block.number == 0) {
        go_to(r, &p->block);
        return;
    }
    memcpy(parent.hash, p->parent_hash, HASH_SIZE);
    go_to(r, &parent);
    add_block(r, &p->block, &p->origin);
}

void block_index_apply(struct block_index *r, uint64_t index, const struct proposal *p)
{
    if (proposal_kind_level(p->kind) > r->level)
        r->level = proposal_kind_level(p->kind);
    /* Level 5 is entered only from level 4, because a snapshot of level 5 must contain an orders entry. */
    if (p->has_marks && r->level == LEVEL_ORDERS)
        r->level = LEVEL_SAFE_MARKS;
    if (p->kind == PROPOSAL_SET_CHAIN_ID)
        r->id = p->chain;
    else if (p->kind != PROPOSAL_ORDERS)
        move_head(r, index, p);
    block_index_raise_marks(r, p->marks);
}

void block_index_prune_below(struct block_index *r, uint64_t number)
{
    size_t spare = r->hashes.count > BLOCK_INDEX_BLOCKS_MIN ? r->hashes.count - BLOCK_INDEX_BLOCKS_MIN : 0;
    uint64_t count = number > block_index_history_first(r) ? number - block_index_history_first(r) : 0;
    if (count > spare)
        count = spare;
    if (count >= BLOCK_INDEX_BLOCKS_MIN / 8) /* Pruning moves all remaining hashes, so it waits for a batch. */
        forget_oldest(r, count);
}
