#include "consensus/disk/snapshot_file.h"
#include "consensus/disk/disk_file.h"
#include "consensus/entries/configuration.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SNAPSHOT_FILE_MAGIC UINT64_C(0x31504e534f430000)
#define SNAPSHOT_FILE_TEMPORARY "snapshot.tmp"
enum { PIECE_BYTES = 256 << 10, KEEP = 2, MEMBERSHIP_MAX_BYTES = 16 << 10 };

/* The header of a snapshot file, with little-endian numbers. It is followed by the encoded membership, a table with the
 * size and checksum of each part of the snapshot, and those parts. */
struct header {
    uint64_t magic;
    uint32_t version;
    uint32_t header_crc; /* The CRC-32C of the header, computed with this field set to zero. */
    uint64_t index;
    uint64_t term;
    uint64_t membership_index;
    uint32_t membership_bytes;
    uint32_t membership_crc;
    uint64_t data_bytes; /* The total size of all parts. */
    uint32_t part_count;
    uint32_t table_crc;
};
_Static_assert(sizeof(struct header) == 64, "snapshot header layout");

struct table_row {
    uint32_t bytes, crc;
};

/* ---- writing ---- */

struct writer {
    int fd;
    uint8_t *piece; /* An aligned buffer of PIECE_BYTES. */
    size_t have;
    uint64_t offset;
    bool (*pause)(void *ctx);
    void *ctx;
};

static int put(struct writer *w, const void *data, size_t len)
{
    const uint8_t *p = data;
    while (len > 0) {
        size_t n = PIECE_BYTES - w->have < len ? PIECE_BYTES - w->have : len;
        memcpy(w->piece + w->have, p, n);
        w->have += n;
        p += n;
        len -= n;
        if (w->have < PIECE_BYTES)
            break;
        int rc = disk_file_write_at(w->fd, w->piece, PIECE_BYTES, w->offset);
        if (rc != 0)
            return rc;
        w->offset += PIECE_BYTES;
        w->have = 0;
        if (w->pause != NULL && !w->pause(w->ctx))
            return -ECANCELED;
    }
    return 0;
}

/* Writes the bytes that remain in w->piece, padded to whole disk blocks for O_DIRECT. Then truncates the file to its
 * exact size, and syncs it. */
static int put_end(struct writer *w)
{
    size_t padded = (w->have + DISK_BLOCK - 1) & ~(size_t)(DISK_BLOCK - 1);
    memset(w->piece + w->have, 0, padded - w->have);
    int rc = disk_file_write_at(w->fd, w->piece, padded, w->offset);
    if (rc == 0 && ftruncate(w->fd, (off_t)(w->offset + w->have)) != 0)
        rc = -errno;
    if (rc == 0 && fsync(w->fd) != 0)
        rc = -errno;
    return rc;
}

static int put_all(struct writer *w, const struct snapshot *s, const uint8_t *conf, size_t conf_len,
                   struct table_row *table)
{
    struct header h = {.magic = htole64(SNAPSHOT_FILE_MAGIC),
                       .version = htole32(SNAPSHOT_FILE_VERSION),
                       .index = htole64(s->index),
                       .term = htole64(s->term),
                       .membership_index = htole64(s->membership.index),
                       .membership_bytes = htole32((uint32_t)conf_len),
                       .membership_crc = htole32(crc32c(0, conf, conf_len)),
                       .data_bytes = htole64(s->data_len),
                       .part_count = htole32(s->part_count)};
    for (unsigned i = 0; i < s->part_count; i++)
        table[i] = (struct table_row){.bytes = htole32((uint32_t)entry_len(s->parts[i])),
                                      .crc = htole32(entry_crc(s->parts[i]))};
    h.table_crc = htole32(crc32c(0, table, s->part_count * sizeof *table));
    h.header_crc = htole32(crc32c(0, &h, sizeof h));
    int rc = put(w, &h, sizeof h);
    if (rc == 0)
        rc = put(w, conf, conf_len);
    if (rc == 0)
        rc = put(w, table, s->part_count * sizeof *table);
    for (unsigned i = 0; i < s->part_count && rc == 0; i++)
        rc = put(w, entry_payload(s->parts[i]), entry_len(s->parts[i]));
    return rc == 0 ? put_end(w) : rc;
}

