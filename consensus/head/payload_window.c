#include "consensus/head/payload_window.h"
#include "consensus/entries/level.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"

#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct window {
    unsigned limit;
    size_t limit_bytes;
    unsigned first, count; /* slots in use, circular */
    unsigned released;     /* so many of the oldest have no entry */
    size_t bytes;
    struct window_item *slots; /* limit of them */
    struct chain_record *record;
    struct standing_orders orders;
    struct entry *orders_entry; /* NULL: there was none */
};

struct window *window_new(unsigned payloads, size_t bytes)
{
    struct window *w = calloc(1, sizeof *w);
    if (w == NULL)
        return NULL;
    w->slots = calloc(payloads, sizeof *w->slots);
    w->record = chain_record_new();
    if (w->slots == NULL || w->record == NULL) {
        window_free(w);
        return NULL;
    }
    w->limit = payloads;
    w->limit_bytes = bytes;
    return w;
}

static struct window_item *slot_at(const struct window *w, unsigned i)
{
    unsigned at = w->first + i; /* i <= count <= limit */
    return &w->slots[at < w->limit ? at : at - w->limit];
}

static void drop(struct window *w, struct window_item *s)
{
    w->bytes -= s->record_len;
    entry_unref(s->entry);
    w->count--;
}

static void drop_oldest(struct window *w)
{
    drop(w, slot_at(w, 0));
    w->released -= w->released > 0;
    w->first = w->first + 1 < w->limit ? w->first + 1 : 0;
}

static void drop_newest(struct window *w)
{
    drop(w, slot_at(w, w->count - 1));
    w->released = w->released < w->count ? w->released : w->count;
}

void window_free(struct window *w)
{
    if (w == NULL)
        return;
    while (w->count > 0)
        drop_newest(w);
    chain_record_free(w->record);
    entry_unref(w->orders_entry);
    free(w->slots);
    free(w);
}

/* Makes this block the head, and drops the oldest ones if a limit is reached. Takes its own reference to e,
 * which is NULL for a released block. */
static void push(struct window *w, uint64_t index, const struct proposal *p, struct entry *e)
{
    while (w->count == w->limit || (w->count > 0 && w->bytes + p->record_len > w->limit_bytes))
        drop_oldest(w);
    struct window_item *s = slot_at(w, w->count);
    *s = (struct window_item){.block = p->block, .index = index, .record = p->record, .record_len = p->record_len};
    if (e != NULL)
        s->entry = entry_ref(e);
    else
        w->released++;
    w->count++;
    w->bytes += p->record_len;
}

static bool take_orders(struct window *w, struct entry *e)
{
    if (!proposal_read_orders(e, &w->orders))
        return false;
    entry_unref(w->orders_entry);
    w->orders_entry = entry_ref(e);
    return true;
}

enum proposal_result window_apply(struct window *w, uint64_t index, struct entry *e)
{
    struct proposal p;
    enum proposal_result result = proposal_accept(e, window_head(w), &p);
    if (result == PROPOSAL_BESIDE && take_orders(w, e))
        chain_record_apply(w->record, index, &p);
    if (result != PROPOSAL_ACCEPTED)
        return result;
    chain_record_apply(w->record, index, &p);
    while (w->count > 0 && proposal_displaces(&p, window_head(w)))
        drop_newest(w);
    if (proposal_adds_block(&p, w->count == 0))
        push(w, index, &p, e);
    return PROPOSAL_ACCEPTED;
}

struct chain_record *window_record(const struct window *w)
{
    return w->record;
}

const struct standing_orders *window_orders(const struct window *w)
{
    return &w->orders;
}

const struct block_id *window_head(const struct window *w)
{
    return w->count > 0 ? &slot_at(w, w->count - 1)->block : NULL;
}

bool window_is_consistent(const struct window *w)
{
    const struct block_id *ours = window_head(w), *indexed = chain_record_head(w->record);
    return ours != NULL && indexed != NULL ? block_id_equal(ours, indexed) : ours == indexed;
}

unsigned window_count(const struct window *w)
{
    return w->count;
}

size_t window_bytes(const struct window *w)
{
    return w->bytes;
}

const struct window_item *window_at(const struct window *w, unsigned i)
{
    return i < w->count ? slot_at(w, i) : NULL;
}

