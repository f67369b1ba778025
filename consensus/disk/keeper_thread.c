/* The keeper's thread. Each step begins and ends with the mutex held, and lets go of it while it uses the disk. So it
 * looks its file up again afterwards. */
#include "consensus/disk/keeper_internal.h"
#include "consensus/disk/kept_records.h"
#include "consensus/disk/segment_scan.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define SCAN_STEP_BYTES ((uint64_t)4 << 20)
/* To free a whole file at once would hold up the log's writes for many milliseconds. */
#define FREE_STEP_BYTES ((uint64_t)2 << 20)
#define FREE_PAUSE_MS 1
#define MEASURE_PERIOD_MS 1000 /* other programs may fill the disk */
#define READS_AHEAD 2          /* answers that the loop has not taken yet; each holds a block in memory */

static void wake_loop(const struct keeper *k)
{
    (void)eventfd_write(k->wake_fd, 1); /* fails only if the loop has unread events already */
}

/* The disk thread may rename a file of the log at any time. */
int keeper_open_file(const struct keeper *k, const struct kept_file *f)
{
    char name[NUMBERED_NAME_SIZE];
    disk_file_name(f->log_first, SEGMENT_SUFFIX, name);
    int fd = f->log_first != 0 ? disk_file_open_direct(k->dir_fd, name, O_RDONLY) : -ENOENT;
    disk_file_name(f->serial, KEPT_SUFFIX, name);
    return fd != -ENOENT ? fd : disk_file_open_direct(k->dir_fd, name, O_RDONLY);
}

static bool is_shortage(int rc)
{
    return rc == -ENOMEM || rc == -EMFILE || rc == -ENFILE;
}

/* ---- reading a block ---- */

static int read_item(const struct keeper *k, const struct kept_file *f, const struct kept_item *item,
                     struct storage_block *read)
{
    struct block_id found;
    int fd = keeper_open_file(k, f);
    if (fd < 0)
        return fd;
    int rc =
        kept_records_read(fd, k->salt, (uint64_t)item->at * DISK_BLOCK, (uint64_t)item->len * DISK_BLOCK, &read->entry);
    fd_close(&fd);
    if (rc != 0 ||
        (k->peek(entry_payload(read->entry), entry_len(read->entry), &found) && block_id_equal(&found, &read->block)))
        return rc;
    entry_unref(read->entry);
    read->entry = NULL;
    return OC_ECORRUPT;
}

bool keeper_note_damage(struct keeper *k, uint64_t serial, const struct kept_item *item, int rc)
{
    struct kept_file *f = kept_index_file(&k->index, serial);
    const uint64_t offset = (uint64_t)item->at * DISK_BLOCK;
    const bool is_gone = rc == -ENOENT;
    size_t i = 0;
    if (rc == 0 || is_shortage(rc) || f == NULL)
        return false;
    while (i < f->count && memcmp(&f->items[i], item, sizeof *item) != 0)
        i++;
    if (i == f->count) /* the log was truncated during the read */
        return false;
    kept_index_forget(&k->index, f, is_gone ? 0 : offset, is_gone ? UINT64_MAX : offset + 1);
    keeper_note_loss(k, is_gone ? f->high : item->number);
    k->damaged_total++;
    wake_loop(k);
    return true;
}

static void read_block(struct keeper *k)
{
    struct storage_block read = k->reads[k->reads_done];
    const struct kept_file *found_file = NULL;
    const struct kept_item *found = kept_index_find(&k->index, &read.block, &found_file);
    if (found != NULL) {
        const struct kept_file file = *found_file;
        const struct kept_item item = *found;
        pthread_mutex_unlock(&k->mutex);
        int rc = read_item(k, &file, &item, &read);
        pthread_mutex_lock(&k->mutex);
        if (keeper_note_damage(k, file.serial, &item, rc))
            return; /* there may be another copy */
    } else {
        keeper_note_loss(k, read.block.number);
    }
    k->reads[k->reads_done++] = read;
    wake_loop(k);
}

/* ---- storing a block ---- */

/* The file for the next fetched block; NULL: out of memory. */
static struct kept_file *find_write_file(struct keeper *k, uint64_t bytes)
{
    struct kept_file *f = kept_index_file(&k->index, k->write_serial);
    if (f != NULL && f->bytes + bytes <= k->segment_bytes)
        return f;
    f = kept_index_add_file(&k->index, k->index.last_serial + 1);
    if (f != NULL) {
        f->is_fetched = true;
        k->write_serial = f->serial;
    }
    return f;
}

static int write_record(const struct keeper *k, uint64_t offset, struct entry *e)
{
    char name[NUMBERED_NAME_SIZE];
    disk_file_name(k->write_serial, KEPT_SUFFIX, name);
    int fd = disk_file_open_direct(k->dir_fd, name, O_WRONLY | (offset == 0 ? O_CREAT : 0));
    int rc = fd < 0 ? fd : kept_records_write(fd, k->salt, offset, e);
    if (fd >= 0)
        fd_close(&fd);
    return rc == 0 && offset == 0 && fsync(k->dir_fd) != 0 ? -errno : rc;
}

