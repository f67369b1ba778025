/* A snapshot of the state machine consists of these parts, with little-endian integers:
 *
 * 1. A header, followed by one item for each block of the window, oldest first.
 * 2. From version 3 on, the block index.
 * 3. From version 4 on, the newest orders entry.
 * 4. For each window item that still holds its log entry, the content of that entry (proposal header and payload
 *    record). The older items are "released": their payloads are retained on disk instead.
 */
#include "consensus/state/state_snapshot.h"

#include "consensus/entries/feature_level.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define SNAPSHOT_MAGIC 0x31575756u

struct stored_item {
    uint64_t index;
    uint32_t bytes, crc; /* The size and checksum of the log entry. `crc` is 0 if the snapshot omits the entry. */
};

struct header {
    uint32_t magic;
    uint16_t version, zero;
    uint32_t count;
    uint32_t crc; /* The checksum of all items, seeded with `count`. */
};
_Static_assert(sizeof(struct stored_item) == 16 && sizeof(struct header) == 16, "layout of the head");
_Static_assert(WINDOW_PAYLOADS_MAX + 2 < SNAPSHOT_PARTS_MAX && WINDOW_PAYLOADS_MAX <= BLOCK_INDEX_BLOCKS_MIN &&
                   WINDOW_BYTES_MAX + ENTRY_PAYLOAD_MAX_BYTES + sizeof(struct header) +
                           (size_t)WINDOW_PAYLOADS_MAX * (sizeof(struct stored_item) + PROPOSAL_HEADER_BYTES) <=
                       SNAPSHOT_MAX_BYTES,
               "every window fits into a snapshot");

/* Returns the position in the window from which on all blocks are also in the block index. Older blocks are left out of
 * the snapshot. They exist only if a faulty leader committed a replacement block with an unknown parent, which clears
 * the older blocks from the block index but not from the window. */
static unsigned first_indexed(const struct state_machine *sm)
{
    unsigned first = sm->window.count;
    while (first > 0 && block_index_has(sm->block_index, &window_at(&sm->window, first - 1)->block))
        first--;
    return first;
}

static struct entry *make_header(const struct state_machine *sm, unsigned first, uint16_t version)
{
    unsigned count = sm->window.count - first;
    struct entry *e = entry_new(ENTRY_COMMAND, 0, sizeof(struct header) + count * sizeof(struct stored_item));
    if (e == NULL)
        return NULL;
    uint8_t *items = entry_payload(e) + sizeof(struct header);
    for (unsigned i = 0; i < count; i++) {
        const struct window_item *s = window_at(&sm->window, first + i);
        size_t bytes = s->entry != NULL ? entry_len(s->entry) : PROPOSAL_HEADER_BYTES + s->record_len;
        struct stored_item item = {.index = htole64(s->index),
                                   .bytes = htole32((uint32_t)bytes),
                                   .crc = htole32(s->entry != NULL ? entry_crc(s->entry) : 0)};
        memcpy(items + i * sizeof item, &item, sizeof item);
    }
    const struct header header = {.magic = htole32(SNAPSHOT_MAGIC),
                                  .version = htole16(version),
                                  .count = htole32(count),
                                  .crc = htole32(crc32c(count, items, count * sizeof(struct stored_item)))};
    memcpy(entry_payload(e), &header, sizeof header);
    return e;
}

/* Adds `part` to the snapshot, and drops the caller's reference. A NULL part yields -ENOMEM. */
static int add_new_part(struct snapshot *s, struct entry *part)
{
    int rc = part != NULL ? snapshot_add_part(s, part) : -ENOMEM;
    entry_unref(part);
    return rc;
}

int state_snapshot_save(const struct state_machine *sm, struct snapshot *s)
{
    bool has_index = block_index_level(sm->block_index) >= LEVEL_RETAINED_PAYLOADS;
    unsigned first = has_index ? first_indexed(sm) : 0;
    uint16_t version = has_index ? (uint16_t)block_index_level(sm->block_index) : STATE_SNAPSHOT_VERSION_WITHOUT_INDEX;
    int rc = add_new_part(s, make_header(sm, first, version));
    if (rc == 0 && has_index)
        rc = add_new_part(s, block_index_save(sm->block_index));
    if (rc == 0 && sm->orders_entry != NULL)
        rc = snapshot_add_part(s, sm->orders_entry);
    const unsigned first_with_entry = (unsigned)max_u64(first, sm->window.released);
    for (unsigned i = first_with_entry; i < sm->window.count && rc == 0; i++)
        rc = snapshot_add_part(s, window_at(&sm->window, i)->entry);
    return rc;
}