const struct window_item *window_find_number(const struct window *w, uint64_t number)
{
    for (unsigned i = w->count; i-- > 0;)
        if (slot_at(w, i)->block.number == number)
            return slot_at(w, i);
    return NULL;
}

const struct window_item *window_find_hash(const struct window *w, const uint8_t hash[HASH_SIZE])
{
    for (unsigned i = w->count; i-- > 0;)
        if (memcmp(slot_at(w, i)->block.hash, hash, HASH_SIZE) == 0)
            return slot_at(w, i);
    return NULL;
}

const struct window_item *window_oldest_held(const struct window *w)
{
    return window_at(w, w->released);
}

static bool has_level_3(const struct window *w)
{
    return chain_record_level(w->record) >= LEVEL_KEPT_BLOCKS;
}

bool window_release_oldest(struct window *w)
{
    if (!has_level_3(w) || w->released + 1 >= w->count)
        return false;
    struct window_item *s = slot_at(w, w->released++);
    entry_unref(s->entry);
    s->entry = NULL;
    s->record = NULL;
    return true;
}

bool window_peek_block(const uint8_t *start, size_t len, struct block_id *ret_block)
{
    struct payload_record_header h;
    if (len < PROPOSAL_HEADER_BYTES + sizeof h)
        return false;
    memcpy(&h, start + PROPOSAL_HEADER_BYTES, sizeof h);
    ret_block->number = le64toh(h.block_number);
    memcpy(ret_block->hash, h.block_hash, HASH_SIZE);
    return le32toh(h.magic) == PAYLOAD_RECORD_MAGIC;
}

/* ---- snapshots ----
 * The first part is a head with one item for each block of the window, oldest first. From version 3 on, the record of
 * the chain comes next, and from version 4 on the newest entry with orders. Then there is one part for each item that
 * is not released: the payload of its entry (proposal header and record). All integers are little-endian. */

#define SNAPSHOT_MAGIC 0x31575756u

struct head_item {
    uint64_t index;
    uint32_t bytes, crc; /* of the entry. Released: crc is 0 */
};

struct head {
    uint32_t magic;
    uint16_t version, zero;
    uint32_t count;
    uint32_t crc; /* of all items; the seed is their count */
};
_Static_assert(sizeof(struct head_item) == 16 && sizeof(struct head) == 16, "layout of the head");
_Static_assert(WINDOW_PAYLOADS_MAX + 2 < SNAPSHOT_PARTS_MAX && WINDOW_PAYLOADS_MAX <= RECORD_BLOCKS_MIN &&
                   WINDOW_BYTES_MAX + ENTRY_PAYLOAD_MAX_BYTES + sizeof(struct head) +
                           (size_t)WINDOW_PAYLOADS_MAX * (sizeof(struct head_item) + PROPOSAL_HEADER_BYTES) <=
                       SNAPSHOT_MAX_BYTES,
               "every window fits into a snapshot");

/* Where the items begin that the record has. A faulty leader may have replaced a block by one with another parent. */
static unsigned first_recorded(const struct window *w)
{
    unsigned first = w->count;
    while (first > 0 && chain_record_has(w->record, &slot_at(w, first - 1)->block))
        first--;
    return first;
}

static struct entry *make_head(const struct window *w, unsigned first, uint16_t version)
{
    unsigned count = w->count - first;
    struct entry *e = entry_new(ENTRY_COMMAND, 0, sizeof(struct head) + count * sizeof(struct head_item));
    if (e == NULL)
        return NULL;
    uint8_t *items = entry_payload(e) + sizeof(struct head);
    for (unsigned i = 0; i < count; i++) {
        const struct window_item *s = slot_at(w, first + i);
        size_t bytes = s->entry != NULL ? entry_len(s->entry) : PROPOSAL_HEADER_BYTES + s->record_len;
        struct head_item item = {.index = htole64(s->index),
                                 .bytes = htole32((uint32_t)bytes),
                                 .crc = htole32(s->entry != NULL ? entry_crc(s->entry) : 0)};
        memcpy(items + i * sizeof item, &item, sizeof item);
    }
    const struct head head = {.magic = htole32(SNAPSHOT_MAGIC),
                              .version = htole16(version),
                              .count = htole32(count),
                              .crc = htole32(crc32c(count, items, count * sizeof(struct head_item)))};
    memcpy(entry_payload(e), &head, sizeof head);
    return e;
}

