/* Copies a storage directory without a lock, and without the help of the server that may be running on it.
 *
 * The rule. The files are read in such an order that the copy almost always equals what a power failure could have left
 * at some moment. The caller then recovers the copy as a server does at startup, and checks its payloads
 * (check_copy.h). If that fails and the source has changed meanwhile, the caller copies again. Safety rests on that
 * check alone. The order only makes a repetition rare.
 *
 * Why a copy that passes is consistent:
 *   - A snapshot has checksums, and holds only committed state, whenever it was read.
 *   - Each log record has checksums, and repeats the checksum of the record before it. The records that recovery
 * accepts are therefore a prefix of a log that the server really had, and never a mix of the logs before and after a
 *     truncation. Recovery also refuses a gap between the snapshot and the log.
 *   - A retained payload is identified by its number and hash, so it does not matter when its file was read.
 *   - The term and vote may be newer than the log. They promise nothing, because a restored server is a new member.
 *
 * The order, and the change that each step allows for:
 *   1. `end`. The log that is read later reaches at least that far, unless it was truncated. A log that falls short
 *      counts as a lost log tail, so the copy has every entry that `end` covered when the copying began.
 *   2. The segments are opened, and then the snapshots and the retained files are listed. A segment is renamed only
 * from the first list to the last, and only after the snapshot that covers it exists, so no file is missed.
 *   3. The snapshots, the newest first. A snapshot's file is reused two snapshots later.
 *   4. The segments, the newest first, and each from its end backwards. Whatever precedes a record was durable before
 *      the record was written, so it is complete when it is read. At most the last write is torn. If the server has
 *      begun another segment meanwhile, the copy is truncated there.
 *   5. The retained files, the oldest first, because the server deletes them in that order. An open descriptor would
 *      not preserve one, because the server frees a deleted file by shrinking it. A file that disappears is left out.
 *   6. The other files. The server raises the term and the storage format before it writes the entries that need them,
 *      and notes an eviction before it deletes the file.
 *
 * The copy must not delay the server's commits. It has only one small request at the disk at a time, bypasses the page
 * cache, and makes each write durable at once, so that no large fsync is left for the end. */
#include "consensus/offline/copy_storage.h"

#include "consensus/disk/segment.h"
#include "consensus/disk/term_and_vote.h"
#include "consensus/offline/offline.h"
#include "shared/base/fd.h"
#include "shared/base/min_max.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHUNK_BYTES ((size_t)2 << 20)
#define NS_PER_SECOND UINT64_C(1000000000)

struct file_list {
    uint64_t *numbers;
    size_t count;
};

struct copier {
    int from_fd, to_fd;
    bool with_retained_files;
    uint8_t *chunk;
    struct file_list segments, snapshots, retained;
    int *segment_fds; /* A descriptor or -errno for each of `segments`. */
    uint64_t unreadable_bytes;
};

int copy_for_each_file(int dir_fd, file_fn fn, void *ctx, const char *what)
{
    struct dirent **names;
    int count = scandirat(dir_fd, ".", &names, NULL, NULL), code = EXIT_DONE;
    if (count < 0)
        return offline_fail("the directory", "cannot list it", -errno);
    for (int i = 0; i < count; i++) {
        const char *name = names[i]->d_name;
        int rc = code == EXIT_DONE && name[0] != '.' ? fn(ctx, dir_fd, name) : 0;
        if (rc != 0)
            code = offline_fail(name, what, rc);
        free(names[i]);
    }
    free((void *)names);
    return code;
}

static uint64_t to_ns(struct timespec t)
{
    return ((uint64_t)t.tv_sec * NS_PER_SECOND) + (uint64_t)t.tv_nsec;
}

