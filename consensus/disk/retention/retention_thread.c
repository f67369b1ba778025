/* The retention thread. Each step begins and ends with the mutex held, and releases it during disk I/O. The disk thread
 * may change the index meanwhile, so a step looks its file up again by serial number after the I/O. */
#include "consensus/disk/retention/retained_record.h"
#include "consensus/disk/retention/retention_internal.h"
#include "consensus/disk/segment_scan.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/io_priority.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define SCAN_STEP_BYTES ((uint64_t)4 << 20)
/* A deleted file shrinks by this much at a time. Freeing it all at once would block the log's writes for many
 * milliseconds. */
#define FREE_STEP_BYTES ((uint64_t)2 << 20)
#define FREE_PAUSE_MS 1
#define MEASURE_PERIOD_MS 1000 /* How often free space is measured, because other programs may fill the disk. */
/* Reading pauses while this many completed reads wait for the event loop, because each holds a block in memory. */
#define READS_AHEAD 2

static void wake_loop(const struct retention *r)
{
    /* The write can fail only if the eventfd's counter is full, which wakes the event loop anyway. */
    (void)eventfd_write(r->wake_fd, 1);
}

/* Opens the file for reading. If it is a log segment, the disk thread may rename it to a retained file at any time. The
 * segment's name is tried first and the retained file's name second, because a rename between the two attempts then
 * cannot make both fail. */
int retention_open_file(const struct retention *r, const struct retained_file *f)
{
    char name[NUMBERED_NAME_SIZE];
    disk_file_name(f->log_first, SEGMENT_SUFFIX, name);
    int fd = f->log_first != 0 ? disk_file_open_direct(r->dir_fd, name, O_RDONLY) : -ENOENT;
    disk_file_name(f->serial, RETAINED_SUFFIX, name);
    return fd != -ENOENT ? fd : disk_file_open_direct(r->dir_fd, name, O_RDONLY);
}

static bool is_shortage(int rc)
{
    return rc == -ENOMEM || rc == -EMFILE || rc == -ENFILE;
}

/* ---- reading a block ---- */

static int read_item(const struct retention *r, const struct retained_file *f, const struct retained_item *item,
                     struct retention_read *read)
{
    struct block_id found;
    int fd = retention_open_file(r, f);
    if (fd < 0)
        return fd;
    int rc = retained_record_read(fd, r->salt, (uint64_t)item->at * DISK_BLOCK, (uint64_t)item->len * DISK_BLOCK,
                                  &read->entry);
    fd_close(&fd);
    if (rc != 0)
        return rc;
    if (r->peek(entry_payload(read->entry), entry_len(read->entry), &found) && block_id_equal(&found, &read->block))
        return 0;
    entry_unref(read->entry);
    read->entry = NULL;
    return OC_ECORRUPT;
}

bool retention_note_damage(struct retention *r, uint64_t serial, const struct retained_item *item, int rc)
{
    struct retained_file *f = retained_index_file(&r->index, serial);
    const uint64_t offset = (uint64_t)item->at * DISK_BLOCK;
    const bool is_gone = rc == -ENOENT;
    size_t i = 0;
    if (rc == 0 || is_shortage(rc) || f == NULL)
        return false;
    while (i < f->count && memcmp(&f->items[i], item, sizeof *item) != 0)
        i++;
    if (i == f->count) /* A log truncation removed the item during the read, so the error does not mean damage. */
        return false;
    if (is_gone) {
        retained_index_forget(&r->index, f, 0, UINT64_MAX);
        retention_note_loss(r, f->high);
    } else {
        retained_index_forget(&r->index, f, offset, offset + 1);
        retention_note_loss(r, item->number);
    }
    r->damaged_total++;
    if (f->log_first != 0)
        r->log_damaged_total++;
    wake_loop(r);
    return true;
}

