/* Verifies retained payloads in the background. They are normally read only after all execution clients have lost
 * blocks, which is too late to discover damage. A damaged payload is removed from the index of retained payloads, so
 * that the event loop fetches it again from a peer.
 *
 * A pass verifies every payload once, and reads a limited number of bytes per second. A file is suspect after the
 * worker has started, or when the file's ctime has changed. Suspect files are verified first, and SUSPECT_SPEEDUP times
 * faster. */
#include "consensus/disk/retention/retained_record.h"
#include "consensus/disk/retention/retention_internal.h"
#include "shared/base/clock.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <sys/stat.h>
#include <unistd.h>

#define ROUND_MS 1000
/* Verification reads only about ROUND_BYTES every ROUND_MS, so that it does not slow down commits. A record counts as
 * at least RECORD_MIN_BYTES, so at most eight small records are read in that time. Verifying 8 GiB thus takes about
 * five hours. */
#define ROUND_BYTES ((uint64_t)512 << 10)
#define RECORD_MIN_BYTES ((uint64_t)64 << 10)
#define SUSPECT_SPEEDUP 16

uint64_t retention_read_ctime(const struct retention *r, uint64_t serial)
{
    char name[NUMBERED_NAME_SIZE];
    struct stat st;
    disk_file_name(serial, RETAINED_SUFFIX, name);
    if (fstatat(r->dir_fd, name, &st, 0) != 0)
        return UINT64_MAX;
    return (uint64_t)st.st_ctim.tv_sec * 1000 * MS_NS + (uint64_t)st.st_ctim.tv_nsec;
}

/* Marks the retained files whose ctime has changed as suspect, so that their checksums are verified first. The ctime
 * reveals that a file was deleted, truncated or overwritten, without reading the file. */
static void find_suspects(struct retention *r)
{
    for (size_t i = 0; i < r->index.count; i++) {
        const uint64_t serial = r->index.files[i].serial;
        if (r->index.files[i].log_first != 0)
            continue;
        pthread_mutex_unlock(&r->mutex);
        const uint64_t changed_ns = retention_read_ctime(r, serial);
        pthread_mutex_lock(&r->mutex);
        struct retained_file *f = retained_index_file(&r->index, serial);
        if (f != NULL && f->changed_ns != changed_ns) {
            f->changed_ns = changed_ns;
            f->unverified = f->count;
            f->is_suspect = true;
        }
    }
}

static bool is_more_urgent(const struct retained_file *f, const struct retained_file *other)
{
    if (!f->is_suspect)
        return false;
    return !other->is_suspect || f->changed_ns > other->changed_ns;
}

/* Returns the next file to verify. Files that another program may have changed (is_suspect) come first, starting with
 * the one that changed last. Then comes the newest file with unverified payloads. Returns NULL if the current pass has
 * verified all payloads. */
static struct retained_file *choose_file(const struct retained_index *x)
{
    struct retained_file *next = NULL;
    for (size_t i = x->count; i-- > 0;) {
        struct retained_file *f = &x->files[i];
        if (f->unverified > 0 && (next == NULL || is_more_urgent(f, next)))
            next = f;
    }
    return next;
}

static void begin_pass(struct retained_index *x)
{
    for (size_t i = 0; i < x->count; i++) {
        x->files[i].unverified = x->files[i].count;
        x->files[i].is_suspect = false;
    }
}

static void begin_round(struct retention *r)
{
    r->scrubbed_ms = clock_mono_ms();
    r->scrub_spent_bytes -= min_u64(r->scrub_spent_bytes, ROUND_BYTES);
    if (choose_file(&r->index) == NULL)
        begin_pass(&r->index);
    find_suspects(r);
}

static void verify_next(struct retention *r, struct retained_file *f)
{
    const struct retained_item item = f->items[--f->unverified];
    const struct retained_file file = *f;
    const uint64_t bytes = (uint64_t)item.len * DISK_BLOCK;
    r->scrub_spent_bytes += max_u64(bytes, RECORD_MIN_BYTES) / (f->is_suspect ? SUSPECT_SPEEDUP : 1);
    pthread_mutex_unlock(&r->mutex);
    const int fd = retention_open_file(r, &file);
    const int rc = fd < 0 ? fd : retained_record_verify(fd, r->salt, (uint64_t)item.at * DISK_BLOCK, bytes);
    if (fd >= 0)
        close(fd);
    pthread_mutex_lock(&r->mutex);
    (void)retention_note_damage(r, file.serial, &item, rc);
}

bool retention_scrub(struct retention *r)
{
    if (r->is_enabled && clock_mono_ms() - r->scrubbed_ms >= ROUND_MS) {
        begin_round(r);
        return true;
    }
    struct retained_file *f = r->scrub_spent_bytes < ROUND_BYTES ? choose_file(&r->index) : NULL;
    if (f != NULL)
        verify_next(r, f);
    return f != NULL;
}