static int measure_file(void *ctx, int dir_fd, const char *name)
{
    struct storage_extent *extent = ctx;
    struct stat st;
    if (fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return 0;
    extent->bytes += (uint64_t)st.st_blocks * 512;
    extent->changed_ns = max_u64(extent->changed_ns, to_ns(st.st_ctim));
    return 0;
}

struct storage_extent copy_measure_storage(int dir_fd)
{
    struct storage_extent extent = {0};
    (void)measure_file(&extent, dir_fd, ".");
    (void)copy_for_each_file(dir_fd, measure_file, &extent, "cannot measure it");
    return extent;
}

/* ---- One file ---- */

/* Fills `bytes` of the buffer, with zeros for whatever lies beyond the end of the file. */
static int read_padded(int in, uint8_t *buffer, size_t bytes, uint64_t offset)
{
    size_t have = 0;
    ssize_t n;
    do {
        n = pread(in, buffer + have, bytes - have, (off_t)(offset + have));
        if (n < 0)
            return -errno;
        have += (size_t)n;
    } while (n > 0 && have < bytes && have % DISK_BLOCK == 0);
    memset(buffer + have, 0, bytes - have);
    return 0;
}

/* A bad sector becomes zeros, so that the rest of a failing disk can be saved. The check of the copy shows whether the
 * sector held anything that is needed. */
static int read_chunk(struct copier *c, int in, size_t bytes, uint64_t offset)
{
    int rc = read_padded(in, c->chunk, bytes, offset);
    if (rc != -EIO)
        return rc;
    for (size_t at = 0; at < bytes; at += DISK_BLOCK) {
        if (read_padded(in, c->chunk + at, DISK_BLOCK, offset + at) == 0)
            continue;
        memset(c->chunk + at, 0, DISK_BLOCK);
        c->unreadable_bytes += DISK_BLOCK;
    }
    return 0;
}

/* Leaves a hole for zeros, because most of a log segment is empty. Storage recovery allocates the space again. */
static int copy_chunk(struct copier *c, int in, int out, uint64_t offset, uint64_t file_bytes)
{
    const size_t bytes = min_u64(CHUNK_BYTES, (file_bytes - offset + DISK_BLOCK - 1) & ~(uint64_t)(DISK_BLOCK - 1));
    const off_t data = lseek(in, (off_t)offset, SEEK_DATA);
    if (data < 0 ? errno == ENXIO : (uint64_t)data >= offset + bytes)
        return 0;
    const int rc = read_chunk(c, in, bytes, offset);
    return rc != 0 || disk_file_is_zero(c->chunk, bytes) ? rc : disk_file_write_at(out, c->chunk, bytes, offset);
}

static bool is_copied(const struct copier *c, const char *name, const struct stat *original)
{
    struct stat st;
    return fstatat(c->to_fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_size == original->st_size &&
           to_ns(st.st_mtim) == to_ns(original->st_mtim);
}

/* The copy gets the time that the original had before it was read, by which a later call recognizes it as current. */
static int write_copy(struct copier *c, int in, const char *name, const struct stat *original)
{
    const uint64_t bytes = (uint64_t)original->st_size, chunks = (bytes + CHUNK_BYTES - 1) / CHUNK_BYTES;
    const bool is_backwards = disk_file_number(name, SEGMENT_SUFFIX) != 0;
    int out = disk_file_open_direct(c->to_fd, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW);
    int rc = out < 0 ? out : 0;
    for (uint64_t i = 0; rc == 0 && i < chunks; i++)
        rc = copy_chunk(c, in, out, (is_backwards ? chunks - 1 - i : i) * CHUNK_BYTES, bytes);
    if (rc == 0 && ftruncate(out, original->st_size) != 0)
        rc = -errno;
    if (rc == 0)
        (void)futimens(out, (const struct timespec[]){original->st_atim, original->st_mtim});
    if (rc == 0 && fsync(out) != 0)
        rc = -errno;
    if (out >= 0)
        fd_close(&out);
    return rc;
}

static int open_original(const struct copier *c, const char *name)
{
    /* O_NONBLOCK keeps the call from hanging if the file is a named pipe. */
    return disk_file_open_direct(c->from_fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
}

/* `in` is the result of open_original. A file that has disappeared is no error. */
static int copy_open_file(struct copier *c, int in, const char *name)
{
    struct stat st;
    if (in < 0)
        return in == -ENOENT ? 0 : in;
    if (fstat(in, &st) != 0)
        return -errno;
    if (!S_ISREG(st.st_mode))
        return S_ISDIR(st.st_mode) ? -EISDIR : -EINVAL;
    if (disk_file_number(name, RETAINED_SUFFIX) != 0 && (!c->with_retained_files || is_copied(c, name, &st)))
        return 0;
    return write_copy(c, in, name, &st);
}

static int copy_file(struct copier *c, const char *name)
{
    int in = open_original(c, name);
    const int rc = copy_open_file(c, in, name);
    if (in >= 0)
        fd_close(&in);
    return rc;
}

/* Copies a snapshot or a retained file. The server overwrites or shrinks those only after they have lost their name. */
static int copy_numbered_file(struct copier *c, uint64_t number, const char *suffix)
{
    char name[NUMBERED_NAME_SIZE];
    disk_file_name(number, suffix, name);
    int rc = copy_file(c, name);
    if (rc == 0 && faccessat(c->from_fd, name, F_OK, 0) != 0 && errno == ENOENT)
        rc = disk_file_remove(c->to_fd, name);
    return rc != 0 ? offline_fail(name, "cannot copy it", rc) : EXIT_DONE;
}

/* ---- The steps ---- */

static int remove_outdated_file(void *ctx, int dir_fd, const char *name)
{
    (void)ctx;
    return disk_file_number(name, RETAINED_SUFFIX) == 0 && unlinkat(dir_fd, name, 0) != 0 ? -errno : 0;
}

static int list_files(struct copier *c)
{
    char name[NUMBERED_NAME_SIZE];
    int rc = disk_file_list(c->from_fd, SEGMENT_SUFFIX, &c->segments.numbers, &c->segments.count);
    if (rc != 0)
        return rc;
    c->segment_fds = calloc(c->segments.count + 1, sizeof *c->segment_fds);
    if (c->segment_fds == NULL)
        return -ENOMEM;
    for (size_t i = 0; i < c->segments.count; i++) {
        disk_file_name(c->segments.numbers[i], SEGMENT_SUFFIX, name);
        c->segment_fds[i] = open_original(c, name);
    }
    rc = disk_file_list(c->from_fd, SNAPSHOT_SUFFIX, &c->snapshots.numbers, &c->snapshots.count);
    return rc != 0 ? rc : disk_file_list(c->from_fd, RETAINED_SUFFIX, &c->retained.numbers, &c->retained.count);
}

/* Once the server has begun another segment, the last one that was copied may have an end mark, which recovery would
 * take for proof of a lost file. A truncation at the first entry of the new segment removes only that mark. */
static int end_before_new_segments(const struct copier *c)
{
    struct file_list now;
    int rc = disk_file_list(c->from_fd, SEGMENT_SUFFIX, &now.numbers, &now.count);
    size_t i = 0;
    while (i < now.count && c->segments.count > 0 && now.numbers[i] <= c->segments.numbers[c->segments.count - 1])
        i++;
    if (rc == 0 && i < now.count && c->segments.count > 0)
        rc = segments_note_truncation(c->to_fd, now.numbers[i]);
    free(now.numbers);
    return rc;
}

static int copy_log(struct copier *c)
{
    char name[NUMBERED_NAME_SIZE];
    for (size_t i = c->segments.count; i-- > 0;) {
        disk_file_name(c->segments.numbers[i], SEGMENT_SUFFIX, name);
        const int rc = copy_open_file(c, c->segment_fds[i], name);
        if (rc != 0)
            return offline_fail(name, "cannot copy it", rc);
    }
    const int rc = end_before_new_segments(c);
    return rc != 0 ? offline_fail(SEGMENT_TRUNCATE_FILE, "cannot write it", rc) : EXIT_DONE;
}

static int copy_other_file(void *ctx, int dir_fd, const char *name)
{
    (void)dir_fd;
    const bool is_done = strcmp(name, END_FILE) == 0 || disk_file_number(name, SEGMENT_SUFFIX) != 0 ||
                         disk_file_number(name, SNAPSHOT_SUFFIX) != 0 || disk_file_number(name, RETAINED_SUFFIX) != 0;
    if (is_done || strcmp(name, STORAGE_LOCK_FILE) == 0 || strcmp(name, "lost+found") == 0 ||
        disk_file_is_temporary(name))
        return 0;
    return copy_file(ctx, name);
}

static int copy_in_order(struct copier *c)
{
    int rc = copy_file(c, END_FILE), code = EXIT_DONE;
    if (rc != 0)
        return offline_fail(END_FILE, "cannot copy it", rc);
    rc = list_files(c);
    if (rc != 0)
        return offline_fail("the directory", "cannot list it", rc);
    for (size_t i = c->snapshots.count; code == EXIT_DONE && i-- > 0;)
        code = copy_numbered_file(c, c->snapshots.numbers[i], SNAPSHOT_SUFFIX);
    if (code == EXIT_DONE)
        code = copy_log(c);
    for (size_t i = 0; code == EXIT_DONE && i < c->retained.count; i++)
        code = copy_numbered_file(c, c->retained.numbers[i], RETAINED_SUFFIX);
    return code == EXIT_DONE ? copy_for_each_file(c->from_fd, copy_other_file, c, "cannot copy it") : code;
}

int copy_storage(int from_fd, int to_fd, bool with_retained_files)
{
    struct copier c = {.from_fd = from_fd,
                       .to_fd = to_fd,
                       .with_retained_files = with_retained_files,
                       .chunk = disk_file_alloc_buffer(CHUNK_BYTES)};
    if (c.chunk == NULL)
        return offline_fail("the directory", "cannot copy it", -ENOMEM);
    int code = copy_for_each_file(to_fd, remove_outdated_file, NULL, "cannot remove it");
    if (code == EXIT_DONE)
        code = copy_in_order(&c);
    if (c.unreadable_bytes > 0)
        fprintf(stderr, "%llu bytes could not be read, and are zeros in the copy: check the disk\n",
                (unsigned long long)c.unreadable_bytes);
    for (size_t i = 0; c.segment_fds != NULL && i < c.segments.count; i++)
        if (c.segment_fds[i] >= 0)
            fd_close(&c.segment_fds[i]);
    free(c.segment_fds);
    free(c.segments.numbers);
    free(c.snapshots.numbers);
    free(c.retained.numbers);
    free(c.chunk);
    return code;
}