/* Opens the temporary file to which the snapshot `s` is written before it gets its final name. If there is a
 * second-newest snapshot, which is no longer needed, its file is reused for this. */
static int open_temporary(int dir_fd, const struct snapshot *s)
{
    char name[NUMBERED_NAME_SIZE];
    uint64_t *indexes;
    size_t count;
    int rc = disk_file_list(dir_fd, SNAPSHOT_SUFFIX, &indexes, &count);
    if (rc != 0)
        return rc;
    uint64_t old = count >= KEEP ? indexes[count - KEEP] : 0;
    free(indexes);
    disk_file_name(old, SNAPSHOT_SUFFIX, name);
    if (old != 0 && old < s->index && renameat(dir_fd, name, dir_fd, SNAPSHOT_FILE_TEMPORARY) != 0)
        return -errno;
    return disk_file_open_direct(dir_fd, SNAPSHOT_FILE_TEMPORARY, O_RDWR | O_CREAT);
}

int snapshot_file_write(int dir_fd, const struct snapshot *s, bool (*pause)(void *), void *ctx)
{
    char name[NUMBERED_NAME_SIZE];
    size_t conf_len = configuration_len(&s->membership);
    uint8_t *conf = malloc(conf_len);
    struct table_row *table = calloc(s->part_count + 1, sizeof *table);
    void *piece = NULL;
    struct writer w = {.fd = -1, .pause = pause, .ctx = ctx};
    int rc = -ENOMEM;
    if (conf == NULL || table == NULL || posix_memalign(&piece, DISK_BLOCK, PIECE_BYTES) != 0)
        goto out;
    configuration_encode(&s->membership, conf);
    w.piece = piece;
    w.fd = rc = open_temporary(dir_fd, s);
    if (rc >= 0)
        rc = put_all(&w, s, conf, conf_len, table);
    if (w.fd >= 0 && close(w.fd) != 0 && rc == 0)
        rc = -errno;
    disk_file_name(s->index, SNAPSHOT_SUFFIX, name);
    if (rc == 0 && renameat(dir_fd, SNAPSHOT_FILE_TEMPORARY, dir_fd, name) != 0)
        rc = -errno;
    if (rc == 0 && fsync(dir_fd) != 0) {
        rc = -errno;
        /* The rename may not be durable, so remove the new file. If it stayed, the last durable snapshot would be the
         * second-newest file, which the next snapshot overwrites (open_temporary). */
        (void)unlinkat(dir_fd, name, 0);
    } else if (rc != 0) {
        (void)unlinkat(dir_fd, SNAPSHOT_FILE_TEMPORARY, 0); /* Free the space for other writes. */
    }
out:
    free(piece);
    free(table);
    free(conf);
    return rc;
}

/* ---- reading ---- */

static int read_header(int fd, uint64_t file_len, uint64_t index, struct header *ret)
{
    struct header h;
    int rc = file_len < sizeof h ? OC_ECORRUPT : fd_pread_all(fd, &h, sizeof h, 0);
    if (rc != 0)
        return rc;
    uint32_t crc = le32toh(h.header_crc);
    h.header_crc = 0;
    if (le64toh(h.magic) == SNAPSHOT_FILE_MAGIC && le32toh(h.version) != SNAPSHOT_FILE_VERSION)
        return le32toh(h.version) > SNAPSHOT_FILE_VERSION ? OC_EVERSION : OC_ECORRUPT;
    uint64_t conf_len = le32toh(h.membership_bytes), table_len = le32toh(h.part_count) * sizeof(struct table_row);
    if (le64toh(h.magic) != SNAPSHOT_FILE_MAGIC || crc != crc32c(0, &h, sizeof h))
        return OC_ECORRUPT;
    if (le64toh(h.index) != index || h.term == 0)
        return OC_ECORRUPT;
    if (conf_len > MEMBERSHIP_MAX_BYTES || le32toh(h.part_count) > SNAPSHOT_PARTS_MAX ||
        le64toh(h.data_bytes) > SNAPSHOT_MAX_BYTES)
        return OC_ECORRUPT;
    if (sizeof h + conf_len + table_len + le64toh(h.data_bytes) != file_len)
        return OC_ECORRUPT;
    *ret = h;
    return 0;
}