static void write_block(struct keeper *k)
{
    struct entry *e = k->writes[0];
    struct block_id block;
    uint64_t bytes = segment_record_bytes(entry_len(e));
    bool has_space = k->free_bytes / 2 > k->segment_bytes + bytes; /* the log comes first */
    struct kept_file *f =
        has_space && k->peek(entry_payload(e), entry_len(e), &block) ? find_write_file(k, bytes) : NULL;
    if (f != NULL) {
        uint64_t offset = f->bytes;
        pthread_mutex_unlock(&k->mutex);
        int rc = write_record(k, offset, e);
        pthread_mutex_lock(&k->mutex);
        f = kept_index_file(&k->index, k->write_serial);
        if (rc == 0 && f != NULL) {
            kept_index_add(&k->index, f, &block, 0, offset, bytes);
            f->bytes += bytes;
            k->free_bytes -= bytes < k->free_bytes ? bytes : k->free_bytes;
        } else {
            k->write_serial = 0;
        }
    }
    entry_unref(e);
    memmove(k->writes, k->writes + 1, --k->write_count * sizeof(struct entry *));
    k->changes++;
    wake_loop(k);
}

/* ---- finding the blocks after a start ---- */

static bool note_record(void *ctx, uint64_t offset, const struct segment_header *h, const uint8_t *start)
{
    struct keeper *k = ctx;
    struct block_id block;
    size_t len = le32toh(h->len), have = DISK_BLOCK - ENTRY_HEADER_BYTES;
    if (h->type != ENTRY_COMMAND || !k->peek(start + ENTRY_HEADER_BYTES, len < have ? len : have, &block))
        return true;
    pthread_mutex_lock(&k->mutex);
    struct kept_file *f = kept_index_file(&k->index, k->scan_serial);
    if (f != NULL && offset + segment_record_bytes(len) <= f->unread) {
        kept_index_add(&k->index, f, &block, le64toh(h->index), offset, segment_record_bytes(len));
        f->is_fetched = h->index == 0;
    }
    pthread_mutex_unlock(&k->mutex);
    return true;
}

/* Returns false if it should be tried again later. */
static bool scan_piece(struct keeper *k, const struct kept_file file)
{
    if (k->scan_serial != file.serial)
        k->scan_at = 0;
    k->scan_serial = file.serial;
    uint64_t to = k->scan_at + SCAN_STEP_BYTES < file.unread ? k->scan_at + SCAN_STEP_BYTES : file.unread;
    pthread_mutex_unlock(&k->mutex);
    int fd = keeper_open_file(k, &file);
    if (fd >= 0) {
        k->scan_at = segment_scan(fd, k->salt, k->scan_at, to, note_record, k);
        close(fd);
    }
    pthread_mutex_lock(&k->mutex);
    if (is_shortage(fd))
        return false;
    struct kept_file *f = kept_index_file(&k->index, file.serial);
    if (f != NULL && (fd < 0 || to >= f->unread)) {
        f->unread = 0;
        k->changes++;
        wake_loop(k);
    }
    return true;
}

/* ---- deleting ---- */

static void delete_file(struct keeper *k, struct kept_file *f)
{
    char name[NUMBERED_NAME_SIZE];
    k->old_bytes = f->bytes <= SEGMENT_FILE_MAX_BYTES ? f->bytes : 0;
    keeper_forget_file(k, f, name);
    pthread_mutex_unlock(&k->mutex);
    k->old_fd = openat(k->dir_fd, name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    (void)unlinkat(k->dir_fd, name, 0);
    wake_loop(k);
    pthread_mutex_lock(&k->mutex);
}

static void free_piece(struct keeper *k)
{
    pthread_mutex_unlock(&k->mutex);
    k->old_bytes = k->old_bytes > FREE_STEP_BYTES ? k->old_bytes - FREE_STEP_BYTES : 0;
    if (k->old_bytes == 0 || ftruncate(k->old_fd, (off_t)k->old_bytes) != 0)
        fd_close(&k->old_fd);
    pthread_mutex_lock(&k->mutex);
}

static void measure_space(struct keeper *k)
{
    pthread_mutex_unlock(&k->mutex);
    uint64_t free_bytes = disk_file_free_bytes(k->dir_fd);
    pthread_mutex_lock(&k->mutex);
    k->free_bytes = free_bytes;
    k->measured_ms = clock_mono_ms();
}

/* Does the most urgent work. Returns how long to rest. */
static uint64_t take_step(struct keeper *k)
{
    struct kept_file *f;
    if (k->reads_done < k->read_count && k->reads_done < READS_AHEAD) {
        read_block(k);
    } else if (k->old_fd < 0 && clock_mono_ms() - k->measured_ms >= MEASURE_PERIOD_MS) {
        measure_space(k);
    } else if (k->write_count > 0) {
        write_block(k);
    } else if ((f = kept_index_unread(&k->index)) != NULL) {
        return scan_piece(k, *f) ? 0 : MEASURE_PERIOD_MS;
    } else if (k->old_fd >= 0) {
        free_piece(k);
        return keeper_choose(k) != NULL ? 0 : FREE_PAUSE_MS;
    } else if ((f = keeper_choose(k)) != NULL) {
        delete_file(k, f);
    } else if (!keeper_scrub(k)) {
        return MEASURE_PERIOD_MS;
    }
    return 0;
}

void *keeper_run(void *keeper)
{
    struct keeper *k = keeper;
    pthread_mutex_lock(&k->mutex);
    while (!k->is_stopping) {
        uint64_t rest_ms = take_step(k);
        if (rest_ms > 0 && !k->is_stopping)
            disk_wait_until(&k->wake, &k->mutex, clock_mono_ns() + rest_ms * 1000000);
    }
    while (k->write_count > 0)
        write_block(k);
    pthread_mutex_unlock(&k->mutex);
    return NULL;
}
