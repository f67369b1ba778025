/* Verifies retained payloads in the background. They are normally read only after all execution clients have lost
 * blocks, which is too late to find damage. A damaged payload leaves the index, and the loop fetches it again. */
#include "consensus/disk/keeper_internal.h"
#include "consensus/disk/kept_records.h"
#include "shared/base/clock.h"

#include <sys/stat.h>
#include <unistd.h>

#define ROUND_MS 1000
/* A round reads 512 KiB or eight records, so that commits keep the disk. A pass over 8 GiB takes about five hours. */
#define ROUND_BYTES ((uint64_t)512 << 10)
#define RECORD_MIN_BYTES ((uint64_t)64 << 10)
#define SUSPECT_SPEEDUP 16

uint64_t keeper_read_ctime(const struct keeper *k, uint64_t serial)
{
    char name[NUMBERED_NAME_SIZE];
    struct stat st;
    disk_file_name(serial, KEPT_SUFFIX, name);
    if (fstatat(k->dir_fd, name, &st, 0) != 0)
        return UINT64_MAX;
    return (uint64_t)st.st_ctim.tv_sec * 1000 * MS_NS + (uint64_t)st.st_ctim.tv_nsec;
}

/* Deleting, truncating or overwriting a file shows in its ctime, without a read. */
static void find_suspects(struct keeper *k)
{
    for (size_t i = 0; i < k->index.count; i++) {
        const uint64_t serial = k->index.files[i].serial;
        if (k->index.files[i].log_first != 0)
            continue;
        pthread_mutex_unlock(&k->mutex);
        const uint64_t changed_ns = keeper_read_ctime(k, serial);
        pthread_mutex_lock(&k->mutex);
        struct kept_file *f = kept_index_file(&k->index, serial);
        if (f != NULL && f->changed_ns != changed_ns) {
            f->changed_ns = changed_ns;
            f->unverified = f->count;
            f->is_suspect = true;
        }
    }
}

/* Of the suspects, the one that changed last goes first. NULL: the pass is complete. */
static struct kept_file *choose_file(const struct kept_index *x)
{
    struct kept_file *next = NULL;
    for (size_t i = x->count; i-- > 0;) {
        struct kept_file *f = &x->files[i];
        if (f->unverified > 0 &&
            (next == NULL || (f->is_suspect && (!next->is_suspect || f->changed_ns > next->changed_ns))))
            next = f;
    }
    return next;
}

static void begin_round(struct keeper *k)
{
    k->scrubbed_ms = clock_mono_ms();
    k->scrub_debt -= limit_shorter(k->scrub_debt, ROUND_BYTES);
    for (size_t i = choose_file(&k->index) == NULL ? k->index.count : 0; i-- > 0;) {
        k->index.files[i].unverified = k->index.files[i].count;
        k->index.files[i].is_suspect = false;
    }
    find_suspects(k);
}

static void verify_next(struct keeper *k, struct kept_file *f)
{
    const struct kept_item item = f->items[--f->unverified];
    const struct kept_file file = *f;
    const uint64_t bytes = (uint64_t)item.len * DISK_BLOCK;
    k->scrub_debt += limit_longer(bytes, RECORD_MIN_BYTES) / (f->is_suspect ? SUSPECT_SPEEDUP : 1);
    pthread_mutex_unlock(&k->mutex);
    const int fd = keeper_open_file(k, &file);
    const int rc = fd < 0 ? fd : kept_records_verify(fd, k->salt, (uint64_t)item.at * DISK_BLOCK, bytes);
    if (fd >= 0)
        close(fd);
    pthread_mutex_lock(&k->mutex);
    (void)keeper_note_damage(k, file.serial, &item, rc);
}

bool keeper_scrub(struct keeper *k)
{
    if (k->is_on && clock_mono_ms() - k->scrubbed_ms >= ROUND_MS) {
        begin_round(k);
        return true;
    }
    struct kept_file *f = k->scrub_debt < ROUND_BYTES ? choose_file(&k->index) : NULL;
    if (f != NULL)
        verify_next(k, f);
    return f != NULL;
}