/* Returns the snapshot version, or 0 if `part` does not begin with a snapshot header. */
static unsigned version_of(struct entry *part)
{
    struct header header;
    if (entry_len(part) < sizeof header)
        return 0;
    memcpy(&header, entry_payload(part), sizeof header);
    return le32toh(header.magic) == SNAPSHOT_MAGIC ? le16toh(header.version) : 0;
}

unsigned state_snapshot_level(const struct snapshot *s)
{
    unsigned version = s->part_count > 0 ? version_of(s->parts[0]) : 0;
    return version < LEVEL_RETAINED_PAYLOADS ? LEVEL_COMMON : (unsigned)min_u64(version, STATE_SNAPSHOT_VERSION);
}

/* Returns how many parts precede the window's entries: the header and, if the snapshot's feature level includes them,
 * the block index and the orders. */
static unsigned count_leading_parts(const struct snapshot *s)
{
    const unsigned level = state_snapshot_level(s);
    if (level >= LEVEL_ORDERS)
        return 3;
    if (level >= LEVEL_RETAINED_PAYLOADS)
        return 2;
    return 1;
}

/* Validates the snapshot's header against its parts. Returns the number of window items, or a negative error code. */
static int check_header(const struct snapshot *s)
{
    struct header header;
    unsigned version = s->part_count > 0 ? version_of(s->parts[0]) : 0;
    if (version == 0)
        return OC_ECORRUPT;
    memcpy(&header, entry_payload(s->parts[0]), sizeof header);
    if (header.zero != 0)
        return OC_ECORRUPT;
    if (version > STATE_SNAPSHOT_VERSION || version < STATE_SNAPSHOT_VERSION_WITHOUT_INDEX)
        return OC_EVERSION;
    uint32_t count = le32toh(header.count);
    size_t bytes = count * sizeof(struct stored_item);
    const unsigned leading = count_leading_parts(s);
    bool has_all_parts = version == STATE_SNAPSHOT_VERSION_WITHOUT_INDEX
                             ? count == s->part_count - leading
                             : s->part_count >= leading && s->part_count - leading <= count;
    if (count > WINDOW_PAYLOADS_MAX || !has_all_parts || entry_len(s->parts[0]) != sizeof header + bytes ||
        le32toh(header.crc) != crc32c(count, entry_payload(s->parts[0]) + sizeof header, bytes))
        return OC_ECORRUPT;
    return (int)count;
}

static struct stored_item item_of(const struct snapshot *s, unsigned i)
{
    struct stored_item item;
    memcpy(&item, entry_payload(s->parts[0]) + sizeof(struct header) + i * sizeof item, sizeof item);
    return (struct stored_item){.index = le64toh(item.index), .bytes = le32toh(item.bytes), .crc = le32toh(item.crc)};
}

/* Decodes the snapshot part `e` into `p`. Returns OC_ECORRUPT unless the part has the size and checksum in `item`, and
 * its block follows the newest block that has been restored into `sm`. */
static int decode_part(const struct state_machine *sm, const struct stored_item *item, struct entry *e,
                       struct proposal *p)
{
    const struct block_id *before = state_head(sm);
    if (entry_len(e) != item->bytes || entry_crc(e) != item->crc)
        return OC_ECORRUPT;
    int rc = proposal_decode(entry_payload(e), entry_len(e), p);
    if (rc == 0 && proposal_is_orders(p->kind))
        return OC_ECORRUPT;
    if (rc != 0 || before == NULL)
        return rc;
    const bool is_commit = p->kind == PROPOSAL_EXTEND || p->kind == PROPOSAL_REPLACE;
    if (!is_commit || p->block.number != before->number + 1)
        return OC_ECORRUPT;
    if (p->kind == PROPOSAL_EXTEND && memcmp(p->parent_hash, before->hash, HASH_SIZE) != 0)
        return OC_ECORRUPT;
    return 0;
}

/* Restores a snapshot that has no block index. The index is rebuilt from the window's payloads. */
static int restore_without_index(struct state_machine *sm, const struct snapshot *s, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct stored_item item = item_of(s, i);
        struct proposal p;
        int rc = decode_part(sm, &item, s->parts[i + 1], &p);
        if (rc != 0)
            return rc;
        block_index_apply(sm->block_index, item.index, &p);
        window_push(&sm->window, item.index, &p, s->parts[i + 1]);
    }
    return 0;
}

