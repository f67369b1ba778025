/* Encodes and decodes the block index as one part of a snapshot. The part holds a header, the hashes, the epochs and
 * the discarded blocks, each oldest first. Version 2 appends the marks, the quarantines and the adopted ranges. All
 * integers are little-endian. The part has no checksum of its own, because the snapshot has one. */
#include "consensus/state/block_index_internal.h"

#include "consensus/entries/level.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <endian.h>
#include <errno.h>

#define PART_MAGIC 0x31524843u /* The bytes "CHR1". */
#define PART_VERSION 2
#define PART_VERSION_PLAIN 1 /* The version that is written below feature level 5. */

struct header {
    uint32_t magic;
    uint16_t version, level;
    struct chain_id id;
    uint64_t head_number;
    uint64_t counts[3];
};
_Static_assert(sizeof(struct header) == 88 && sizeof(struct epoch) == 56, "layout of the part");

/* The copy_*() functions convert between host order and little-endian, in either direction. */
static void copy_epoch(void *to, const void *from)
{
    struct epoch e;
    memcpy(&e, from, sizeof e);
    e.first = htole64(e.first);
    e.is_start_known = htole64(e.is_start_known);
    e.origin.number = htole64(e.origin.number);
    memcpy(to, &e, sizeof e);
}

static void copy_given_up(void *to, const void *from)
{
    struct discarded g;
    memcpy(&g, from, sizeof g);
    g.block.number = htole64(g.block.number);
    g.reason = htole64(g.reason);
    memcpy(to, &g, sizeof g);
}

/* Copies a struct that consists only of 64-bit integers. Returns `bytes`. */
static size_t copy_words(void *to, const void *from, size_t bytes)
{
    for (size_t at = 0; at < bytes; at += sizeof(uint64_t)) {
        uint64_t word;
        memcpy(&word, (const uint8_t *)from + at, sizeof word);
        word = htole64(word);
        memcpy((uint8_t *)to + at, &word, sizeof word);
    }
    return bytes;
}

static size_t copy_quarantines(void *to, const void *from)
{
    struct quarantine all[QUARANTINES_MAX];
    memcpy(all, from, sizeof all);
    for (struct quarantine *q = all; q < all + QUARANTINES_MAX; q++) {
        q->blocks = (struct block_range){.first = htole64(q->blocks.first), .last = htole64(q->blocks.last)};
        q->index = htole64(q->index);
    }
    memcpy(to, all, sizeof all);
    return sizeof all;
}

static uint16_t version_of(unsigned level)
{
    return level >= LEVEL_SAFE_MARKS ? PART_VERSION : PART_VERSION_PLAIN;
}

/* Returns the size of the fields that version 2 appends, or 0 for version 1. */
static size_t tail_bytes(const struct block_index *r)
{
    _Static_assert(sizeof r->marks + sizeof r->quarantines == 912, "layout of the part");
    if (version_of(r->level) == PART_VERSION_PLAIN)
        return 0;
    return sizeof r->marks + sizeof r->quarantines + r->adopted_ranges.count * sizeof(struct block_range);
}

static size_t part_bytes(size_t hashes, size_t epochs, size_t given_up)
{
    return sizeof(struct header) + hashes * HASH_SIZE + epochs * sizeof(struct epoch) +
           given_up * sizeof(struct discarded);
}

struct entry *block_index_save(const struct block_index *r)
{
    struct header h = {.magic = htole32(PART_MAGIC),
                       .version = htole16(version_of(r->level)),
                       .level = htole16((uint16_t)r->level),
                       .id = {.l1_id = htole64(r->id.l1_id), .l2_id = htole64(r->id.l2_id)},
                       .head_number = htole64(r->head.number),
                       .counts = {htole64(r->hashes.count), htole64(r->epochs.count), htole64(r->discarded.count)}};
    struct entry *part =
        entry_new(ENTRY_COMMAND, 0, part_bytes(r->hashes.count, r->epochs.count, r->discarded.count) + tail_bytes(r));
    if (part == NULL)
        return NULL;
    uint8_t *at = entry_payload(part);
    memcpy(h.id.genesis, r->id.genesis, HASH_SIZE);
    at = mempcpy(at, &h, sizeof h);
    at = mempcpy(at, r->hashes.items, r->hashes.count * HASH_SIZE);
    for (size_t i = 0; i < r->epochs.count; i++, at += sizeof(struct epoch))
        copy_epoch(at, series_at(&r->epochs, i));
    for (size_t i = 0; i < r->discarded.count; i++, at += sizeof(struct discarded))
        copy_given_up(at, series_at(&r->discarded, i));
    if (tail_bytes(r) > 0) {
        at += copy_words(at, &r->marks, sizeof r->marks);
        at += copy_quarantines(at, r->quarantines);
        (void)copy_words(at, r->adopted_ranges.items, r->adopted_ranges.count * sizeof(struct block_range));
    }
    return part;
}