/* Takes over the reference. */
static int add_new_part(struct snapshot *s, struct entry *part)
{
    int rc = part != NULL ? snapshot_add_part(s, part) : -ENOMEM;
    entry_unref(part);
    return rc;
}

int window_save(const struct window *w, struct snapshot *s)
{
    bool has_record = has_level_3(w);
    unsigned first = has_record ? first_recorded(w) : 0;
    uint16_t version = has_record ? (uint16_t)chain_record_level(w->record) : WINDOW_SNAPSHOT_VERSION_PLAIN;
    int rc = add_new_part(s, make_head(w, first, version));
    if (rc == 0 && has_record)
        rc = add_new_part(s, chain_record_save(w->record));
    if (rc == 0 && w->orders_entry != NULL)
        rc = snapshot_add_part(s, w->orders_entry);
    for (unsigned i = first > w->released ? first : w->released; i < w->count && rc == 0; i++)
        rc = snapshot_add_part(s, slot_at(w, i)->entry);
    return rc;
}

/* Returns 0 if the part is no head. */
static unsigned version_of(struct entry *part)
{
    struct head head;
    if (entry_len(part) < sizeof head)
        return 0;
    memcpy(&head, entry_payload(part), sizeof head);
    return le32toh(head.magic) == SNAPSHOT_MAGIC ? le16toh(head.version) : 0;
}

unsigned window_snapshot_level(const struct snapshot *s)
{
    unsigned version = s->part_count > 0 ? version_of(s->parts[0]) : 0;
    return version < LEVEL_KEPT_BLOCKS ? LEVEL_COMMON : (unsigned)limit_shorter(version, WINDOW_SNAPSHOT_VERSION);
}

/* How many parts come before those of the items. */
static unsigned count_leading_parts(const struct snapshot *s)
{
    unsigned level = window_snapshot_level(s);
    return 1u + (level >= LEVEL_KEPT_BLOCKS) + (level >= LEVEL_ORDERS);
}

/* Checks the head against the parts. Returns the number of items or a negative code. */
static int check_head(const struct snapshot *s)
{
    struct head head;
    unsigned version = s->part_count > 0 ? version_of(s->parts[0]) : 0;
    if (version == 0)
        return OC_ECORRUPT;
    memcpy(&head, entry_payload(s->parts[0]), sizeof head);
    if (head.zero != 0)
        return OC_ECORRUPT;
    if (version > WINDOW_SNAPSHOT_VERSION || version < WINDOW_SNAPSHOT_VERSION_PLAIN)
        return OC_EVERSION;
    uint32_t count = le32toh(head.count);
    size_t bytes = count * sizeof(struct head_item);
    const unsigned leading = count_leading_parts(s);
    bool has_its_parts = version == WINDOW_SNAPSHOT_VERSION_PLAIN
                             ? count == s->part_count - leading
                             : s->part_count >= leading && s->part_count - leading <= count;
    if (count > WINDOW_PAYLOADS_MAX || !has_its_parts || entry_len(s->parts[0]) != sizeof head + bytes ||
        le32toh(head.crc) != crc32c(count, entry_payload(s->parts[0]) + sizeof head, bytes))
        return OC_ECORRUPT;
    return (int)count;
}

static struct head_item item_of(const struct snapshot *s, unsigned i)
{
    struct head_item item;
    memcpy(&item, entry_payload(s->parts[0]) + sizeof(struct head) + i * sizeof item, sizeof item);
    return (struct head_item){.index = le64toh(item.index), .bytes = le32toh(item.bytes), .crc = le32toh(item.crc)};
}

/* Checks that the part is the item's, and that it can follow the window's head. */
static int decode_part(const struct window *w, const struct head_item *item, struct entry *e, struct proposal *p)
{
    const struct block_id *before = window_head(w);
    if (entry_len(e) != item->bytes || entry_crc(e) != item->crc)
        return OC_ECORRUPT;
    int rc = proposal_decode(entry_payload(e), entry_len(e), p);
    if (rc == 0 && p->kind == PROPOSAL_ORDERS)
        return OC_ECORRUPT;
    if (rc != 0 || before == NULL)
        return rc;
    bool linked = p->kind != PROPOSAL_EXTEND || memcmp(p->parent_hash, before->hash, HASH_SIZE) == 0;
    return p->kind < PROPOSAL_ADOPT && p->block.number == before->number + 1 && linked ? 0 : OC_ECORRUPT;
}

