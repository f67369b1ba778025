#include "consensus/head/chain_record_internal.h"

#include "shared/base/err.h"

#include <errno.h>
#include <stdlib.h>

#define FIRST_ROOM 64

/* ---- series ---- */

int series_reserve(struct series *s, size_t count)
{
    size_t room = s->room > 0 ? s->room : FIRST_ROOM;
    if (count > s->max)
        return OC_ERANGE;
    while (room < count)
        room *= 2;
    uint8_t *items = room > s->room ? reallocarray(s->items, room, s->item_bytes) : s->items;
    if (items == NULL)
        return -ENOMEM;
    s->items = items;
    s->room = room;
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
        series_drop_oldest(s, s->count / 8); /* so that not every push moves all items */
    memcpy(series_at(s, s->count++), item, s->item_bytes);
}

/* ---- life ---- */

struct chain_record *chain_record_new(void)
{
    struct chain_record *r = calloc(1, sizeof *r);
    if (r == NULL)
        return NULL;
    r->hashes = (struct series){.item_bytes = HASH_SIZE, .max = RECORD_BLOCKS_MAX};
    r->epochs = (struct series){.item_bytes = sizeof(struct epoch), .max = RECORD_BLOCKS_MAX};
    r->given_up = (struct series){.item_bytes = sizeof(struct given_up), .max = RECORD_GIVEN_UP_MAX};
    if (series_reserve(&r->hashes, 1) == 0 && series_reserve(&r->epochs, 1) == 0 &&
        series_reserve(&r->given_up, 1) == 0)
        return r;
    chain_record_free(r);
    return NULL;
}

void chain_record_free(struct chain_record *r)
{
    if (r == NULL)
        return;
    free(r->hashes.items);
    free(r->epochs.items);
    free(r->given_up.items);
    free(r);
}

/* ---- questions ---- */

const struct chain_id *chain_record_id(const struct chain_record *r)
{
    return &r->id;
}

unsigned chain_record_level(const struct chain_record *r)
{
    return r->level;
}

const struct block_id *chain_record_head(const struct chain_record *r)
{
    return r->hashes.count > 0 ? &r->head : NULL;
}

uint64_t chain_record_first(const struct chain_record *r)
{
    return r->hashes.count > 0 ? r->head.number - (r->hashes.count - 1) : 0;
}

const uint8_t *chain_record_hash(const struct chain_record *r, uint64_t number)
{
    if (r->hashes.count == 0 || number < chain_record_first(r) || number > r->head.number)
        return NULL;
    return series_at(&r->hashes, number - chain_record_first(r));
}

bool chain_record_has(const struct chain_record *r, const struct block_id *block)
{
    const uint8_t *ours = chain_record_hash(r, block->number);
    return ours != NULL && memcmp(ours, block->hash, HASH_SIZE) == 0;
}

const struct epoch *chain_record_epoch_back(const struct chain_record *r, size_t back)
{
    return back < r->epochs.count ? series_at(&r->epochs, r->epochs.count - 1 - back) : NULL;
}

/* How many epochs begin at or below this block. */
static size_t count_epochs_up_to(const struct chain_record *r, uint64_t number)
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

const struct epoch *chain_record_epoch_of(const struct chain_record *r, uint64_t number)
{
    size_t count = count_epochs_up_to(r, number);
    return count > 0 && chain_record_hash(r, number) != NULL ? series_at(&r->epochs, count - 1) : NULL;
}

const struct epoch *chain_record_epoch_on(const struct chain_record *r, const struct block_id *origin)
{
    const struct epoch *e;
    for (size_t back = 0; back < ORIGINS_ASKED_MAX && (e = chain_record_epoch_back(r, back)) != NULL; back++)
        if (hash_is_known(origin->hash) && block_id_equal(&e->origin, origin))
            return e;
    return NULL;
}

enum rewind_reason chain_record_gave_up(const struct chain_record *r, const struct block_id *block)
{
    for (size_t i = chain_record_has(r, block) ? 0 : r->given_up.count; i-- > 0;) {
        const struct given_up *g = series_at(&r->given_up, i);
        if (block_id_equal(&g->block, block))
            return (enum rewind_reason)g->reason;
    }
    return REWIND_NONE;
}

enum rewind_reason chain_record_gave_up_unseen(const struct chain_record *r, const struct block_id *block)
{
    bool is_above_first = block->number > chain_record_first(r) && !chain_record_has(r, block);
    for (size_t i = is_above_first ? r->given_up.count : 0; i-- > 0;) {
        const struct given_up *g = series_at(&r->given_up, i);
        if (!hash_is_known(g->block.hash) && block->number <= g->block.number)
            return (enum rewind_reason)g->reason;
    }
    return REWIND_NONE;
}

