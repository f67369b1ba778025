/* The parts of retention that run in the event loop and in the disk thread. retention.h explains the design. */
#include "consensus/disk/retention/eviction_note.h"
#include "consensus/disk/retention/retention_internal.h"
#include "consensus/disk/storage_internal.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/min_max.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

/* Retained files with a serial number of at least this are ignored at startup, so that the numbers of new files cannot
 * overflow. */
#define SERIAL_MAX (UINT64_MAX / 2)

/* ---- setup and shutdown ---- */

static int list_files(struct retention *r, const struct segments *log)
{
    char name[NUMBERED_NAME_SIZE];
    struct stat st;
    uint64_t *serials;
    size_t count;
    int rc = disk_file_list(r->dir_fd, RETAINED_SUFFIX, &serials, &count);
    for (size_t i = 0; rc == 0 && i < count && serials[i] < SERIAL_MAX; i++) {
        disk_file_name(serials[i], RETAINED_SUFFIX, name);
        struct retained_file *f = retained_index_add_file(&r->index, serials[i]);
        if (f == NULL)
            rc = -ENOMEM;
        else if (fstatat(r->dir_fd, name, &st, 0) == 0 && S_ISREG(st.st_mode))
            f->bytes = (uint64_t)st.st_size;
        if (f != NULL && f->bytes <= SEGMENT_FILE_MAX_BYTES)
            f->unscanned = f->bytes;
    }
    free(serials);
    for (unsigned i = 0; rc == 0 && i < log->count; i++) {
        struct retained_file *f = retained_index_add_file(&r->index, r->index.last_serial + 1);
        if (f == NULL)
            return -ENOMEM;
        f->log_first = log->list[i].first;
        f->unscanned = log->list[i].end;
    }
    return rc;
}

static void free_retention(struct retention *r)
{
    for (unsigned i = 0; i < r->reads_done; i++)
        entry_unref(r->reads[i].entry);
    retained_index_close(&r->index);
    free(r->batch);
    fd_close(&r->old_fd);
    pthread_cond_destroy(&r->wake);
    pthread_mutex_destroy(&r->mutex);
    free(r);
}

static void unlock_and_wake(struct retention *r)
{
    pthread_mutex_unlock(&r->mutex);
    pthread_cond_signal(&r->wake);
}

static void stop(void *ctx)
{
    struct retention *r = ctx;
    pthread_mutex_lock(&r->mutex);
    r->is_stopping = true;
    unlock_and_wake(r);
    pthread_join(r->thread, NULL);
    free_retention(r);
}

static void enable(void *ctx)
{
    struct retention *r = ctx;
    r->is_enabled = true;
}

static bool is_enabled(void *ctx)
{
    struct retention *r = ctx;
    return r->is_enabled;
}

/* ---- helpers that need the mutex ---- */

uint64_t retention_current_cap(const struct retention *r)
{
    return retention_compute_cap(r->policy.max_bytes, retained_index_bytes(&r->index), r->free_bytes, r->segment_bytes);
}

struct retained_file *retention_next_to_delete(const struct retention *r)
{
    return r->has_policy ? retained_index_next_to_delete(&r->index, &r->policy, retention_current_cap(r)) : NULL;
}

void retention_note_loss(struct retention *r, uint64_t number)
{
    r->lost_number = max_u64(r->lost_number, number);
    r->changes++;
}

void retention_forget_file(struct retention *r, struct retained_file *f, char ret_name[NUMBERED_NAME_SIZE])
{
    disk_file_name(f->serial, RETAINED_SUFFIX, ret_name);
    /* Record the eviction of blocks that were still needed. Before the first retention_set_policy, it is unknown which
     * blocks are needed, so no eviction is recorded. */
    if (r->policy.head != 0)
        r->evicted_number = max_u64(r->evicted_number, retained_file_highest_needed(f, &r->policy));
    if (r->free_bytes < UINT64_MAX - f->bytes)
        r->free_bytes += f->bytes;
    retention_note_loss(r, f->high);
    retained_index_remove_file(&r->index, f);
}

/* ---- hooks for the log (retention_hooks.h) ---- */