static int read_membership(int fd, const struct header *h, struct membership *ret)
{
    uint8_t conf[MEMBERSHIP_MAX_BYTES];
    size_t len = le32toh(h->membership_bytes);
    int rc = fd_pread_all(fd, conf, len, sizeof *h);
    if (rc == 0 && (le32toh(h->membership_crc) != crc32c(0, conf, len) || configuration_decode(conf, len, ret) != 0))
        rc = OC_ECORRUPT;
    ret->index = le64toh(h->membership_index);
    return rc;
}

static int read_parts(int fd, const struct header *h, struct snapshot *s)
{
    uint32_t count = le32toh(h->part_count);
    uint64_t offset = sizeof *h + le32toh(h->membership_bytes);
    struct table_row *table = calloc(count + 1, sizeof *table);
    int rc = table == NULL ? -ENOMEM : fd_pread_all(fd, table, count * sizeof *table, offset);
    if (rc == 0 && le32toh(h->table_crc) != crc32c(0, table, count * sizeof *table))
        rc = OC_ECORRUPT;
    offset += count * sizeof *table;
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        uint32_t bytes = le32toh(table[i].bytes);
        struct entry *e = bytes > ENTRY_PAYLOAD_MAX_BYTES ? NULL : entry_new(ENTRY_COMMAND, 0, bytes);
        if (e == NULL) {
            rc = bytes > ENTRY_PAYLOAD_MAX_BYTES ? OC_ECORRUPT : -ENOMEM;
            break;
        }
        rc = fd_pread_all(fd, entry_payload(e), bytes, offset);
        if (rc == 0 && entry_crc(e) != le32toh(table[i].crc))
            rc = OC_ECORRUPT;
        if (rc == 0)
            rc = snapshot_add_part(s, e);
        entry_unref(e);
        offset += bytes;
    }
    if (rc == 0 && s->data_len != le64toh(h->data_bytes))
        rc = OC_ECORRUPT;
    free(table);
    return rc;
}

int snapshot_file_read(int dir_fd, uint64_t index, struct snapshot **ret_snapshot)
{
    char name[NUMBERED_NAME_SIZE];
    struct header h;
    struct stat st;
    disk_file_name(index, SNAPSHOT_SUFFIX, name);
    int fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    struct snapshot *s = snapshot_new();
    int rc = s == NULL ? -ENOMEM : 0;
    if (rc == 0 && fstat(fd, &st) != 0)
        rc = -errno;
    if (rc == 0)
        rc = read_header(fd, (uint64_t)st.st_size, index, &h);
    if (rc == 0)
        rc = read_membership(fd, &h, &s->membership);
    if (rc == 0)
        rc = read_parts(fd, &h, s);
    close(fd);
    if (rc != 0) {
        snapshot_unref(s);
        return rc;
    }
    s->index = index;
    s->term = le64toh(h.term);
    *ret_snapshot = s;
    return 0;
}

uint32_t snapshot_file_version(int dir_fd, uint64_t index)
{
    char name[NUMBERED_NAME_SIZE];
    struct header h = {0};
    uint64_t file_bytes;
    disk_file_name(index, SNAPSHOT_SUFFIX, name);
    return disk_file_read_start(dir_fd, name, &h, sizeof h, &file_bytes) == 0 ? le32toh(h.version) : 0;
}

int snapshot_file_newest(int dir_fd, uint64_t *ret_index, uint64_t *ret_bytes)
{
    char name[NUMBERED_NAME_SIZE];
    uint64_t *indexes;
    struct stat st;
    size_t count;
    int rc = disk_file_list(dir_fd, SNAPSHOT_SUFFIX, &indexes, &count);
    if (rc != 0)
        return rc;
    *ret_index = count > 0 ? indexes[count - 1] : 0;
    *ret_bytes = 0;
    for (size_t i = 0; i < count; i++) {
        disk_file_name(indexes[i], SNAPSHOT_SUFFIX, name);
        if (fstatat(dir_fd, name, &st, 0) == 0)
            *ret_bytes += (uint64_t)st.st_blocks * 512;
    }
    free(indexes);
    return 0;
}

int snapshot_file_purge(int dir_fd)
{
    return disk_file_remove_old(dir_fd, SNAPSHOT_SUFFIX, KEEP);
}