/* ---- changes ---- */

static void add_block(struct chain_record *r, const struct block_id *block, const struct l1_origin *origin)
{
    const struct epoch *last = chain_record_epoch_back(r, 0);
    struct epoch epoch = {.first = block->number};
    if (origin->is_known) {
        epoch.is_whole = origin->is_epoch_start;
        epoch.origin.number = origin->number;
        memcpy(epoch.origin.hash, origin->hash, HASH_SIZE);
    }
    if (last == NULL || !block_id_equal(&last->origin, &epoch.origin))
        series_push(&r->epochs, &epoch);
    series_push(&r->hashes, block->hash);
    r->head = *block;
}

/* Keeps the blocks up to this one. If the record does not have it, it begins anew there. */
static void go_to(struct chain_record *r, const struct block_id *block)
{
    if (chain_record_has(r, block)) {
        r->hashes.count -= r->head.number - block->number;
        r->epochs.count = count_epochs_up_to(r, block->number);
        r->head = *block;
        return;
    }
    r->hashes.count = r->epochs.count = 0;
    add_block(r, block, &(struct l1_origin){0});
}

/* Below another block of the same height, it is not known which blocks go. Those are not noted. */
static void note_given_up(struct chain_record *r, const struct proposal *p)
{
    size_t count = r->hashes.count < RECORD_GIVEN_UP_MAX ? r->hashes.count : RECORD_GIVEN_UP_MAX;
    struct given_up g = {.reason = p->reason != REWIND_NONE ? p->reason : REWIND_MAJORITY}; /* level 1 names none */
    if (p->block.number + 1 < chain_record_first(r)) { /* one note without a hash stands for those below the record */
        g.block.number = chain_record_first(r) - 1;
        series_push(&r->given_up, &g);
    }
    for (size_t back = count; back-- > 0;) {
        g.block.number = r->head.number - back;
        memcpy(g.block.hash, chain_record_hash(r, g.block.number), HASH_SIZE);
        if ((g.block.number >= p->block.number && !block_id_equal(&g.block, &p->block)) ||
            block_id_equal(&g.block, &p->evidence.lost))
            series_push(&r->given_up, &g);
    }
}

/* A head that was given up is back, as when L1 returns to its old branch. So are the blocks below it. Nor does the
 * proof still hold against those above it that the same reorg took. */
static void take_back(struct chain_record *r, const struct block_id *head)
{
    size_t kept = 0;
    uint64_t next = 0; /* of the blocks that went with the head */
    if (chain_record_gave_up(r, head) == REWIND_NONE)
        return;
    for (size_t i = 0; i < r->given_up.count; i++) {
        const struct given_up *g = series_at(&r->given_up, i);
        bool went_with_it =
            g->reason == REWIND_L1_REORG && (block_id_equal(&g->block, head) || g->block.number == next);
        next = went_with_it ? g->block.number + 1 : 0;
        if (g->block.number > head->number && !went_with_it)
            memmove(series_at(&r->given_up, kept++), g, sizeof *g);
    }
    r->given_up.count = kept;
}

void chain_record_apply(struct chain_record *r, const struct proposal *p)
{
    struct block_id parent = {.number = p->block.number - 1};
    if (proposal_kind_level(p->kind) > r->level)
        r->level = proposal_kind_level(p->kind);
    if (p->kind == PROPOSAL_ORDERS)
        return;
    if (p->kind == PROPOSAL_NAME_CHAIN) {
        r->id = p->chain;
        return;
    }
    if (p->evidence.kind == EVIDENCE_OPERATOR && !chain_record_has(r, &p->block))
        r->id = (struct chain_id){0}; /* the operator may have begun another chain */
    if (p->kind >= PROPOSAL_ADOPT) {
        take_back(r, &p->block);
        note_given_up(r, p);
    }
    if (p->record == NULL || p->block.number == 0) {
        go_to(r, &p->block);
        return;
    }
    memcpy(parent.hash, p->parent_hash, HASH_SIZE);
    go_to(r, &parent);
    add_block(r, &p->block, &p->origin);
}

void chain_record_forget_below(struct chain_record *r, uint64_t number)
{
    size_t spare = r->hashes.count > RECORD_BLOCKS_MIN ? r->hashes.count - RECORD_BLOCKS_MIN : 0;
    uint64_t count = number > chain_record_first(r) ? number - chain_record_first(r) : 0;
    if (count > spare)
        count = spare;
    if (count < RECORD_BLOCKS_MIN / 8) /* not worth moving all others */
        return;
    series_drop_oldest(&r->hashes, count);
    size_t epochs = count_epochs_up_to(r, chain_record_first(r));
    series_drop_oldest(&r->epochs, epochs > 0 ? epochs - 1 : 0);
}