static void note_append(void *ctx, uint64_t first, uint64_t offset, uint64_t index, struct entry *e)
{
    struct retention *r = ctx;
    struct block_id block;
    if (entry_type(e) != ENTRY_COMMAND || !r->peek(entry_payload(e), entry_len(e), &block))
        return;
    pthread_mutex_lock(&r->mutex);
    struct retained_file *f = retained_index_log_file(&r->index, first);
    if (f == NULL)
        f = retained_index_add_file(&r->index, r->index.last_serial + 1);
    if (f != NULL) {
        f->log_first = first;
        retained_index_add(&r->index, f, &block, index, offset, segment_record_bytes(entry_len(e)));
    }
    pthread_mutex_unlock(&r->mutex);
}

static void note_truncation(void *ctx, uint64_t first, uint64_t offset)
{
    struct retention *r = ctx;
    pthread_mutex_lock(&r->mutex);
    struct retained_file *f = retained_index_log_file(&r->index, first);
    if (f != NULL && offset == 0) {
        retention_note_loss(r, f->high);
        retained_index_remove_file(&r->index, f);
    } else if (f != NULL) { /* Truncated entries were never applied, so the event loop is not told of a loss. */
        retained_index_forget(&r->index, f, offset, UINT64_MAX);
        f->unscanned = min_u64(f->unscanned, offset);
    }
    pthread_mutex_unlock(&r->mutex);
}

static bool retain_segment(void *ctx, uint64_t first, uint64_t bytes)
{
    struct retention *r = ctx;
    char from[NUMBERED_NAME_SIZE], to[NUMBERED_NAME_SIZE];
    if (!r->is_enabled)
        return false;
    pthread_mutex_lock(&r->mutex);
    struct retained_file *f = retained_index_log_file(&r->index, first);
    uint64_t serial = f != NULL ? f->serial : 0;
    pthread_mutex_unlock(&r->mutex);
    disk_file_name(first, SEGMENT_SUFFIX, from);
    disk_file_name(serial, RETAINED_SUFFIX, to);
    if (serial == 0 || renameat(r->dir_fd, from, r->dir_fd, to) != 0)
        return false;
    uint64_t free_bytes = disk_file_free_bytes(r->dir_fd), changed_ns = retention_read_ctime(r, serial);
    pthread_mutex_lock(&r->mutex);
    /* The lookup cannot fail although the mutex was released, because only this thread, the disk thread, removes log
     * segments from the index. */
    f = retained_index_file(&r->index, serial);
    f->log_first = 0;
    f->bytes = bytes;
    f->changed_ns = changed_ns;
    f->is_policy_current = false;
    r->free_bytes = free_bytes;
    unlock_and_wake(r);
    return true;
}

static bool free_space(void *ctx, int rc)
{
    struct retention *r = ctx;
    char name[NUMBERED_NAME_SIZE];
    if (rc != -ENOSPC && rc != -EDQUOT)
        return false;
    pthread_mutex_lock(&r->mutex);
    struct retained_file *f = retained_index_least_valuable(&r->index, &r->policy);
    bool has_file = f != NULL;
    if (has_file)
        retention_forget_file(r, f, name);
    pthread_mutex_unlock(&r->mutex);
    if (has_file)
        (void)disk_file_remove(r->dir_fd, name);
    return has_file;
}

static uint64_t disk_bytes(void *ctx)
{
    struct retention *r = ctx;
    pthread_mutex_lock(&r->mutex);
    uint64_t bytes = retained_index_bytes(&r->index);
    pthread_mutex_unlock(&r->mutex);
    return bytes;
}

/* ---- event loop ---- */

static struct retention_hooks make_hooks(struct retention *r)
{
    return (struct retention_hooks){.ctx = r,
                                    .stop = stop,
                                    .enable = enable,
                                    .is_enabled = is_enabled,
                                    .note_append = note_append,
                                    .note_truncation = note_truncation,
                                    .retain_segment = retain_segment,
                                    .free_space = free_space,
                                    .disk_bytes = disk_bytes};
}

int retention_start(const struct storage *s, int wake_fd, struct retention_hooks *ret_hooks)
{
    const struct segments *log = &s->segments;
    struct retention *r = calloc(1, sizeof *r);
    if (r == NULL)
        return -ENOMEM;
    r->dir_fd = log->dir_fd;
    r->wake_fd = wake_fd;
    r->salt = log->salt;
    r->segment_bytes = log->segment_bytes;
    r->peek = s->peek;
    r->free_bytes = disk_file_free_bytes(log->dir_fd);
    r->old_fd = -1;
    r->noted_evicted_number = eviction_note_read(r->dir_fd, &r->evicted_number) == 0 ? r->evicted_number : UINT64_MAX;
    pthread_mutex_init(&r->mutex, NULL);
    disk_init_condition(&r->wake);
    int rc = list_files(r, log);
    if (rc == 0)
        rc = disk_start_thread(&r->thread, retention_run, r);
    if (rc == 0)
        *ret_hooks = make_hooks(r);
    else
        free_retention(r);
    return rc;
}

