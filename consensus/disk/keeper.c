/* What the disk thread and the loop ask of the keeper. */
#include "consensus/disk/keeper_internal.h"
#include "consensus/disk/storage_internal.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

/* Leaves room for all later ones. */
#define SERIAL_MAX (UINT64_MAX / 2)

/* ---- life ---- */

static int list_files(struct keeper *k, const struct segments *log)
{
    char name[NUMBERED_NAME_SIZE];
    struct stat st;
    uint64_t *serials;
    size_t count;
    int rc = disk_file_list(k->dir_fd, KEPT_SUFFIX, &serials, &count);
    for (size_t i = 0; rc == 0 && i < count && serials[i] < SERIAL_MAX; i++) {
        disk_file_name(serials[i], KEPT_SUFFIX, name);
        struct kept_file *f = kept_index_add_file(&k->index, serials[i]);
        if (f == NULL)
            rc = -ENOMEM;
        else if (fstatat(k->dir_fd, name, &st, 0) == 0 && S_ISREG(st.st_mode))
            f->bytes = (uint64_t)st.st_size;
        if (f != NULL && f->bytes <= SEGMENT_FILE_MAX_BYTES)
            f->unread = f->bytes;
    }
    free(serials);
    for (unsigned i = 0; rc == 0 && i < log->count; i++) {
        struct kept_file *f = kept_index_add_file(&k->index, k->index.last_serial + 1);
        if (f == NULL)
            return -ENOMEM;
        f->log_first = log->list[i].first;
        f->unread = log->list[i].end;
    }
    return rc;
}

static void keeper_free(struct keeper *k)
{
    for (unsigned i = 0; i < k->reads_done; i++)
        entry_unref(k->reads[i].entry);
    kept_index_close(&k->index);
    fd_close(&k->old_fd);
    pthread_cond_destroy(&k->wake);
    pthread_mutex_destroy(&k->mutex);
    free(k);
}

static void unlock_and_wake(struct keeper *k)
{
    pthread_mutex_unlock(&k->mutex);
    pthread_cond_signal(&k->wake);
}

static void keeper_stop(void *ctx)
{
    struct keeper *k = ctx;
    pthread_mutex_lock(&k->mutex);
    k->is_stopping = true;
    unlock_and_wake(k);
    pthread_join(k->thread, NULL);
    keeper_free(k);
}

static void keeper_turn_on(void *ctx)
{
    struct keeper *k = ctx;
    k->is_on = true;
}

static bool keeper_is_on(void *ctx)
{
    struct keeper *k = ctx;
    return k->is_on;
}

/* ---- with the mutex held ---- */

uint64_t keeper_limit(const struct keeper *k)
{
    return kept_limit_bytes(k->rule.max_bytes, kept_index_bytes(&k->index), k->free_bytes, k->segment_bytes);
}

struct kept_file *keeper_choose(const struct keeper *k)
{
    return k->has_rule ? kept_index_choose(&k->index, &k->rule, keeper_limit(k)) : NULL;
}

void keeper_note_loss(struct keeper *k, uint64_t number)
{
    k->lost_number = number > k->lost_number ? number : k->lost_number;
    k->changes++;
}

void keeper_forget_file(struct keeper *k, struct kept_file *f, char ret_name[NUMBERED_NAME_SIZE])
{
    disk_file_name(f->serial, KEPT_SUFFIX, ret_name);
    if (k->rule.head != 0) /* before the first rule, it is unknown which blocks are safe */
        k->capped_number = limit_longer(k->capped_number, kept_file_needed(f, &k->rule));
    if (k->free_bytes < UINT64_MAX - f->bytes)
        k->free_bytes += f->bytes;
    keeper_note_loss(k, f->high);
    kept_index_remove_file(&k->index, f);
}

/* ---- the disk thread's side ---- */