static void read_block(struct retention *r)
{
    struct retention_read read = r->reads[r->reads_done];
    const struct retained_file *found_file = NULL;
    const struct retained_item *found = retained_index_find(&r->index, &read.block, &found_file);
    if (found != NULL) {
        const struct retained_file file = *found_file;
        const struct retained_item item = *found;
        pthread_mutex_unlock(&r->mutex);
        int rc = read_item(r, &file, &item, &read);
        pthread_mutex_lock(&r->mutex);
        if (retention_note_damage(r, file.serial, &item, rc))
            return; /* The request stays queued, and the next step looks for another copy of the block. */
    } else {
        retention_note_loss(r, read.block.number);
    }
    r->reads[r->reads_done++] = read;
    wake_loop(r);
}

/* ---- storing a block ---- */

/* Returns the file for the next block from retention_store_block, and adds a new one if the current file is full.
 * Returns NULL if out of memory. */
static struct retained_file *find_write_file(struct retention *r, uint64_t bytes)
{
    struct retained_file *f = retained_index_file(&r->index, r->write_serial);
    if (f != NULL && f->bytes + bytes <= r->segment_bytes)
        return f;
    f = retained_index_add_file(&r->index, r->index.last_serial + 1);
    if (f != NULL) {
        f->is_fetched = true;
        r->write_serial = f->serial;
    }
    return f;
}

static int write_record(const struct retention *r, uint64_t offset, struct entry *e)
{
    char name[NUMBERED_NAME_SIZE];
    disk_file_name(r->write_serial, RETAINED_SUFFIX, name);
    int fd = disk_file_open_direct(r->dir_fd, name, O_WRONLY | (offset == 0 ? O_CREAT : 0));
    int rc = fd < 0 ? fd : retained_record_write(fd, r->salt, offset, e);
    if (fd >= 0)
        fd_close(&fd);
    const bool is_new_file = offset == 0;
    if (rc == 0 && is_new_file && fsync(r->dir_fd) != 0)
        return -errno;
    return rc;
}

static void write_block(struct retention *r)
{
    struct entry *e = r->writes[0];
    struct block_id block;
    uint64_t bytes = segment_record_bytes(entry_len(e));
    /* Leave enough free space for the log's next segments. */
    bool has_space = r->free_bytes / 2 > r->segment_bytes + bytes;
    struct retained_file *f =
        has_space && r->peek(entry_payload(e), entry_len(e), &block) ? find_write_file(r, bytes) : NULL;
    if (f != NULL) {
        uint64_t offset = f->bytes;
        pthread_mutex_unlock(&r->mutex);
        int rc = write_record(r, offset, e);
        pthread_mutex_lock(&r->mutex);
        f = retained_index_file(&r->index, r->write_serial);
        if (rc == 0 && f != NULL) {
            retained_index_add(&r->index, f, &block, 0, offset, bytes);
            f->bytes += bytes;
            r->free_bytes -= bytes < r->free_bytes ? bytes : r->free_bytes;
        } else {
            r->write_serial = 0;
        }
    }
    entry_unref(e);
    memmove(r->writes, r->writes + 1, --r->write_count * sizeof(struct entry *));
    r->changes++;
    wake_loop(r);
}

/* ---- scanning the files after a start ---- */

static bool note_record(void *ctx, uint64_t offset, const struct segment_header *h, const uint8_t *start)
{
    struct retention *r = ctx;
    struct block_id block;
    size_t len = le32toh(h->len), have = DISK_BLOCK - ENTRY_HEADER_BYTES;
    if (h->type != ENTRY_COMMAND || !r->peek(start + ENTRY_HEADER_BYTES, len < have ? len : have, &block))
        return true;
    pthread_mutex_lock(&r->mutex);
    struct retained_file *f = retained_index_file(&r->index, r->scan_serial);
    if (f != NULL && offset + segment_record_bytes(len) <= f->unscanned) {
        retained_index_add(&r->index, f, &block, le64toh(h->index), offset, segment_record_bytes(len));
        f->is_fetched = h->index == 0;
    }
    pthread_mutex_unlock(&r->mutex);
    return true;
}

/* Indexes the blocks in the next SCAN_STEP_BYTES of a file. Returns false if memory or descriptors are short, in which
 * case the step must be retried later. */
