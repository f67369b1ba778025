/* Reads the log's segments at startup, and distinguishes a torn write from damage. segment.h describes the format.
 *
 * A record is good if it has the salt, the expected index, correct checksums, and the checksum of the previous header.
 * Raft needs no entry that the snapshot covers. Bad, unreadable or missing records are therefore skipped if a later
 * header, or the name of the next segment, proves that the snapshot covers all of them. Otherwise reading a segment
 * stops at the first record that is not good. The rest of the file then decides what happened:
 *
 *   - Only zeros follow. This is the normal end of the records.
 *   - A header from a later batch follows, or a segment other than the last has nonzero data there. A write starts
 *     only after the previous one is durable, so the bad record was once complete and may have been acknowledged.
 *     This is damage, and the server refuses to start: dropping the record would also drop the later entries, which
 *     a quorum may count on.
 *   - Anything else follows in the last segment. The machine may have stopped during the last write, of which any part
 *     can be missing, even one before intact records. The batch is dropped from its first bad record on.
 *   - The last segment ends right after a good record, or within the bad ones. Writes always leave room for an end
 *     mark, so the file was cut short.
 *
 * Any other gap between two segments, and an end mark in the last segment, are damage too: a file is missing.
 *
 * The segments alone cannot distinguish a torn write from later damage to the last batch, or the normal end from
 * entries that were overwritten with zeros. This file erases the torn remains and reports what it dropped (struct
 * segments_loaded). storage_recover.c compares that with the `end` file, which records a recent durable index, and
 * decides whether the log has lost its tail. A real torn write loses nothing that counts, because this server
 * acknowledges an entry only after its write is durable. */
#include "consensus/disk/segment.h"
#include "consensus/disk/segment_reader.h"
#include "consensus/disk/segment_scan.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct loader {
    struct segments *s;
    int (*on_entry)(void *ctx, uint64_t index, struct entry *e);
    void *ctx;
    /* If the previous run ended in the middle of a truncation of the log, the first index that was to be removed.
     * Otherwise 0. */
    uint64_t truncate_from;
    struct segments_loaded *loaded;
    char *text;
    size_t text_size;
    bool has_chain; /* The previous record was read, so its checksum, which the next header repeats, can be verified. */
    bool is_end_clear; /* The last segment read is fully allocated, with only zeros after its records. */
};

__attribute__((format(printf, 3, 4))) static int fail(struct loader *l, int rc, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(l->text, l->text_size, format, args);
    va_end(args);
    return rc;
}

/* Passes an entry to the on_entry callback, unless it is one that an interrupted truncation was to remove. */
static int deliver(struct loader *l, uint64_t index, struct entry *e)
{
    if (l->truncate_from != 0 && index >= l->truncate_from) {
        entry_unref(e);
        return 0;
    }
    if (l->loaded->first > l->loaded->last)
        l->loaded->first = index;
    l->loaded->last = index;
    return l->on_entry(l->ctx, index, e);
}

static int load_record(struct loader *l, struct segment *g, const struct segment_header *h, const uint8_t *record)
{
    uint32_t len = le32toh(h->len);
    struct entry *e = entry_new((enum entry_type)h->type, le64toh(h->term), len);
    if (e == NULL)
        return -ENOMEM;
    memcpy(entry_payload(e), record + ENTRY_HEADER_BYTES, len);
    entry_set_crc(e, le32toh(h->data_crc));
    int rc = segment_add_record(g, le64toh(h->term), le32toh(h->header_crc), segment_record_bytes(len));
    if (rc != 0) {
        entry_unref(e);
        return rc;
    }
    l->s->chain = le32toh(h->header_crc);
    l->has_chain = true;
    return deliver(l, le64toh(h->index), e);
}

enum record_state { RECORD_GOOD, RECORD_END_MARK, RECORD_BAD, RECORD_TOO_NEW };

/* Checks the record at offset g->end. *ret_header is all zero if no intact header is there. *ret_record is valid until
 * the reader's next call. Returns 0, or a negative code if the file cannot be read. */
