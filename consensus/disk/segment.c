/* Writes the log's segments. segment.h describes the format and the order of the writes. */
#include "consensus/disk/segment.h"
#include "shared/base/crc32c.h"
#include "shared/base/fd.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* While the disk is idle, the space after the last record is overwritten with zeros, which speeds up later appends.
 * These are the distance to zero ahead, and the size of each write. */
#define ZERO_AHEAD_BYTES ((uint64_t)16 << 20)
#define PIECE_BYTES ((uint64_t)256 << 10)
/* A removed segment is freed in pieces of this size. */
#define OLD_PIECE_BYTES ((uint64_t)2 << 20)

uint32_t segment_header_crc(const struct segment_header *h)
{
    const uint8_t *p = (const uint8_t *)h;
    return crc32c(0, p + offsetof(struct segment_header, index), sizeof *h - offsetof(struct segment_header, index));
}

bool segment_read_header(uint64_t salt, const uint8_t *block, struct segment_header *ret_header)
{
    struct segment_header h;
    memcpy(&h, block, sizeof h);
    if (le32toh(h.magic) != SEGMENT_MAGIC || le64toh(h.salt) != salt || le32toh(h.header_crc) != segment_header_crc(&h))
        return false;
    *ret_header = h;
    return true;
}

void segments_init(struct segments *s, int dir_fd, uint64_t salt, uint64_t segment_bytes)
{
    *s = (struct segments){
        .dir_fd = dir_fd, .salt = salt, .segment_bytes = segment_bytes, .fd = -1, .spare_fd = -1, .old_fd = -1};
    s->segment_bytes &= ~(uint64_t)(DISK_BLOCK - 1);
}

void segments_close(struct segments *s)
{
    for (unsigned i = 0; i < s->count; i++)
        free(s->list[i].records);
    free(s->list);
    free(s->batch);
    fd_close(&s->fd);
    fd_close(&s->spare_fd);
    fd_close(&s->old_fd);
    s->list = NULL;
    s->batch = NULL;
    s->count = 0;
}

struct segment *segments_add(struct segments *s, uint64_t first, uint64_t size)
{
    struct segment *list = array_grow(s->list, s->count, sizeof *list);
    if (list == NULL)
        return NULL;
    s->list = list;
    struct segment *g = &s->list[s->count++];
    *g = (struct segment){.first = first, .size = size};
    return g;
}

int segment_add_record(struct segment *g, uint64_t term, uint32_t header_crc, uint64_t bytes)
{
    struct segment_record *records = array_grow(g->records, g->count, sizeof *records);
    if (records == NULL)
        return -ENOMEM;
    g->records = records;
    g->records[g->count++] = (struct segment_record){.offset = g->end, .term = term, .header_crc = header_crc};
    g->end += bytes;
    if (g->zeroed_end < g->end)
        g->zeroed_end = g->end;
    return 0;
}

static void unlist_segment(struct segments *s, unsigned i)
{
    if (i + 1 == s->count)
        fd_close(&s->fd);
    free(s->list[i].records);
    memmove(&s->list[i], &s->list[i + 1], (s->count - i - 1) * sizeof s->list[0]);
    s->count--;
}

static int remove_segment(struct segments *s, unsigned i)
{
    char name[NUMBERED_NAME_SIZE];
    disk_file_name(s->list[i].first, SEGMENT_SUFFIX, name);
    hooks_note_truncation(&s->retention, s->list[i].first, 0);
    unlist_segment(s, i);
    return disk_file_remove(s->dir_fd, name);
}

static int open_last(struct segments *s)
{
    char name[NUMBERED_NAME_SIZE];
    if (s->fd >= 0 || s->count == 0)
        return 0;
    disk_file_name(s->list[s->count - 1].first, SEGMENT_SUFFIX, name);
    int fd = disk_file_open_direct(s->dir_fd, name, O_RDWR);
    if (fd < 0)
        return fd;
    s->fd = fd;
    return 0;
}

/* File systems without preallocation get a sparse file, which is slower but works. */
static int allocate(int fd, uint64_t size)
{
    int rc = posix_fallocate(fd, 0, (off_t)size);
    if (rc == EOPNOTSUPP || rc == EINVAL)
        rc = ftruncate(fd, (off_t)size) != 0 ? errno : 0;
    return -rc;
}