static bool scan_piece(struct retention *r, const struct retained_file file)
{
    if (r->scan_serial != file.serial)
        r->scan_at = 0;
    r->scan_serial = file.serial;
    uint64_t to = r->scan_at + SCAN_STEP_BYTES < file.unscanned ? r->scan_at + SCAN_STEP_BYTES : file.unscanned;
    pthread_mutex_unlock(&r->mutex);
    int fd = retention_open_file(r, &file);
    if (fd >= 0) {
        r->scan_at = segment_scan(fd, r->salt, r->scan_at, to, note_record, r);
        close(fd);
    }
    pthread_mutex_lock(&r->mutex);
    if (is_shortage(fd))
        return false;
    struct retained_file *f = retained_index_file(&r->index, file.serial);
    if (f != NULL && (fd < 0 || to >= f->unscanned)) {
        f->unscanned = 0;
        r->changes++;
        wake_loop(r);
    }
    return true;
}

/* ---- deleting ---- */

static void delete_file(struct retention *r, struct retained_file *f)
{
    char name[NUMBERED_NAME_SIZE];
    r->old_bytes = f->bytes <= SEGMENT_FILE_MAX_BYTES ? f->bytes : 0;
    retention_forget_file(r, f, name);
    pthread_mutex_unlock(&r->mutex);
    r->old_fd = openat(r->dir_fd, name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    (void)unlinkat(r->dir_fd, name, 0);
    wake_loop(r);
    pthread_mutex_lock(&r->mutex);
}

static void free_piece(struct retention *r)
{
    pthread_mutex_unlock(&r->mutex);
    r->old_bytes = r->old_bytes > FREE_STEP_BYTES ? r->old_bytes - FREE_STEP_BYTES : 0;
    if (r->old_bytes == 0 || ftruncate(r->old_fd, (off_t)r->old_bytes) != 0)
        fd_close(&r->old_fd);
    pthread_mutex_lock(&r->mutex);
}

static void measure_space(struct retention *r)
{
    pthread_mutex_unlock(&r->mutex);
    uint64_t free_bytes = disk_file_free_bytes(r->dir_fd);
    const struct disk_space space = disk_file_measure_space(r->dir_fd);
    pthread_mutex_lock(&r->mutex);
    r->free_bytes = free_bytes;
    r->space = space;
    r->measured_ms = clock_mono_ms();
}

/* Runs one step of the most urgent work. Returns how many milliseconds the thread may sleep afterwards. */
static uint64_t run_step(struct retention *r)
{
    struct retained_file *f;
    if (r->reads_done < r->read_count && r->reads_done < READS_AHEAD) {
        read_block(r);
    } else if (r->old_fd < 0 && clock_mono_ms() - r->measured_ms >= MEASURE_PERIOD_MS) {
        measure_space(r);
    } else if (r->write_count > 0) {
        write_block(r);
    } else if ((f = retained_index_unscanned(&r->index)) != NULL) {
        return scan_piece(r, *f) ? 0 : MEASURE_PERIOD_MS;
    } else if (r->old_fd >= 0) {
        free_piece(r);
        return retention_next_to_delete(r) != NULL ? 0 : FREE_PAUSE_MS;
    } else if ((f = retention_next_to_delete(r)) != NULL) {
        delete_file(r, f);
    } else if (!retention_scrub(r)) {
        return MEASURE_PERIOD_MS;
    }
    return 0;
}

void *retention_run(void *retention)
{
    struct retention *r = retention;
    io_priority_reset(); /* Scans and reads of old payloads must not compete with the log's writes. */
    pthread_mutex_lock(&r->mutex);
    while (!r->is_stopping) {
        uint64_t sleep_ms = run_step(r);
        if (sleep_ms > 0 && !r->is_stopping)
            disk_wait_until(&r->wake, &r->mutex, clock_mono_ns() + sleep_ms * 1000000);
    }
    while (r->write_count > 0)
        write_block(r);
    pthread_mutex_unlock(&r->mutex);
    return NULL;
}