void retention_set_policy(struct storage *s, const struct retention_policy *policy)
{
    struct retention *r = s->segments.retention.ctx;
    pthread_mutex_lock(&r->mutex);
    r->policy = *policy;
    r->has_policy = true;
    for (size_t i = 0; i < r->index.count; i++)
        r->index.files[i].is_policy_current = true;
    if (retention_next_to_delete(r) != NULL || r->evicted_number != r->noted_evicted_number)
        unlock_and_wake(r);
    else
        pthread_mutex_unlock(&r->mutex);
}

struct retention_status retention_poll_status(struct storage *s)
{
    struct retention *r = s->segments.retention.ctx;
    pthread_mutex_lock(&r->mutex);
    const struct retention_status state = {.changes = r->changes,
                                           .lost_number = r->lost_number,
                                           .evicted_number = r->evicted_number,
                                           .damaged_total = r->damaged_total,
                                           .log_damaged_total = r->log_damaged_total,
                                           .block_bytes = r->index.block_bytes,
                                           .file_bytes = retained_index_bytes(&r->index),
                                           .quarantine_bytes = retained_index_quarantine_bytes(&r->index, &r->policy),
                                           .cap_bytes = retention_current_cap(r),
                                           .step_bytes = r->segment_bytes,
                                           .unwritten_bytes = r->write_bytes,
                                           .queued_reads = r->read_count,
                                           .is_loading = retained_index_unscanned(&r->index) != NULL};
    r->lost_number = 0;
    pthread_mutex_unlock(&r->mutex);
    return state;
}

void retention_revise_evicted(struct storage *s, uint64_t changes, uint64_t number)
{
    struct retention *r = s->segments.retention.ctx;
    pthread_mutex_lock(&r->mutex);
    if (r->changes == changes)
        r->evicted_number = number;
    unlock_and_wake(r);
}

struct disk_space retention_disk_space(struct storage *s)
{
    struct retention *r = s->segments.retention.ctx;
    pthread_mutex_lock(&r->mutex);
    const struct disk_space space = r->space;
    pthread_mutex_unlock(&r->mutex);
    return space;
}

uint64_t retention_block_bytes(struct storage *s, const struct block_id *block)
{
    struct retention *r = s->segments.retention.ctx;
    const struct retained_file *f = NULL;
    pthread_mutex_lock(&r->mutex);
    const struct retained_item *item = retained_index_find(&r->index, block, &f);
    const uint64_t bytes = item != NULL ? (uint64_t)item->len * DISK_BLOCK : 0;
    pthread_mutex_unlock(&r->mutex);
    return bytes;
}

int retention_read_block(struct storage *s, const struct block_id *block)
{
    struct retention *r = s->segments.retention.ctx;
    pthread_mutex_lock(&r->mutex);
    bool has_room = r->read_count < RETENTION_READS_MAX;
    if (has_room)
        r->reads[r->read_count++] = (struct retention_read){.block = *block};
    unlock_and_wake(r);
    return has_room ? 0 : OC_EFULL;
}

bool retention_poll_read(struct storage *s, struct retention_read *ret)
{
    struct retention *r = s->segments.retention.ctx;
    pthread_mutex_lock(&r->mutex);
    if (r->reads_done == 0) {
        pthread_mutex_unlock(&r->mutex);
        return false;
    }
    *ret = r->reads[0];
    r->done_bytes -= ret->entry != NULL ? entry_len(ret->entry) : 0;
    if (--r->reads_done > 0)
        (void)eventfd_write(r->wake_fd, 1);
    memmove(r->reads, r->reads + 1, --r->read_count * sizeof r->reads[0]);
    unlock_and_wake(r);
    return true;
}

int retention_store_block(struct storage *s, struct entry *e)
{
    struct retention *r = s->segments.retention.ctx;
    if (!r->is_enabled)
        return OC_EVERSION;
    pthread_mutex_lock(&r->mutex);
    bool has_room = r->write_count < RETENTION_WRITES_MAX;
    if (has_room) {
        r->writes[r->write_count++] = entry_ref(e);
        r->write_bytes += segment_record_bytes(entry_len(e));
    }
    unlock_and_wake(r);
    return has_room ? 0 : OC_EFULL;
}
