/* The retention thread. Each step begins and ends with the mutex held, and releases it during disk I/O. The disk thread
 * may change the index meanwhile, so a step looks its file up again by serial number after the I/O. */
#include "consensus/disk/retention/eviction_note.h"
#include "consensus/disk/retention/retained_record.h"
#include "consensus/disk/retention/retention_internal.h"
#include "consensus/disk/segment_scan.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/io_priority.h"
#include "shared/base/min_max.h"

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
/* A read or write of several records ends at this size. A larger one would hold up the log's writes. Reading also
 * pauses while this much waits in memory for the event loop. */
#define BATCH_BYTES ((uint64_t)2 << 20)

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

/* Records pass through one buffer of a huge page, which a virtual disk moves several times faster than their own small
 * pages. Returns false if out of memory, in which case they are moved one by one. */
static bool has_batch_buffer(struct retention *r)
{
    if (r->batch == NULL)
        r->batch = disk_file_alloc_buffer(BATCH_BYTES);
    return r->batch != NULL;
}

/* ---- reading blocks ---- */

/* The next queued reads, as far as their records follow each other in one file. */
struct read_batch {
    struct retained_file file;
    struct retained_item first;
    unsigned count;
    uint64_t total_bytes;
    struct retention_read reads[RETENTION_READS_MAX];
    uint64_t bytes[RETENTION_READS_MAX];
};

static void plan_reads(const struct retention *r, struct read_batch *b)
{
    b->total_bytes = 0;
    for (b->count = 0; r->reads_done + b->count < r->read_count; b->count++) {
        const struct retained_file *f = NULL;
        b->reads[b->count] = r->reads[r->reads_done + b->count];
        const struct retained_item *item = retained_index_find(&r->index, &b->reads[b->count].block, &f);
        if (item == NULL)
            return;
        b->bytes[b->count] = (uint64_t)item->len * DISK_BLOCK;
        if (b->count == 0) {
            b->file = *f;
            b->first = *item;
        } else if (f->serial != b->file.serial || item->at != b->first.at + b->total_bytes / DISK_BLOCK ||
                   b->total_bytes + b->bytes[b->count] > BATCH_BYTES) {
            return;
        }
        b->total_bytes += b->bytes[b->count];
    }
}

/* Drops the entry of a successful read if it is not the requested block. */
static int check_block(const struct retention *r, struct retention_read *read)
{
    struct block_id found;
    if (r->peek(entry_payload(read->entry), entry_len(read->entry), &found) && block_id_equal(&found, &read->block))
        return 0;
    entry_unref(read->entry);
    return OC_ECORRUPT;
}

/* Returns how many of the batch's first blocks were read, or the error of the first one. If the records cannot be read
 * together, the first is read alone, so that an error is blamed on the right block. */
static int read_batch(struct retention *r, struct read_batch *b)
{
    const uint64_t offset = (uint64_t)b->first.at * DISK_BLOCK;
    int fd = retention_open_file(r, &b->file), rc = 0;
    if (fd < 0)
        return fd;
    const bool has_all = b->count > 1 && has_batch_buffer(r) && fd_pread_all(fd, r->batch, b->total_bytes, offset) == 0;
    unsigned count = 0;
    for (uint64_t at = 0; count < (has_all ? b->count : 1); at += b->bytes[count++]) {
        struct retention_read *read = &b->reads[count];
        rc = has_all ? retained_record_copy(r->batch + at, r->salt, b->bytes[count], &read->entry)
                     : retained_record_read(fd, r->salt, offset, b->bytes[count], &read->entry);
        if (rc == 0)
            rc = check_block(r, read);
        if (rc != 0)
            break;
    }
    fd_close(&fd);
    return count > 0 ? (int)count : rc;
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

static void read_blocks(struct retention *r)
{
    struct read_batch b;
    int count = 0;
    plan_reads(r, &b);
    if (b.count == 0) {
        retention_note_loss(r, r->reads[r->reads_done].block.number);
    } else {
        pthread_mutex_unlock(&r->mutex);
        count = read_batch(r, &b);
        pthread_mutex_lock(&r->mutex);
        if (count < 0 && retention_note_damage(r, b.file.serial, &b.first, count))
            return; /* The request stays queued, and the next step looks for another copy of the block. */
    }
    for (int i = 0; i < count; i++) {
        r->reads[r->reads_done++] = b.reads[i];
        r->done_bytes += entry_len(b.reads[i].entry);
    }
    if (count <= 0)
        r->reads_done++;
    wake_loop(r);
}

/* ---- storing blocks ---- */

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

/* The event loop only appends to `writes`, so its first entries may be read without the mutex. */
static int write_records(const struct retention *r, uint64_t offset, unsigned count)
{
    char name[NUMBERED_NAME_SIZE];
    size_t total = 0, bytes;
    const uint8_t *record = NULL;
    for (unsigned i = 0; i < count; i++, total += bytes) {
        record = retained_record_seal(r->salt, r->writes[i], &bytes);
        if (count > 1)
            memcpy(r->batch + total, record, bytes);
    }
    disk_file_name(r->write_serial, RETAINED_SUFFIX, name);
    int fd = disk_file_open_direct(r->dir_fd, name, O_WRONLY | (offset == 0 ? O_CREAT : 0));
    int rc = fd < 0 ? fd : disk_file_write_at(fd, count > 1 ? r->batch : record, total, offset);
    if (fd >= 0)
        fd_close(&fd);
    const bool is_new_file = offset == 0;
    if (rc == 0 && is_new_file && fsync(r->dir_fd) != 0)
        return -errno;
    return rc;
}

static uint64_t queued_bytes(const struct retention *r, unsigned i)
{
    return segment_record_bytes(entry_len(r->writes[i]));
}

static void index_writes(struct retention *r, struct retained_file *f, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct block_id block;
        if (r->peek(entry_payload(r->writes[i]), entry_len(r->writes[i]), &block))
            retained_index_add(&r->index, f, &block, 0, f->bytes, queued_bytes(r, i));
        f->bytes += queued_bytes(r, i);
        r->free_bytes = saturating_sub(r->free_bytes, queued_bytes(r, i));
    }
}