static void keeper_note_entry(void *ctx, uint64_t first, uint64_t offset, uint64_t index, struct entry *e)
{
    struct keeper *k = ctx;
    struct block_id block;
    if (entry_type(e) != ENTRY_COMMAND || !k->peek(entry_payload(e), entry_len(e), &block))
        return;
    pthread_mutex_lock(&k->mutex);
    struct kept_file *f = kept_index_log_file(&k->index, first);
    if (f == NULL)
        f = kept_index_add_file(&k->index, k->index.last_serial + 1);
    if (f != NULL) {
        f->log_first = first;
        kept_index_add(&k->index, f, &block, index, offset, segment_record_bytes(entry_len(e)));
    }
    k->changes++;
    pthread_mutex_unlock(&k->mutex);
}

static void keeper_note_cut(void *ctx, uint64_t first, uint64_t offset)
{
    struct keeper *k = ctx;
    pthread_mutex_lock(&k->mutex);
    struct kept_file *f = kept_index_log_file(&k->index, first);
    if (f != NULL && offset == 0) {
        keeper_note_loss(k, f->high);
        kept_index_remove_file(&k->index, f);
    } else if (f != NULL) { /* these entries were never applied */
        kept_index_forget(&k->index, f, offset, UINT64_MAX);
        f->unread = offset < f->unread ? offset : f->unread;
    }
    pthread_mutex_unlock(&k->mutex);
}

static bool keeper_take_file(void *ctx, uint64_t first, uint64_t bytes)
{
    struct keeper *k = ctx;
    char from[NUMBERED_NAME_SIZE], to[NUMBERED_NAME_SIZE];
    if (!k->is_on)
        return false;
    pthread_mutex_lock(&k->mutex);
    struct kept_file *f = kept_index_log_file(&k->index, first);
    uint64_t serial = f != NULL ? f->serial : 0;
    pthread_mutex_unlock(&k->mutex);
    disk_file_name(first, SEGMENT_SUFFIX, from);
    disk_file_name(serial, KEPT_SUFFIX, to);
    if (serial == 0 || renameat(k->dir_fd, from, k->dir_fd, to) != 0)
        return false;
    uint64_t free_bytes = disk_file_free_bytes(k->dir_fd), changed_ns = keeper_read_ctime(k, serial);
    pthread_mutex_lock(&k->mutex);
    f = kept_index_file(&k->index, serial); /* only this thread removes files of the log */
    f->log_first = 0;
    f->bytes = bytes;
    f->changed_ns = changed_ns;
    f->is_judged = false;
    k->free_bytes = free_bytes;
    unlock_and_wake(k);
    return true;
}

static bool keeper_make_room(void *ctx, int rc)
{
    struct keeper *k = ctx;
    char name[NUMBERED_NAME_SIZE];
    if (rc != -ENOSPC && rc != -EDQUOT)
        return false;
    pthread_mutex_lock(&k->mutex);
    struct kept_file *f = kept_index_cheapest(&k->index, &k->rule);
    bool has_file = f != NULL;
    if (has_file)
        keeper_forget_file(k, f, name);
    pthread_mutex_unlock(&k->mutex);
    if (has_file)
        (void)disk_file_remove(k->dir_fd, name);
    return has_file;
}

static uint64_t keeper_bytes(void *ctx)
{
    struct keeper *k = ctx;
    pthread_mutex_lock(&k->mutex);
    uint64_t bytes = kept_index_bytes(&k->index);
    pthread_mutex_unlock(&k->mutex);
    return bytes;
}

/* ---- the loop's side ---- */

static struct retention_hooks make_hooks(struct keeper *k)
{
    return (struct retention_hooks){.ctx = k,
                                    .stop = keeper_stop,
                                    .enable = keeper_turn_on,
                                    .is_enabled = keeper_is_on,
                                    .note_append = keeper_note_entry,
                                    .note_truncation = keeper_note_cut,
                                    .retain_segment = keeper_take_file,
                                    .free_space = keeper_make_room,
                                    .disk_bytes = keeper_bytes};
}

