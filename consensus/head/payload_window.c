#include "consensus/head/payload_window.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"

#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct slot {
    struct window_item item;
    struct entry *entry;
};

struct window {
    unsigned limit;
    size_t limit_bytes;
    unsigned first, count; /* slots in use, circular */
    size_t bytes;
    struct slot *slots; /* limit of them */
    struct chain_record *record;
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

static struct slot *slot_at(const struct window *w, unsigned i)
{
    unsigned at = w->first + i; /* i <= count <= limit */
    return &w->slots[at < w->limit ? at : at - w->limit];
}

static void release(struct window *w, struct slot *s)
{
    w->bytes -= s->item.record_len;
    entry_unref(s->entry);
    w->count--;
}

static void drop_oldest(struct window *w)
{
    release(w, slot_at(w, 0));
    w->first = w->first + 1 < w->limit ? w->first + 1 : 0;
}

static void drop_newest(struct window *w)
{
    release(w, slot_at(w, w->count - 1));
}

void window_free(struct window *w)
{
    if (w == NULL)
        return;
    while (w->count > 0)
        drop_newest(w);
    chain_record_free(w->record);
    free(w->slots);
    free(w);
}

/* Makes this block the head, and drops the oldest ones if a limit is reached. Takes its own reference. */
static void push(struct window *w, uint64_t index, const struct proposal *p, struct entry *e)
{
    while (w->count == w->limit || (w->count > 0 && w->bytes + p->record_len > w->limit_bytes))
        drop_oldest(w);
    struct slot *s = slot_at(w, w->count);
    s->item = (struct window_item){.block = p->block, .index = index, .record = p->record, .record_len = p->record_len};
    memcpy(s->item.parent_hash, p->parent_hash, HASH_SIZE);
    s->item.origin = p->origin;
    s->entry = entry_ref(e);
    w->count++;
    w->bytes += p->record_len;
}

enum proposal_result window_apply(struct window *w, uint64_t index, struct entry *e)
{
    struct proposal p;
    enum proposal_result result = proposal_accept(e, window_head(w), &p);
    if (result != PROPOSAL_ACCEPTED)
        return result;
    chain_record_apply(w->record, &p);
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

const struct block_id *window_head(const struct window *w)
{
    return w->count > 0 ? &slot_at(w, w->count - 1)->item.block : NULL;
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
    return i < w->count ? &slot_at(w, i)->item : NULL;
}

const struct window_item *window_find_number(const struct window *w, uint64_t number)
{
    for (unsigned i = w->count; i-- > 0;)
        if (slot_at(w, i)->item.block.number == number)
            return &slot_at(w, i)->item;
    return NULL;
}

const struct window_item *window_find_hash(const struct window *w, const uint8_t hash[HASH_SIZE])
{
    for (unsigned i = w->count; i-- > 0;)
        if (memcmp(slot_at(w, i)->item.block.hash, hash, HASH_SIZE) == 0)
            return &slot_at(w, i)->item;
    return NULL;
}

/* ---- snapshots ----
 * The first part is a head with one item for each payload, oldest first. After it comes one part for each item: the
 * payload of its entry (proposal header and record). All integers are little-endian. */

#define SNAPSHOT_MAGIC 0x31575756u

struct head_item {
    uint64_t index;
    uint32_t bytes, crc;
};

struct head {
    uint32_t magic;
    uint16_t version, zero;
    uint32_t count;
    uint32_t crc; /* of all items; the seed is their count */
};
_Static_assert(sizeof(struct head_item) == 16 && sizeof(struct head) == 16, "layout of the head");
_Static_assert(WINDOW_PAYLOADS_MAX < SNAPSHOT_PARTS_MAX &&
                   WINDOW_BYTES_MAX + sizeof(struct head) +
                           (size_t)WINDOW_PAYLOADS_MAX * (sizeof(struct head_item) + PROPOSAL_HEADER_BYTES) <=
                       SNAPSHOT_MAX_BYTES,
               "every window fits into a snapshot");

static struct entry *make_head(const struct window *w)
{
    struct entry *e = entry_new(ENTRY_COMMAND, 0, sizeof(struct head) + w->count * sizeof(struct head_item));
    if (e == NULL)
        return NULL;
    uint8_t *items = entry_payload(e) + sizeof(struct head);
    for (unsigned i = 0; i < w->count; i++) {
        const struct slot *s = slot_at(w, i);
        struct head_item item = {.index = htole64(s->item.index),
                                 .bytes = htole32((uint32_t)entry_len(s->entry)),
                                 .crc = htole32(entry_crc(s->entry))};
        memcpy(items + i * sizeof item, &item, sizeof item);
    }
    const struct head head = {.magic = htole32(SNAPSHOT_MAGIC),
                              .version = htole16(WINDOW_SNAPSHOT_VERSION),
                              .count = htole32(w->count),
                              .crc = htole32(crc32c(w->count, items, w->count * sizeof(struct head_item)))};
    memcpy(entry_payload(e), &head, sizeof head);
    return e;
}

int window_save(const struct window *w, struct snapshot *s)
{
    struct entry *head = make_head(w);
    if (head == NULL)
        return -ENOMEM;
    int rc = snapshot_add_part(s, head);
    entry_unref(head);
    for (unsigned i = 0; i < w->count && rc == 0; i++)
        rc = snapshot_add_part(s, slot_at(w, i)->entry);
    return rc;
}

/* Checks the head against the parts. Returns the number of items or a negative code. */
static int check_head(const struct snapshot *s)
{
    struct head head;
    if (s->part_count == 0 || entry_len(s->parts[0]) < sizeof head)
        return OC_ECORRUPT;
    memcpy(&head, entry_payload(s->parts[0]), sizeof head);
    if (le32toh(head.magic) != SNAPSHOT_MAGIC || head.zero != 0)
        return OC_ECORRUPT;
    if (le16toh(head.version) != WINDOW_SNAPSHOT_VERSION)
        return OC_EVERSION;
    uint32_t count = le32toh(head.count);
    size_t bytes = count * sizeof(struct head_item);
    if (count > WINDOW_PAYLOADS_MAX || count != s->part_count - 1 || entry_len(s->parts[0]) != sizeof head + bytes ||
        le32toh(head.crc) != crc32c(count, entry_payload(s->parts[0]) + sizeof head, bytes))
        return OC_ECORRUPT;
    return (int)count;
}

/* Adds one part to a window that is being restored. */
static int restore_item(struct window *w, const struct head_item *item, struct entry *e)
{
    struct proposal p;
    if (entry_len(e) != le32toh(item->bytes) || entry_crc(e) != le32toh(item->crc))
        return OC_ECORRUPT;
    int rc = proposal_decode(entry_payload(e), entry_len(e), &p);
    if (rc != 0)
        return rc;
    if (w->count > 0) {
        const struct block_id *before = window_head(w);
        bool linked = p.kind != PROPOSAL_EXTEND || memcmp(p.parent_hash, before->hash, HASH_SIZE) == 0;
        if (p.kind >= PROPOSAL_ADOPT || p.block.number != before->number + 1 || !linked)
            return OC_ECORRUPT;
    }
    chain_record_apply(w->record, &p);
    push(w, le64toh(item->index), &p, e);
    return 0;
}

int window_restore(struct window *w, const struct snapshot *s)
{
    struct head_item item;
    int count = check_head(s), rc = 0;
    if (count < 0)
        return count;
    struct window *fresh = window_new(w->limit, w->limit_bytes);
    if (fresh == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < (unsigned)count && rc == 0; i++) {
        memcpy(&item, entry_payload(s->parts[0]) + sizeof(struct head) + i * sizeof item, sizeof item);
        rc = restore_item(fresh, &item, s->parts[i + 1]);
    }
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
    /* A cluster that has a head never loses it. */
    if (rc == 0 && w->count > 0 && scratch->count == 0)
        rc = OC_ECORRUPT;
    uint64_t before = 0;
    for (unsigned i = 0; i < scratch->count && rc == 0; i++) {
        const struct slot *item = slot_at(scratch, i);
        if (item->item.index <= before || item->item.index > s->index)
            rc = OC_ECORRUPT;
        else
            rc = proposal_check(entry_payload(item->entry), entry_len(item->entry));
        before = item->item.index;
    }
    window_free(scratch);
    return rc;
}

bool window_is_too_new(struct entry *e, char ret_text[TEXT_SIZE])
{
    struct head head;
    if (entry_type(e) != ENTRY_COMMAND || entry_len(e) < sizeof head)
        return false;
    memcpy(&head, entry_payload(e), sizeof head);
    if (le32toh(head.magic) != SNAPSHOT_MAGIC)
        return proposal_is_too_new(entry_payload(e), entry_len(e), ret_text);
    snprintf(ret_text, TEXT_SIZE, "has version %u, and this release reads up to %d", le16toh(head.version),
             WINDOW_SNAPSHOT_VERSION);
    return le16toh(head.version) > WINDOW_SNAPSHOT_VERSION;
}