/* Writes as many of the queued blocks as the current file and one batch have room for. They share one sync. */
static void write_blocks(struct retention *r)
{
    uint64_t bytes = queued_bytes(r, 0);
    unsigned count = 1;
    /* Leave enough free space for the log's next segments. */
    struct retained_file *f = r->free_bytes / 2 > r->segment_bytes + bytes ? find_write_file(r, bytes) : NULL;
    if (f != NULL) {
        const uint64_t offset = f->bytes, room = min_u64(BATCH_BYTES, saturating_sub(r->segment_bytes, offset));
        while (count < r->write_count && bytes + queued_bytes(r, count) <= room && has_batch_buffer(r))
            bytes += queued_bytes(r, count++);
        pthread_mutex_unlock(&r->mutex);
        const int rc = write_records(r, offset, count);
        pthread_mutex_lock(&r->mutex);
        f = retained_index_file(&r->index, r->write_serial);
        if (rc == 0 && f != NULL)
            index_writes(r, f, count);
        else
            r->write_serial = 0;
    }
    for (unsigned i = 0; i < count; i++)
        entry_unref(r->writes[i]);
    r->write_count -= count;
    r->write_bytes -= bytes;
    memmove(r->writes, r->writes + count, r->write_count * sizeof(struct entry *));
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

static bool is_note_due(const struct retention *r)
{
    return r->is_enabled && r->has_policy && r->evicted_number != r->noted_evicted_number &&
           (r->note_failed_ms == 0 || clock_mono_ms() - r->note_failed_ms >= MEASURE_PERIOD_MS);
}

static void write_note(struct retention *r)
{
    const uint64_t number = r->evicted_number;
    pthread_mutex_unlock(&r->mutex);
    const int rc = eviction_note_write(r->dir_fd, number);
    pthread_mutex_lock(&r->mutex);
    if (rc == 0)
        r->noted_evicted_number = number;
    r->note_failed_ms = rc == 0 ? 0 : clock_mono_ms();
}

/* The note comes first, so that neither a crash nor a backup finds the payloads gone without it. */
static void delete_file(struct retention *r, struct retained_file *f)
{
    char name[NUMBERED_NAME_SIZE];
    r->old_bytes = f->bytes <= SEGMENT_FILE_MAX_BYTES ? f->bytes : 0;
    retention_forget_file(r, f, name);
    if (is_note_due(r))
        write_note(r);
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
    free(r->batch); /* An idle member does without it, and a busy one loses little by allocating it once a second. */
    r->batch = NULL;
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
    if (r->reads_done < r->read_count && r->done_bytes < BATCH_BYTES) {
        read_blocks(r);
    } else if (r->old_fd < 0 && clock_mono_ms() - r->measured_ms >= MEASURE_PERIOD_MS) {
        measure_space(r);
    } else if (is_note_due(r)) {
        write_note(r);
    } else if (r->write_count > 0 && retention_next_to_delete(r) == NULL) { /* A fetch must not outrun the cap. */
        write_blocks(r);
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
        write_blocks(r);
    pthread_mutex_unlock(&r->mutex);
    return NULL;
}