static int check_record(const struct loader *l, const struct segment *g, struct segment_reader *r,
                        enum record_state *ret_state, struct segment_header *ret_header, const uint8_t **ret_record)
{
    const struct segments *s = l->s;
    uint64_t index = g->first + g->count;
    *ret_state = RECORD_BAD;
    memset(ret_header, 0, sizeof *ret_header);
    int rc = segment_reader_view(r, g->end, DISK_BLOCK, ret_record);
    if (rc != 0)
        return rc;
    if (!segment_read_header(s->salt, *ret_record, ret_header) || le64toh(ret_header->index) != index ||
        (l->has_chain && le32toh(ret_header->chain) != s->chain))
        return 0;
    if (ret_header->type == SEGMENT_RECORD_END) {
        *ret_state = RECORD_END_MARK;
        return 0;
    }
    /* An intact header with an unknown type comes from a later release, and must not be dropped as torn. */
    if (ret_header->type > ENTRY_CHANGE) {
        *ret_state = RECORD_TOO_NEW;
        return 0;
    }
    uint32_t len = le32toh(ret_header->len);
    if (ret_header->type < ENTRY_COMMAND || len > ENTRY_PAYLOAD_MAX_BYTES ||
        segment_record_bytes(len) > g->size - g->end || le64toh(ret_header->term) == 0)
        return 0;
    rc = segment_reader_view(r, g->end, (size_t)segment_record_bytes(len), ret_record);
    if (rc == 0 && le32toh(ret_header->data_crc) == crc32c(0, *ret_record + ENTRY_HEADER_BYTES, len))
        *ret_state = RECORD_GOOD;
    return rc;
}

/* Describes the data after the last valid record of a segment. */
struct tail {
    bool is_blank; /* The rest of the file is all zeros. */
    /* A record from a later write exists, which proves that the first invalid record was once complete. */
    bool has_later_batch;
    /* The index and term (0 if unknown) of the last record known to share a write with the first invalid record. */
    uint64_t index, term;
    uint64_t end; /* The offset that the data reaches, or that an intact header says its record reached. */
};

static int check_tail(const struct loader *l, const struct segment *g, struct segment_reader *r, struct tail *tail)
{
    struct segment_header h;
    const uint8_t *block;
    const uint64_t bad_index = g->first + g->count;
    *tail = (struct tail){.is_blank = true, .index = bad_index};
    for (uint64_t at = segment_reader_next_data(r, g->end); at < g->size;
         at = segment_reader_next_data(r, at + DISK_BLOCK)) {
        int rc = segment_reader_view(r, at, DISK_BLOCK, &block);
        if (rc != 0)
            return rc;
        if (disk_file_is_zero(block, DISK_BLOCK))
            continue;
        tail->is_blank = false;
        tail->end = max_u64(tail->end, at + DISK_BLOCK);
        if (!segment_read_header(l->s->salt, block, &h))
            continue;
        const uint64_t index = le64toh(h.index);
        /* bad_index is the index of the first entry whose record failed its checks. Only that record's own header and
         * the headers of later entries show which write the record belonged to, so any other header is skipped. */
        const bool is_relevant = at == g->end ? index == bad_index : index > bad_index;
        if (!is_relevant)
            continue;
        /* The write that this header belongs to began at entry index - batch_position. If that is after bad_index, the
         * record of bad_index was written by an earlier write. */
        tail->has_later_batch = index - bad_index > h.batch_position;
        if (tail->has_later_batch)
            return 0;
        tail->end = max_u64(tail->end, at + segment_record_bytes(le32toh(h.len)));
        tail->index = index;
        tail->term = le64toh(h.term);
    }
    return 0;
}

static void set_lost_tail(struct loader *l, uint64_t index, uint64_t term, const char *name)
{
    l->loaded->lost_tail_index = index;
    l->loaded->lost_tail_term = term;
    snprintf(l->loaded->torn_file, sizeof l->loaded->torn_file, "%s", name);
}

/* Classifies the data after a segment's valid records as unused space, a torn write or damage. Returns OC_ECORRUPT for
 * damage. */
static int handle_tail(struct loader *l, struct segment *g, struct segment_reader *r, bool is_last, const char *name)
{
    uint64_t index = g->first + g->count;
    /* Find out how far the space after the records was overwritten with zeros before the restart, so that
     * segments_prepare does not repeat that work. */
    uint64_t written = segment_reader_next_data(r, g->end) == g->end ? r->data_to : g->end;
    struct tail tail;
    int rc = check_tail(l, g, r, &tail);
    if (rc != 0)
        return rc;
    if (tail.has_later_batch || (!is_last && !tail.is_blank))
        return fail(l, OC_ECORRUPT, "%s: entry %" PRIu64 " is damaged, but there are later ones", name, index);
    if (tail.is_blank) {
        g->zeroed_end = written;
        l->is_end_clear = r->allocated >= r->size;
        return 0;
    }
    /* A small file alone proves nothing, because segments are created small when the disk is nearly full. But every
     * write leaves room for an end mark, and a torn write never shortens a file. */
    l->loaded->is_cut_short = g->size < l->s->segment_bytes && tail.end + DISK_BLOCK > g->size;
    set_lost_tail(l, tail.index, tail.term, name);
    return 0;
}

/* Returns true if the snapshot covers the entries from the segment's next one to the one before `index`. The size limit
 * bounds the memory that skip_to needs for them. */