/* The record gets only what the payloads tell. */
static int restore_plain(struct window *w, const struct snapshot *s, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct head_item item = item_of(s, i);
        struct proposal p;
        int rc = decode_part(w, &item, s->parts[i + 1], &p);
        if (rc != 0)
            return rc;
        chain_record_apply(w->record, item.index, &p);
        push(w, item.index, &p, s->parts[i + 1]);
    }
    return 0;
}

static int restore_with_record(struct window *w, const struct snapshot *s, unsigned count)
{
    struct chain_record *record;
    int rc = chain_record_load(s->parts[1], &record);
    if (rc != 0)
        return rc;
    chain_record_free(w->record);
    w->record = record;
    const struct block_id *head = chain_record_head(record);
    const bool has_orders = window_snapshot_level(s) >= LEVEL_ORDERS;
    if (chain_record_level(record) != window_snapshot_level(s) || (has_orders && !take_orders(w, s->parts[2])))
        return OC_ECORRUPT;
    if (head == NULL) /* orders may come before the first block */
        return has_orders && count == 0 ? 0 : OC_ECORRUPT;
    if (count == 0 || head->number - chain_record_first(record) < count - 1)
        return OC_ECORRUPT;
    for (unsigned i = 0; i < count; i++) {
        struct head_item item = item_of(s, i);
        struct entry *e =
            count - i <= s->part_count - count_leading_parts(s) ? s->parts[s->part_count - (count - i)] : NULL;
        struct block_id block = {.number = head->number - (count - 1 - i)};
        memcpy(block.hash, chain_record_hash(record, block.number), HASH_SIZE);
        struct proposal p = {.block = block, .record_len = item.bytes - PROPOSAL_HEADER_BYTES};
        if (item.bytes < PROPOSAL_HEADER_BYTES || item.bytes > ENTRY_PAYLOAD_MAX_BYTES)
            return OC_ECORRUPT;
        rc = e != NULL ? decode_part(w, &item, e, &p) : 0;
        if (rc != 0 || !block_id_equal(&p.block, &block))
            return rc != 0 ? rc : OC_ECORRUPT;
        push(w, item.index, &p, e);
    }
    return 0;
}

int window_restore(struct window *w, const struct snapshot *s)
{
    int count = check_head(s);
    if (count < 0)
        return count;
    struct window *fresh = window_new(w->limit, w->limit_bytes);
    if (fresh == NULL)
        return -ENOMEM;
    int rc = window_snapshot_level(s) >= LEVEL_KEPT_BLOCKS ? restore_with_record(fresh, s, (unsigned)count)
                                                           : restore_plain(fresh, s, (unsigned)count);
    if (rc == 0) {
        struct window old = *w;
        *w = *fresh;
        *fresh = old;
    }
    window_free(fresh);
    return rc;
}

int window_check_snapshot(const struct window *w, const struct snapshot *s)
{
    struct window *scratch = window_new(WINDOW_PAYLOADS_MAX, SIZE_MAX);
    if (scratch == NULL)
        return -ENOMEM;
    int rc = window_restore(scratch, s);
    /* A cluster that has a head never loses it, nor does it go back to earlier orders. */
    if (rc == 0 && ((w->count > 0 && scratch->count == 0) || scratch->orders.serial < w->orders.serial))
        rc = OC_ECORRUPT;
    uint64_t before = 0;
    for (unsigned i = 0; i < scratch->count && rc == 0; i++) {
        const struct window_item *item = slot_at(scratch, i);
        if (item->index <= before || item->index > s->index)
            rc = OC_ECORRUPT;
        else if (item->entry != NULL)
            rc = proposal_check(entry_payload(item->entry), entry_len(item->entry));
        before = item->index;
    }
    window_free(scratch);
    return rc;
}

bool window_is_too_new(struct entry *e, char ret_text[TEXT_SIZE])
{
    if (entry_type(e) != ENTRY_COMMAND)
        return false;
    unsigned version = version_of(e);
    if (version == 0)
        return proposal_is_too_new(entry_payload(e), entry_len(e), ret_text);
    snprintf(ret_text, TEXT_SIZE, "has version %u, and this release reads up to %d", version, WINDOW_SNAPSHOT_VERSION);
    return version > WINDOW_SNAPSHOT_VERSION;
}