static int restore_with_index(struct state_machine *sm, const struct snapshot *s, unsigned count)
{
    struct block_index *index;
    int rc = block_index_load(s->parts[1], &index);
    if (rc != 0)
        return rc;
    block_index_free(sm->block_index);
    sm->block_index = index;
    const struct block_id *head = block_index_head(index);
    const bool has_orders = state_snapshot_level(s) >= LEVEL_ORDERS;
    if (block_index_level(index) != state_snapshot_level(s) || (has_orders && !state_set_orders(sm, s->parts[2])))
        return OC_ECORRUPT;
    /* A snapshot without blocks is valid only if it holds orders, which may precede the first block. */
    if (head == NULL)
        return has_orders && count == 0 ? 0 : OC_ECORRUPT;
    if (count == 0 || head->number - block_index_first(index) < count - 1)
        return OC_ECORRUPT;
    /* The snapshot has no parts for the oldest window items if their log entries were released from memory.
     * check_header() has ensured that there are no more parts than items, so the subtraction cannot wrap. */
    const unsigned leading = count_leading_parts(s);
    const unsigned released = count - (s->part_count - leading);
    for (unsigned i = 0; i < count; i++) {
        struct stored_item item = item_of(s, i);
        struct entry *e = i >= released ? s->parts[leading + i - released] : NULL;
        struct block_id block = {.number = head->number - (count - 1 - i)};
        memcpy(block.hash, block_index_hash(index, block.number), HASH_SIZE);
        struct proposal p = {.block = block, .record_len = item.bytes - PROPOSAL_HEADER_BYTES};
        if (item.bytes < PROPOSAL_HEADER_BYTES || item.bytes > ENTRY_PAYLOAD_MAX_BYTES)
            return OC_ECORRUPT;
        rc = e != NULL ? decode_part(sm, &item, e, &p) : 0;
        if (rc != 0)
            return rc;
        if (!block_id_equal(&p.block, &block))
            return OC_ECORRUPT;
        window_push(&sm->window, item.index, &p, e);
    }
    return 0;
}

int state_snapshot_restore(struct state_machine *sm, const struct snapshot *s)
{
    int count = check_header(s);
    if (count < 0)
        return count;
    struct state_machine *fresh = state_new(sm->window.limit, sm->window.limit_bytes);
    if (fresh == NULL)
        return -ENOMEM;
    int rc = state_snapshot_level(s) >= LEVEL_RETAINED_PAYLOADS ? restore_with_index(fresh, s, (unsigned)count)
                                                                : restore_without_index(fresh, s, (unsigned)count);
    if (rc == 0) {
        struct state_machine old = *sm;
        *sm = *fresh;
        *fresh = old;
    }
    state_free(fresh);
    return rc;
}

int state_snapshot_check(const struct state_machine *sm, const struct snapshot *s)
{
    struct state_machine *scratch = state_new(WINDOW_PAYLOADS_MAX, SIZE_MAX);
    if (scratch == NULL)
        return -ENOMEM;
    int rc = state_snapshot_restore(scratch, s);
    /* A received snapshot is newer than this node's state. Its orders can therefore not be older, and it must have a
     * head if this node has one, unless a hand-back may have discarded the blocks since. */
    const bool loses_head = sm->window.count > 0 && scratch->window.count == 0 &&
                            scratch->orders.control.serial == sm->orders.control.serial;
    if (rc == 0 && (loses_head || scratch->orders.serial < sm->orders.serial))
        rc = OC_ECORRUPT;
    uint64_t before = 0;
    for (unsigned i = 0; i < scratch->window.count && rc == 0; i++) {
        const struct window_item *item = window_at(&scratch->window, i);
        if (item->index <= before || item->index > s->index)
            rc = OC_ECORRUPT;
        else if (item->entry != NULL)
            rc = proposal_check(entry_payload(item->entry), entry_len(item->entry));
        before = item->index;
    }
    state_free(scratch);
    return rc;
}

bool state_is_too_new(struct entry *e, char ret_text[TEXT_SIZE])
{
    if (entry_type(e) != ENTRY_COMMAND)
        return false;
    unsigned version = version_of(e);
    if (version == 0)
        return proposal_is_too_new(entry_payload(e), entry_len(e), ret_text);
    snprintf(ret_text, TEXT_SIZE, "has version %u, and this release reads up to %d", version, STATE_SNAPSHOT_VERSION);
    return version > STATE_SNAPSHOT_VERSION;
}