static bool can_skip_to(const struct loader *l, const struct segment *g, uint64_t index)
{
    return index >= g->first + g->count && index - 1 <= l->s->covered &&
           index - g->first <= SEGMENT_FILE_MAX_BYTES / DISK_BLOCK;
}

/* Continues with entry `index` at `offset`. The records before it are listed without a term. `chain` is the checksum of
 * the header before that entry, or 0 if it is unknown. It is needed if the log is later truncated at `index`. */
static int skip_to(struct loader *l, struct segment *g, uint64_t index, uint64_t offset, uint32_t chain)
{
    while (g->first + g->count < index) {
        if (segment_add_record(g, 0, chain, 0) != 0)
            return -ENOMEM;
        l->s->chain = chain;
        l->has_chain = false;
    }
    g->end = g->zeroed_end = offset;
    return 0;
}

/* Skips from the bad record at g->end to the next intact header, if the snapshot covers all entries before that header.
 * Returns 1 if it has skipped, 0 if not, or a negative code. */
static int skip_damage(struct loader *l, struct segment *g, struct segment_reader *r)
{
    struct segment_header h;
    const uint8_t *block;
    const uint64_t bad_index = g->first + g->count;
    if (bad_index > l->s->covered)
        return 0;
    for (uint64_t at = g->end; at < g->size; at = segment_reader_next_data(r, at + DISK_BLOCK)) {
        int rc = segment_reader_view(r, at, DISK_BLOCK, &block);
        if (rc != 0 && rc != -EIO)
            return rc;
        if (rc != 0 || !segment_read_header(l->s->salt, block, &h) || le64toh(h.index) <= bad_index)
            continue;
        if (!can_skip_to(l, g, le64toh(h.index)))
            return 0;
        rc = skip_to(l, g, le64toh(h.index), at, le32toh(h.chain));
        return rc != 0 ? rc : 1;
    }
    return 0;
}

/* Skips to the first record that Raft needs, so that the startup time does not grow with the number of records in the
 * segment. A snapshot covers the skipped records, which matter only as retained payloads. */
static int skip_records(struct loader *l, struct segment *g, const struct segment_reader *r)
{
    uint64_t index = 0;
    if (l->s->skip_below <= g->first || l->truncate_from != 0)
        return 0;
    uint64_t offset = segment_seek(r->fd, l->s->salt, r->size, l->s->skip_below, &index);
    if (index <= g->first || index - g->first > offset / DISK_BLOCK)
        return 0;
    return skip_to(l, g, index, offset, 0);
}

/* Loads records until the file ends, or until a record is neither good nor can be skipped. Gets the state and the
 * header of the last record checked. */
static int load_records(struct loader *l, struct segment *g, struct segment_reader *r, enum record_state *ret_state,
                        struct segment_header *ret_header)
{
    const uint8_t *record;
    while (g->end < g->size) {
        int rc = check_record(l, g, r, ret_state, ret_header, &record);
        if (*ret_state == RECORD_GOOD) {
            rc = load_record(l, g, ret_header, record);
            if (rc != 0)
                return rc;
            continue;
        }
        const bool is_damaged = *ret_state == RECORD_BAD && (rc == 0 || rc == -EIO);
        const int skipped = is_damaged ? skip_damage(l, g, r) : 0;
        if (skipped <= 0)
            return skipped < 0 ? skipped : rc;
    }
    return 0;
}

/* Reads one segment. next_first is the first index of the following segment, or 0 if there is none. Sets *ret_next if
 * the segment has an end mark, which means that another segment must follow. */
static int load_segment(struct loader *l, uint64_t first, uint64_t next_first, bool *ret_next)
{
    const bool is_last = next_first == 0;
    char name[NUMBERED_NAME_SIZE];
    struct segment_reader r;
    struct segment_header h;
    struct segment *g = NULL;
    enum record_state state = RECORD_GOOD;
    *ret_next = false;
    disk_file_name(first, SEGMENT_SUFFIX, name);
    int rc = segment_reader_open(&r, l->s->dir_fd, name, SEGMENT_FILE_MAX_BYTES);
    if (rc == 0) {
        g = segments_add(l->s, first, r.size);
        rc = g == NULL ? -ENOMEM : skip_records(l, g, &r);
    }
    if (rc != 0) {
        fail(l, rc, "%s: %s", name, err_text(rc));
        goto out;
    }
    rc = load_records(l, g, &r, &state, &h);
    if ((rc == 0 || rc == -EIO) && state != RECORD_TOO_NEW && !is_last && can_skip_to(l, g, next_first)) {
        /* The snapshot covers everything before the next segment, so it does not matter how this one ends. */
        rc = skip_to(l, g, next_first, g->end, 0);
        state = RECORD_END_MARK;
    }
    if (rc != 0) {
        fail(l, rc, "%s, entry %" PRIu64 ": %s", name, first + g->count, err_text(rc));
        goto out;
    }
    *ret_next = state == RECORD_END_MARK;
    l->is_end_clear = false;
    if (state == RECORD_TOO_NEW) {
        rc = fail(l, OC_EVERSION, "entry %" PRIu64 " has type %u, and this release knows up to %d", first + g->count,
                  h.type, ENTRY_CHANGE);
    } else if (state == RECORD_BAD) {
        rc = handle_tail(l, g, &r, is_last, name);
        if (rc != 0 && rc != OC_ECORRUPT)
            fail(l, rc, "%s: %s", name, err_text(rc));
    } else if (is_last && state == RECORD_GOOD) {
        /* The file ends right after a valid record. Writes always leave room for one more block (the end mark), so the
         * file was cut short. A power failure during segments_clear_end looks the same, but treating that case as a
         * lost log tail costs little. */
        l->loaded->is_cut_short = true;
        if (g->size < l->s->segment_bytes)
            g->size = l->s->segment_bytes;
        set_lost_tail(l, first + g->count, 0, name);
    }
out:
    segment_reader_close(&r);
    return rc;
}