static int make_spare(struct segments *s, uint64_t size)
{
    fd_close(&s->spare_fd);
    int fd = disk_file_open_direct(s->dir_fd, SEGMENT_SPARE_FILE, O_RDWR | O_CREAT | O_TRUNC);
    if (fd < 0)
        return fd;
    int rc = allocate(fd, size);
    if (rc == 0 && fsync(fd) != 0)
        rc = -errno;
    if (rc != 0) {
        close(fd);
        /* The file is incomplete, so free its space for other writes. */
        (void)unlinkat(s->dir_fd, SEGMENT_SPARE_FILE, 0);
        return rc;
    }
    s->spare_fd = fd;
    s->spare_zeroed_end = 0;
    return 0;
}

static bool write_zeros(int fd, uint64_t size, uint64_t *zeroed_end)
{
    static uint8_t zeros[PIECE_BYTES] __attribute__((aligned(DISK_BLOCK)));
    uint64_t n = size - *zeroed_end < PIECE_BYTES ? size - *zeroed_end : PIECE_BYTES;
    if (disk_file_write_at(fd, zeros, n, *zeroed_end) != 0)
        return false;
    *zeroed_end += n;
    return true;
}

static bool free_old_piece(struct segments *s)
{
    s->old_size = s->old_size > OLD_PIECE_BYTES ? s->old_size - OLD_PIECE_BYTES : 0;
    if (s->old_size > 0 && ftruncate(s->old_fd, (off_t)s->old_size) == 0)
        return true;
    fd_close(&s->old_fd);
    (void)disk_file_remove(s->dir_fd, SEGMENT_OLD_FILE);
    return false;
}

bool segments_prepare(struct segments *s)
{
    if (open_last(s) != 0)
        return false;
    struct segment *g = s->count > 0 ? &s->list[s->count - 1] : NULL;
    uint64_t ahead = g != NULL ? g->zeroed_end - g->end : 0;
    if (g != NULL && ahead < ZERO_AHEAD_BYTES && g->zeroed_end < g->size)
        return write_zeros(s->fd, g->size, &g->zeroed_end);
    if (s->spare_fd < 0 && make_spare(s, s->segment_bytes) == 0)
        return true;
    if (s->spare_fd >= 0 && ahead + s->spare_zeroed_end < ZERO_AHEAD_BYTES && s->spare_zeroed_end < s->segment_bytes)
        return write_zeros(s->spare_fd, s->segment_bytes, &s->spare_zeroed_end);
    /* Last, free a piece of a removed segment. That also helps if the disk had no room to preallocate the next
     * segment. */
    return s->old_fd >= 0 && free_old_piece(s);
}

bool segments_release_spare(struct segments *s, uint64_t bytes)
{
    const struct segment *g = s->count > 0 ? &s->list[s->count - 1] : NULL;
    if (s->spare_fd < 0 || g == NULL || g->size - g->end < g->size / 4)
        return false;
    /* Both sides are halved, so that the sum cannot overflow if the free space is unknown (UINT64_MAX). */
    if (disk_file_free_bytes(s->dir_fd) / 2 + s->segment_bytes / 2 < bytes / 2)
        return false;
    fd_close(&s->spare_fd);
    return unlinkat(s->dir_fd, SEGMENT_SPARE_FILE, 0) == 0;
}

/* Writes the record header into the entry's buffer. The record will be at `position` in a batch that is appended to
 * segment `g`. Returns the header's checksum. */
static uint32_t seal_record(const struct segments *s, const struct segment *g, struct entry *e, uint8_t type,
                            unsigned position, uint32_t chain)
{
    size_t bytes;
    struct segment_header h = {.magic = htole32(SEGMENT_MAGIC),
                               .index = htole64(g->first + g->count + position),
                               .term = htole64(entry_term(e)),
                               .salt = htole64(s->salt),
                               .len = htole32((uint32_t)entry_len(e)),
                               .data_crc = htole32(entry_crc(e)),
                               .chain = htole32(chain),
                               .type = type,
                               .batch_position = (uint8_t)position};
    h.header_crc = htole32(segment_header_crc(&h));
    memcpy(entry_buffer(e, &bytes), &h, sizeof h);
    return le32toh(h.header_crc);
}