static bool is_consistent(const struct block_index *r)
{
    for (size_t i = 0; i < r->epochs.count; i++) {
        const struct epoch *e = series_at(&r->epochs, i);
        if (e->is_start_known > 1 || e->first > r->head.number || (i > 0 && e[-1].first >= e->first))
            return false;
    }
    for (size_t i = 0; i < r->discarded.count; i++)
        if (((const struct discarded *)series_at(&r->discarded, i))->reason > UINT8_MAX)
            return false;
    for (size_t i = 0; i < r->adopted_ranges.count; i++) {
        const struct block_range *a = series_at(&r->adopted_ranges, i);
        if (a->first <= (i > 0 ? a[-1].last : 0) || a->first > a->last || a->last > r->head.number)
            return false;
    }
    for (const struct quarantine *q = r->quarantines; q < r->quarantines + QUARANTINES_MAX; q++)
        if (q->index != 0 && (q->blocks.first == 0 || q->blocks.first > q->blocks.last))
            return false;
    if (r->marks.finalized > r->marks.safe || r->marks.safe > r->head.number)
        return false;
    return r->hashes.count > 0 ? r->hashes.count - 1 <= r->head.number : r->epochs.count + r->adopted_ranges.count == 0;
}

static int read_tail(struct block_index *r, const uint8_t *at, size_t len)
{
    r->adopted_ranges.count = (len - min_u64(tail_bytes(r), len)) / sizeof(struct block_range);
    if (len != tail_bytes(r) || r->adopted_ranges.count > r->adopted_ranges.max)
        return OC_ECORRUPT;
    if (series_reserve(&r->adopted_ranges, r->adopted_ranges.count) != 0)
        return -ENOMEM;
    if (len > 0) {
        at += copy_words(&r->marks, at, sizeof r->marks);
        at += copy_quarantines(r->quarantines, at);
        (void)copy_words(r->adopted_ranges.items, at, r->adopted_ranges.count * sizeof(struct block_range));
    }
    return 0;
}

static int read_part(struct block_index *r, const struct header *h, const uint8_t *at, size_t len)
{
    struct series *const all[] = {&r->hashes, &r->epochs, &r->discarded};
    for (size_t i = 0; i < 3; i++)
        if (le64toh(h->counts[i]) > all[i]->max)
            return OC_ECORRUPT;
    const size_t bytes = part_bytes(le64toh(h->counts[0]), le64toh(h->counts[1]), le64toh(h->counts[2]));
    if (len < bytes || le16toh(h->version) != version_of(le16toh(h->level)))
        return OC_ECORRUPT;
    for (size_t i = 0; i < 3; i++) {
        if (series_reserve(all[i], le64toh(h->counts[i])) != 0)
            return -ENOMEM;
        all[i]->count = le64toh(h->counts[i]);
    }
    memcpy(r->hashes.items, at, r->hashes.count * HASH_SIZE);
    at += r->hashes.count * HASH_SIZE;
    for (size_t i = 0; i < r->epochs.count; i++, at += sizeof(struct epoch))
        copy_epoch(series_at(&r->epochs, i), at);
    for (size_t i = 0; i < r->discarded.count; i++, at += sizeof(struct discarded))
        copy_given_up(series_at(&r->discarded, i), at);
    r->level = le16toh(h->level);
    r->id = (struct chain_id){.l1_id = le64toh(h->id.l1_id), .l2_id = le64toh(h->id.l2_id)};
    memcpy(r->id.genesis, h->id.genesis, HASH_SIZE);
    r->head.number = le64toh(h->head_number);
    if (r->hashes.count > 0)
        memcpy(r->head.hash, series_at(&r->hashes, r->hashes.count - 1), HASH_SIZE);
    int rc = read_tail(r, at, len - bytes);
    return rc != 0 || is_consistent(r) ? rc : OC_ECORRUPT;
}

int block_index_load(struct entry *part, struct block_index **ret)
{
    struct header h;
    if (entry_len(part) < sizeof h)
        return OC_ECORRUPT;
    memcpy(&h, entry_payload(part), sizeof h);
    if (le32toh(h.magic) != PART_MAGIC || h.version == 0)
        return OC_ECORRUPT;
    if (le16toh(h.version) > PART_VERSION || le16toh(h.level) > LEVEL_HIGHEST)
        return OC_EVERSION;
    struct block_index *r = block_index_new();
    int rc = r != NULL ? read_part(r, &h, entry_payload(part) + sizeof h, entry_len(part)) : -ENOMEM;
    if (rc == 0)
        *ret = r;
    else
        block_index_free(r);
    return rc;
}