/* Removes the files that an interrupted truncation should have removed. */
static int finish_truncation(struct loader *l, const uint64_t *firsts, size_t *count)
{
    uint64_t words[2];
    char name[NUMBERED_NAME_SIZE];
    int rc = disk_file_read(l->s->dir_fd, SEGMENT_TRUNCATE_FILE, words, sizeof words);
    if (rc == -ENOENT)
        return 0;
    if (rc == 0 && words[0] != ~words[1])
        rc = OC_ECORRUPT;
    if (rc != 0)
        return fail(l, rc, "%s: %s", SEGMENT_TRUNCATE_FILE, err_text(rc));
    l->truncate_from = le64toh(words[0]);
    while (rc == 0 && *count > 0 && firsts[*count - 1] >= l->truncate_from) {
        disk_file_name(firsts[--*count], SEGMENT_SUFFIX, name);
        rc = disk_file_remove(l->s->dir_fd, name);
    }
    return rc != 0 ? fail(l, rc, "%s: %s", name, err_text(rc)) : 0;
}

int segments_load(struct segments *s, int (*on_entry)(void *ctx, uint64_t index, struct entry *e), void *ctx,
                  struct segments_loaded *ret_loaded, char *ret_text, size_t text_size)
{
    struct loader l = {
        .s = s, .on_entry = on_entry, .ctx = ctx, .loaded = ret_loaded, .text = ret_text, .text_size = text_size};
    uint64_t *firsts = NULL;
    size_t count = 0;
    bool has_next = false;
    *ret_loaded = (struct segments_loaded){.first = 1, .last = 0};
    int rc = disk_file_list(s->dir_fd, SEGMENT_SUFFIX, &firsts, &count);
    if (rc != 0)
        return fail(&l, rc, "cannot list the log files: %s", err_text(rc));
    rc = finish_truncation(&l, firsts, &count);
    uint64_t from = l.truncate_from;
    for (size_t i = 0; i < count && rc == 0; i++) {
        if (i > 0 && firsts[i] != s->list[s->count - 1].first + s->list[s->count - 1].count) {
            rc = fail(&l, OC_ECORRUPT,
                      "entries %" PRIu64 " to %" PRIu64 " are missing: a log file was deleted or truncated",
                      s->list[s->count - 1].first + s->list[s->count - 1].count, firsts[i] - 1);
            break;
        }
        rc = load_segment(&l, firsts[i], i + 1 < count ? firsts[i + 1] : 0, &has_next);
    }
    if (rc == 0 && s->count > 0) {
        struct segment *last = &s->list[s->count - 1];
        s->next = last->first + last->count;
        if (from != 0 && from < s->next) {
            rc = segments_truncate_now(s, from);
        } else if (has_next && from == 0) {
            rc = fail(&l, OC_ECORRUPT, "entries from %" PRIu64 " on are missing: a log file is gone", s->next);
        } else {
            /* The last segment may be shorter than it should be, or end in a torn record. Restore its full size, and
             * erase such remains. */
            rc = l.is_end_clear ? 0 : segments_clear_end(s);
        }
        if (rc != 0 && rc != OC_ECORRUPT)
            fail(&l, rc, "cannot prepare the end of the log: %s", err_text(rc));
    }
    if (from != 0 && ret_loaded->lost_tail_index >= from)
        /* Nothing is lost, because the interrupted truncation would have removed the dropped records anyway. */
        ret_loaded->lost_tail_index = 0;
    if (rc == 0 && from != 0)
        rc = disk_file_remove(s->dir_fd, SEGMENT_TRUNCATE_FILE);
    free(firsts);
    return rc;
}
