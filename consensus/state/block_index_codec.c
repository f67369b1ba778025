/* Encodes and decodes the block index as one part of a snapshot. The part holds a header, the hashes, the epochs and
 * the discarded blocks, each oldest first. Version 2 appends the safe and finalized marks, the quarantines and the
 * adopted ranges. All integers are little-endian. The part has no checksum of its own, because the snapshot has one. */
#include "consensus/state/block_index_internal.h"

#include "consensus/entries/feature_level.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <endian.h>
#include <errno.h>

#define PART_MAGIC 0x31524843u /* The bytes "CHR1". */
#define PART_VERSION 2
#define PART_VERSION_WITHOUT_MARKS 1 /* The version that is written below feature level 5. */

struct header {
    uint32_t magic;
    uint16_t version, level;
    struct chain_id id;
    uint64_t head_number;
    uint64_t counts[3]; /* The numbers of hashes, epochs and discarded blocks. */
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

static void copy_discarded(void *to, const void *from)
{
    struct discarded_block item;
    memcpy(&item, from, sizeof item);
    item.block.number = htole64(item.block.number);
    item.reason = htole64(item.reason);
    memcpy(to, &item, sizeof item);
}

/* Copies a struct that consists only of 64-bit integers, and converts their byte order. Returns `bytes`. */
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
    return level >= LEVEL_SAFE_MARKS ? PART_VERSION : PART_VERSION_WITHOUT_MARKS;
}

/* Returns the size of the marks, quarantines and adopted ranges, which version 2 of the encoding appends. Returns 0 if
 * the index is encoded in version 1. */
static size_t tail_bytes(const struct block_index *index)
{
    _Static_assert(sizeof index->marks + sizeof index->quarantines == 912, "layout of the part");
    if (version_of(index->level) == PART_VERSION_WITHOUT_MARKS)
        return 0;
    return sizeof index->marks + sizeof index->quarantines + index->adopted_ranges.count * sizeof(struct block_range);
}

static size_t part_bytes(size_t hashes, size_t epochs, size_t discarded)
{
    return sizeof(struct header) + hashes * HASH_SIZE + epochs * sizeof(struct epoch) +
           discarded * sizeof(struct discarded_block);
}

struct entry *block_index_save(const struct block_index *index)
{
    struct header h = {
        .magic = htole32(PART_MAGIC),
        .version = htole16(version_of(index->level)),
        .level = htole16((uint16_t)index->level),
        .id = {.l1_id = htole64(index->id.l1_id), .l2_id = htole64(index->id.l2_id)},
        .head_number = htole64(index->head.number),
        .counts = {htole64(index->hashes.count), htole64(index->epochs.count), htole64(index->discarded.count)}};
    struct entry *part =
        entry_new(ENTRY_COMMAND, 0,
                  part_bytes(index->hashes.count, index->epochs.count, index->discarded.count) + tail_bytes(index));
    if (part == NULL)
        return NULL;
    uint8_t *at = entry_payload(part);
    memcpy(h.id.genesis, index->id.genesis, HASH_SIZE);
    at = mempcpy(at, &h, sizeof h);
    at = mempcpy(at, index->hashes.items, index->hashes.count * HASH_SIZE);
    for (size_t i = 0; i < index->epochs.count; i++, at += sizeof(struct epoch))
        copy_epoch(at, series_at(&index->epochs, i));
    for (size_t i = 0; i < index->discarded.count; i++, at += sizeof(struct discarded_block))
        copy_discarded(at, series_at(&index->discarded, i));
    if (tail_bytes(index) > 0) {
        at += copy_words(at, &index->marks, sizeof index->marks);
        at += copy_quarantines(at, index->quarantines);
        (void)copy_words(at, index->adopted_ranges.items, index->adopted_ranges.count * sizeof(struct block_range));
    }
    return part;
}

static bool is_consistent(const struct block_index *index)
{
    for (size_t i = 0; i < index->epochs.count; i++) {
        const struct epoch *e = series_at(&index->epochs, i);
        const bool is_ascending = i == 0 || e[-1].first < e->first;
        if (e->is_start_known > 1 || e->first > index->head.number || !is_ascending)
            return false;
    }
    for (size_t i = 0; i < index->discarded.count; i++)
        if (((const struct discarded_block *)series_at(&index->discarded, i))->reason > UINT8_MAX)
            return false;
    for (size_t i = 0; i < index->adopted_ranges.count; i++) {
        const struct block_range *a = series_at(&index->adopted_ranges, i);
        const uint64_t previous_last = i > 0 ? a[-1].last : 0;
        if (a->first <= previous_last || a->first > a->last || a->last > index->head.number)
            return false;
    }
    for (const struct quarantine *q = index->quarantines; q < index->quarantines + QUARANTINES_MAX; q++)
        if (q->index != 0 && (q->blocks.first == 0 || q->blocks.first > q->blocks.last))
            return false;
    if (index->marks.finalized > index->marks.safe || index->marks.safe > index->head.number)
        return false;
    if (index->hashes.count == 0)
        return index->epochs.count == 0 && index->adopted_ranges.count == 0;
    return index->hashes.count - 1 <= index->head.number;
}

static int read_tail(struct block_index *index, const uint8_t *at, size_t len)
{
    /* The number of adopted ranges is not stored. It follows from the bytes that remain after the marks and the
     * quarantines. */
    index->adopted_ranges.count = saturating_sub(len, tail_bytes(index)) / sizeof(struct block_range);
    if (len != tail_bytes(index) || index->adopted_ranges.count > index->adopted_ranges.max)
        return OC_ECORRUPT;
    if (series_reserve(&index->adopted_ranges, index->adopted_ranges.count) != 0)
        return -ENOMEM;
    if (len > 0) {
        at += copy_words(&index->marks, at, sizeof index->marks);
        at += copy_quarantines(index->quarantines, at);
        (void)copy_words(index->adopted_ranges.items, at, index->adopted_ranges.count * sizeof(struct block_range));
    }
    return 0;
}

static int read_part(struct block_index *index, const struct header *h, const uint8_t *at, size_t len)
{
    struct series *const all[] = {&index->hashes, &index->epochs, &index->discarded};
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
    memcpy(index->hashes.items, at, index->hashes.count * HASH_SIZE);
    at += index->hashes.count * HASH_SIZE;
    for (size_t i = 0; i < index->epochs.count; i++, at += sizeof(struct epoch))
        copy_epoch(series_at(&index->epochs, i), at);
    for (size_t i = 0; i < index->discarded.count; i++, at += sizeof(struct discarded_block))
        copy_discarded(series_at(&index->discarded, i), at);
    index->level = le16toh(h->level);
    index->id = (struct chain_id){.l1_id = le64toh(h->id.l1_id), .l2_id = le64toh(h->id.l2_id)};
    memcpy(index->id.genesis, h->id.genesis, HASH_SIZE);
    index->head.number = le64toh(h->head_number);
    if (index->hashes.count > 0)
        memcpy(index->head.hash, series_at(&index->hashes, index->hashes.count - 1), HASH_SIZE);
    int rc = read_tail(index, at, len - bytes);
    if (rc != 0)
        return rc;
    return is_consistent(index) ? 0 : OC_ECORRUPT;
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
    struct block_index *index = block_index_new();
    int rc = index != NULL ? read_part(index, &h, entry_payload(part) + sizeof h, entry_len(part)) : -ENOMEM;
    if (rc == 0)
        *ret = index;
    else
        block_index_free(index);
    return rc;
}
