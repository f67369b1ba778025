/* The record of the chain as a part of a snapshot: a header, the hashes, the epochs, and the blocks that were given up,
 * each oldest first. All integers are little-endian. The snapshot has the checksum. */
#include "consensus/head/chain_record_internal.h"

#include "consensus/entries/level.h"
#include "shared/base/err.h"

#include <endian.h>
#include <errno.h>

#define PART_MAGIC 0x31524843u /* "CHR1" */
#define PART_VERSION 1

struct header {
    uint32_t magic;
    uint16_t version, level;
    struct chain_id id;
    uint64_t head_number;
    uint64_t counts[3];
};
_Static_assert(sizeof(struct header) == 88 && sizeof(struct epoch) == 56, "layout of the part");

/* Also converts back. */
static void copy_epoch(void *to, const void *from)
{
    struct epoch e;
    memcpy(&e, from, sizeof e);
    e.first = htole64(e.first);
    e.is_whole = htole64(e.is_whole);
    e.origin.number = htole64(e.origin.number);
    memcpy(to, &e, sizeof e);
}

static void copy_given_up(void *to, const void *from)
{
    struct given_up g;
    memcpy(&g, from, sizeof g);
    g.block.number = htole64(g.block.number);
    g.reason = htole64(g.reason);
    memcpy(to, &g, sizeof g);
}

static size_t part_bytes(size_t hashes, size_t epochs, size_t given_up)
{
    return sizeof(struct header) + hashes * HASH_SIZE + epochs * sizeof(struct epoch) +
           given_up * sizeof(struct given_up);
}

struct entry *chain_record_save(const struct chain_record *r)
{
    struct header h = {.magic = htole32(PART_MAGIC),
                       .version = htole16(PART_VERSION),
                       .level = htole16((uint16_t)r->level),
                       .id = {.l1_id = htole64(r->id.l1_id), .l2_id = htole64(r->id.l2_id)},
                       .head_number = htole64(r->head.number),
                       .counts = {htole64(r->hashes.count), htole64(r->epochs.count), htole64(r->given_up.count)}};
    struct entry *part = entry_new(ENTRY_COMMAND, 0, part_bytes(r->hashes.count, r->epochs.count, r->given_up.count));
    if (part == NULL)
        return NULL;
    uint8_t *at = entry_payload(part);
    memcpy(h.id.genesis, r->id.genesis, HASH_SIZE);
    at = mempcpy(at, &h, sizeof h);
    at = mempcpy(at, r->hashes.items, r->hashes.count * HASH_SIZE);
    for (size_t i = 0; i < r->epochs.count; i++, at += sizeof(struct epoch))
        copy_epoch(at, series_at(&r->epochs, i));
    for (size_t i = 0; i < r->given_up.count; i++, at += sizeof(struct given_up))
        copy_given_up(at, series_at(&r->given_up, i));
    return part;
}

static bool is_consistent(const struct chain_record *r)
{
    for (size_t i = 0; i < r->epochs.count; i++) {
        const struct epoch *e = series_at(&r->epochs, i);
        if (e->is_whole > 1 || e->first > r->head.number || (i > 0 && e[-1].first >= e->first))
            return false;
    }
    for (size_t i = 0; i < r->given_up.count; i++)
        if (((const struct given_up *)series_at(&r->given_up, i))->reason > UINT8_MAX)
            return false;
    return r->hashes.count > 0 ? r->hashes.count - 1 <= r->head.number : r->epochs.count == 0;
}

static int read_part(struct chain_record *r, const struct header *h, const uint8_t *at, size_t len)
{
    struct series *const all[] = {&r->hashes, &r->epochs, &r->given_up};
    for (size_t i = 0; i < 3; i++)
        if (le64toh(h->counts[i]) > all[i]->max)
            return OC_ECORRUPT;
    if (len != part_bytes(le64toh(h->counts[0]), le64toh(h->counts[1]), le64toh(h->counts[2])))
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
    for (size_t i = 0; i < r->given_up.count; i++, at += sizeof(struct given_up))
        copy_given_up(series_at(&r->given_up, i), at);
    r->level = le16toh(h->level);
    r->id = (struct chain_id){.l1_id = le64toh(h->id.l1_id), .l2_id = le64toh(h->id.l2_id)};
    memcpy(r->id.genesis, h->id.genesis, HASH_SIZE);
    r->head.number = le64toh(h->head_number);
    if (r->hashes.count > 0)
        memcpy(r->head.hash, series_at(&r->hashes, r->hashes.count - 1), HASH_SIZE);
    return is_consistent(r) ? 0 : OC_ECORRUPT;
}

int chain_record_load(struct entry *part, struct chain_record **ret)
{
    struct header h;
    if (entry_len(part) < sizeof h)
        return OC_ECORRUPT;
    memcpy(&h, entry_payload(part), sizeof h);
    if (le32toh(h.magic) != PART_MAGIC || h.version == 0)
        return OC_ECORRUPT;
    if (le16toh(h.version) > PART_VERSION || le16toh(h.level) > LEVEL_HIGHEST)
        return OC_EVERSION;
    struct chain_record *r = chain_record_new();
    int rc = r != NULL ? read_part(r, &h, entry_payload(part) + sizeof h, entry_len(part)) : -ENOMEM;
    if (rc == 0)
        *ret = r;
    else
        chain_record_free(r);
    return rc;
}