static int mark_end(const struct segments *s, const struct segment *g, int fd)
{
    size_t bytes;
    if (g->size - g->end < DISK_BLOCK)
        return 0;
    struct entry *mark = entry_new(ENTRY_BARRIER, 0, 0);
    if (mark == NULL)
        return -ENOMEM;
    (void)seal_record(s, g, mark, SEGMENT_RECORD_END, 0, s->chain);
    const uint8_t *record = entry_buffer(mark, &bytes);
    int rc = disk_file_write_at(fd, record, bytes, g->end);
    entry_unref(mark);
    return rc;
}

/* Starts a new segment for entry `index`, of at least `need` bytes. The old segment gets an end mark, a final record
 * that tells recovery that another segment must exist. The mark is therefore written only after the new file is
 * durable. */
static int rotate(struct segments *s, uint64_t index, uint64_t need)
{
    char name[NUMBERED_NAME_SIZE];
    int old_fd = -1;
    if (s->count > 0 && s->list[s->count - 1].count == 0) {
        /* The last segment is empty but too small for this entry: replace it. */
        fd_close(&s->fd);
        free(s->list[--s->count].records);
    } else {
        old_fd = s->fd;
        s->fd = -1;
    }
    uint64_t size = s->segment_bytes;
    if (need > size)
        fd_close(&s->spare_fd);
    if (s->spare_fd < 0 && disk_file_free_bytes(s->dir_fd) < 4 * size)
        /* The disk is nearly full, so create a smaller segment. That leaves room for a snapshot, without which no old
         * segment can be removed. */
        size = size / 8 & ~(uint64_t)(DISK_BLOCK - 1);
    if (need > size)
        size = need;
    int rc = s->spare_fd < 0 ? make_spare(s, size) : 0;
    while (hooks_free_space(&s->retention, rc))
        rc = make_spare(s, size);
    disk_file_name(index, SEGMENT_SUFFIX, name);
    if (rc == 0 && (renameat(s->dir_fd, SEGMENT_SPARE_FILE, s->dir_fd, name) != 0 || fsync(s->dir_fd) != 0))
        rc = -errno;
    if (rc == 0 && old_fd >= 0)
        rc = mark_end(s, &s->list[s->count - 1], old_fd);
    if (rc == 0 && segments_add(s, index, size) == NULL)
        rc = -ENOMEM;
    if (rc == 0) {
        s->list[s->count - 1].zeroed_end = s->spare_zeroed_end;
        s->fd = s->spare_fd;
        s->spare_fd = -1;
    }
    fd_close(&old_fd);
    return rc;
}

/* Returns how many of the entries fit into one write to segment `g`, and gets their total size. One disk block stays
 * free for the record that marks the end of the segment. */
static unsigned fit_batch(const struct segment *g, struct entry *const *entries, unsigned count, uint64_t *ret_bytes)
{
    unsigned n = 1;
    *ret_bytes = segment_record_bytes(entry_len(entries[0]));
    for (; n < count && n < SEGMENT_BATCH_ENTRIES_MAX; n++) {
        const uint64_t bytes = *ret_bytes + segment_record_bytes(entry_len(entries[n]));
        if (bytes > SEGMENT_BATCH_MAX_BYTES || bytes + DISK_BLOCK > g->size - g->end)
            break;
        *ret_bytes = bytes;
    }
    return n;
}

/* Appends as many entries to segment `g` as fit into one write. Returns their number, with their header checksums in
 * ret_crcs, or -errno. */
static int write_batch(struct segments *s, const struct segment *g, struct entry *const *entries, unsigned count,
                       uint32_t *ret_crcs)
{
    uint64_t batch_bytes;
    size_t bytes, filled = 0;
    count = fit_batch(g, entries, count, &batch_bytes);
    if (s->batch == NULL)
        s->batch = disk_file_alloc_buffer(SEGMENT_BATCH_MAX_BYTES);
    /* The batch buffer uses huge pages. Writing from it saves more time than the copy costs, even for a single
     * record. */
    uint8_t *copy = batch_bytes <= SEGMENT_BATCH_MAX_BYTES ? s->batch : NULL;
    const uint8_t *data = copy != NULL ? copy : entry_buffer(entries[0], &bytes);
    if (copy == NULL)
        count = 1;
    for (unsigned i = 0; i < count; i++) {
        struct entry *e = entries[i];
        ret_crcs[i] = seal_record(s, g, e, (uint8_t)entry_type(e), i, i > 0 ? ret_crcs[i - 1] : s->chain);
        const uint8_t *record = entry_buffer(e, &bytes);
        if (copy != NULL)
            memcpy(copy + filled, record, bytes);
        filled += bytes;
    }
    int rc = disk_file_write_at(s->fd, data, filled, g->end);
    /* Although the segment was created with its full size, the write can find the disk full, because not every file
     * system preallocates space. */
    while (hooks_free_space(&s->retention, rc))
        rc = disk_file_write_at(s->fd, data, filled, g->end);
    return rc < 0 ? rc : (int)count;
}