int keeper_start(const struct storage *s, int wake_fd, struct retention_hooks *ret_hooks)
{
    const struct segments *log = &s->segments;
    struct keeper *k = malloc(sizeof *k);
    if (k == NULL)
        return -ENOMEM;
    *k = (struct keeper){.dir_fd = log->dir_fd,
                         .wake_fd = wake_fd,
                         .salt = log->salt,
                         .segment_bytes = log->segment_bytes,
                         .peek = s->peek,
                         .free_bytes = disk_file_free_bytes(log->dir_fd),
                         .old_fd = -1};
    pthread_mutex_init(&k->mutex, NULL);
    disk_init_condition(&k->wake);
    int rc = list_files(k, log);
    if (rc == 0)
        rc = disk_start_thread(&k->thread, keeper_run, k);
    if (rc == 0)
        *ret_hooks = make_hooks(k);
    else
        keeper_free(k);
    return rc;
}

void storage_set_keep_rule(struct storage *s, const struct keep_rule *rule)
{
    struct keeper *k = s->segments.retention.ctx;
    pthread_mutex_lock(&k->mutex);
    k->rule = *rule;
    k->has_rule = true;
    for (size_t i = 0; i < k->index.count; i++)
        k->index.files[i].is_judged = true;
    if (keeper_choose(k) != NULL)
        unlock_and_wake(k);
    else
        pthread_mutex_unlock(&k->mutex);
}

struct kept_state storage_take_kept_state(struct storage *s)
{
    struct keeper *k = s->segments.retention.ctx;
    pthread_mutex_lock(&k->mutex);
    const struct kept_state state = {.changes = k->changes,
                                     .lost_number = k->lost_number,
                                     .capped_number = k->capped_number,
                                     .damaged_total = k->damaged_total,
                                     .block_bytes = k->index.block_bytes,
                                     .file_bytes = kept_index_bytes(&k->index),
                                     .quarantine_bytes = kept_index_quarantine_bytes(&k->index, &k->rule),
                                     .limit_bytes = keeper_limit(k),
                                     .step_bytes = k->segment_bytes,
                                     .is_loading = kept_index_unread(&k->index) != NULL,
                                     .is_writing = k->write_count > 0};
    k->lost_number = 0;
    pthread_mutex_unlock(&k->mutex);
    return state;
}

bool storage_has_block(struct storage *s, const struct block_id *block)
{
    struct keeper *k = s->segments.retention.ctx;
    pthread_mutex_lock(&k->mutex);
    bool has = kept_index_has(&k->index, block);
    pthread_mutex_unlock(&k->mutex);
    return has;
}

int storage_read_block(struct storage *s, const struct block_id *block)
{
    struct keeper *k = s->segments.retention.ctx;
    pthread_mutex_lock(&k->mutex);
    bool has_room = k->read_count < KEEPER_READS_MAX;
    if (has_room)
        k->reads[k->read_count++] = (struct storage_block){.block = *block};
    unlock_and_wake(k);
    return has_room ? 0 : OC_EFULL;
}

bool storage_take_block(struct storage *s, struct storage_block *ret)
{
    struct keeper *k = s->segments.retention.ctx;
    pthread_mutex_lock(&k->mutex);
    if (k->reads_done == 0) {
        pthread_mutex_unlock(&k->mutex);
        return false;
    }
    *ret = k->reads[0];
    if (--k->reads_done > 0)
        (void)eventfd_write(k->wake_fd, 1);
    memmove(k->reads, k->reads + 1, --k->read_count * sizeof k->reads[0]);
    unlock_and_wake(k);
    return true;
}

int storage_keep_block(struct storage *s, struct entry *e)
{
    struct keeper *k = s->segments.retention.ctx;
    if (!k->is_on)
        return OC_EVERSION;
    pthread_mutex_lock(&k->mutex);
    bool has_room = k->write_count < KEEPER_WRITES_MAX;
    if (has_room)
        k->writes[k->write_count++] = entry_ref(e);
    unlock_and_wake(k);
    return has_room ? 0 : OC_EFULL;
}