int segments_append_batch(struct segments *s, uint64_t index, struct entry *const *entries, unsigned count)
{
    uint32_t crcs[SEGMENT_BATCH_ENTRIES_MAX];
    const uint64_t bytes = segment_record_bytes(entry_len(entries[0]));
    int rc = open_last(s);
    if (rc != 0)
        return rc;
    if (s->count > 0 && index != s->next)
        return -EINVAL;
    if (s->count == 0 || s->list[s->count - 1].size - s->list[s->count - 1].end < bytes + DISK_BLOCK) {
        rc = rotate(s, index, bytes + DISK_BLOCK); /* One more disk block is needed for the segment's end mark. */
        if (rc != 0)
            return rc;
    }
    struct segment *g = &s->list[s->count - 1];
    const int written = write_batch(s, g, entries, count, crcs);
    for (int i = 0; i < written; i++, index++) {
        const uint64_t offset = g->end;
        rc = segment_add_record(g, entry_term(entries[i]), crcs[i], segment_record_bytes(entry_len(entries[i])));
        if (rc != 0)
            return rc;
        hooks_note_append(&s->retention, g->first, offset, index, entries[i]);
        s->chain = crcs[i];
        s->next = index + 1;
    }
    return written;
}

int segments_append(struct segments *s, uint64_t index, struct entry *e)
{
    const int rc = segments_append_batch(s, index, &e, 1);
    return rc < 0 ? rc : 0;
}

int segments_clear_end(struct segments *s)
{
    if (s->count == 0)
        return 0;
    int rc = open_last(s);
    struct segment *g = &s->list[s->count - 1];
    if (rc == 0 && ftruncate(s->fd, (off_t)g->end) != 0)
        rc = -errno;
    if (rc == 0)
        rc = allocate(s->fd, g->size);
    if (rc == 0 && fsync(s->fd) != 0)
        rc = -errno;
    g->zeroed_end = g->end;
    return rc;
}

int segments_truncate_now(struct segments *s, uint64_t from_index)
{
    int rc = 0;
    while (rc == 0 && s->count > 0 && s->list[s->count - 1].first >= from_index)
        rc = remove_segment(s, s->count - 1);
    s->next = from_index;
    s->chain = 0;
    if (rc != 0 || s->count == 0)
        return rc;
    struct segment *g = &s->list[s->count - 1];
    uint64_t keep = from_index - g->first;
    if (keep < g->count) {
        g->end = g->records[keep].offset;
        g->count = keep;
        hooks_note_truncation(&s->retention, g->first, g->end);
    }
    s->chain = g->count > 0 ? g->records[g->count - 1].header_crc : 0;
    return segments_clear_end(s);
}

int segments_note_truncation(int dir_fd, uint64_t from_index)
{
    uint64_t words[2] = {htole64(from_index), htole64(~from_index)};
    return disk_file_replace(dir_fd, SEGMENT_TRUNCATE_FILE, words, sizeof words);
}

int segments_truncate(struct segments *s, uint64_t from_index)
{
    if (s->count == 0 || from_index >= s->next)
        return 0;
    if (s->list[s->count - 1].first < from_index)
        return segments_truncate_now(s, from_index);
    int rc = segments_note_truncation(s->dir_fd, from_index);
    if (rc == 0)
        rc = segments_truncate_now(s, from_index);
    if (rc == 0)
        rc = disk_file_remove(s->dir_fd, SEGMENT_TRUNCATE_FILE);
    return rc;
}

/* Renames the oldest segment to a retained file, or returns false. During recovery, retention has not started, so the
 * name is chosen here, and retention finds the file when it starts. */
static bool retain_oldest(const struct segments *s)
{
    char from[NUMBERED_NAME_SIZE], to[NUMBERED_NAME_SIZE];
    uint64_t *serials;
    size_t count;
    if (hooks_is_enabled(&s->retention))
        return hooks_retain_segment(&s->retention, s->list[0].first, s->list[0].size);
    if (disk_file_list(s->dir_fd, RETAINED_SUFFIX, &serials, &count) != 0)
        return false;
    disk_file_name(s->list[0].first, SEGMENT_SUFFIX, from);
    disk_file_name(count > 0 ? serials[count - 1] + 1 : 1, RETAINED_SUFFIX, to);
    free(serials);
    return renameat(s->dir_fd, from, s->dir_fd, to) == 0;
}

/* Removes the whole log, which a snapshot is replacing. Each segment is offered to retention, the store
 * of retained payloads, because most blocks in the segments still belong to the committed chain. */
static int retain_all(struct segments *s)
{
    struct segment *last = &s->list[s->count - 1];
    s->next = s->list[0].first;
    s->chain = 0;
    int rc = segments_note_truncation(s->dir_fd, s->next);
    if (rc == 0 && open_last(s) == 0 && ftruncate(s->fd, (off_t)last->end) == 0)
        last->size = last->end;
    while (rc == 0 && s->count > 0) {
        if (retain_oldest(s))
            unlist_segment(s, 0);
        else
            rc = remove_segment(s, 0);
    }
    if (rc == 0 && fsync(s->dir_fd) != 0)
        rc = -errno;
    return rc != 0 ? rc : disk_file_remove(s->dir_fd, SEGMENT_TRUNCATE_FILE);
}

int segments_drop_all(struct segments *s, bool keeps_payloads)
{
    if (s->count == 0)
        return 0;
    /* Even if the log has no entries, its empty segment must be removed. A segment is named after its first index,
     * which would not match the index of the next entry. */
    if (s->next == s->list[0].first)
        return segments_truncate_now(s, s->next);
    return keeps_payloads ? retain_all(s) : segments_truncate(s, s->list[0].first);
}

/* Removes the oldest segment from the log. The file is kept if the store of retained payloads needs it. Otherwise
 * segments_prepare frees its space later, in pieces. If an earlier segment is still being freed that way, this
 * segment's file is deleted immediately. */
static int retire_oldest(struct segments *s)
{
    char name[NUMBERED_NAME_SIZE];
    uint64_t size = s->list[0].size;
    if (hooks_retain_segment(&s->retention, s->list[0].first, size)) {
        unlist_segment(s, 0);
        return fsync(s->dir_fd) != 0 ? -errno : 0;
    }
    if (s->old_fd >= 0)
        return remove_segment(s, 0);
    disk_file_name(s->list[0].first, SEGMENT_SUFFIX, name);
    /* The rename must be durable before the file shrinks, because recovery treats a shortened segment as damage. */
    if (renameat(s->dir_fd, name, s->dir_fd, SEGMENT_OLD_FILE) != 0 || fsync(s->dir_fd) != 0)
        return -errno;
    int rc = remove_segment(s, 0); /* The file was renamed, so this only removes the segment from the list. */
    if (rc != 0)
        return rc;
    int fd = openat(s->dir_fd, SEGMENT_OLD_FILE, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    s->old_fd = fd;
    s->old_size = size;
    return 0;
}

int segments_purge(struct segments *s, uint64_t keep_from)
{
    int rc = 0;
    while (rc == 0 && s->count > 1 && s->list[1].first <= keep_from)
        rc = retire_oldest(s);
    return rc;
}

uint64_t segments_bytes(const struct segments *s)
{
    uint64_t n = (s->spare_fd >= 0 ? s->segment_bytes : 0) + (s->old_fd >= 0 ? s->old_size : 0);
    for (unsigned i = 0; i < s->count; i++)
        n += s->list[i].size;
    return n;
}

uint64_t segments_term_of(const struct segments *s, uint64_t index)
{
    for (unsigned i = s->count; i-- > 0;) {
        const struct segment *g = &s->list[i];
        if (index >= g->first)
            return index - g->first < g->count ? g->records[index - g->first].term : 0;
    }
    return 0;
}
