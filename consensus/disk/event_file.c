#include "consensus/disk/event_file.h"

#include "consensus/disk/disk_file.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/io_priority.h"
#include "shared/base/log.h"
#include "shared/config/worker_config.h"
#include "shared/events/event_ring.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The longest time that the writer thread sleeps. A new event wakes it earlier. */
#define WAIT_MS 1000
#define SYNC_AFTER_MS 1000
#define RETRY_MS 10000
#define STOP_LIMIT_MS 1000

struct event_file {
    pthread_t thread;
    struct event_reader *ring;
    char path[PATH_MAX];
    _Atomic bool stopping;
    /* Only the event file's thread uses the fields below. */
    int fd; /* The event file, or -1 if it is not open. */
    uint64_t copied;
    uint64_t dirty_ms; /* When the first unsynced record was written, or 0 if all are synced. */
    uint64_t retry_ms; /* When to reopen the file after an error. */
    bool has_warned;
};

static void fail(struct event_file *f, int rc)
{
    fd_close(&f->fd);
    f->dirty_ms = 0;
    f->retry_ms = clock_mono_ms() + RETRY_MS;
    if (f->has_warned)
        return;
    f->has_warned = true;
    LOG_WARN("Events are kept in memory only: their file cannot be written", LOG_S("file", f->path), LOG_E(rc));
}

/* Makes the file equal to the ring. `image` has the file's contents. Only the slots that differ are written, because
 * commits share the disk with this file. */
static int write_differences(struct event_file *f, const uint8_t *image)
{
    const unsigned slots = event_reader_slots(f->ring);
    const uint64_t newest = event_reader_newest(f->ring), oldest = newest > slots ? newest - slots + 1 : 1;
    int rc = 0;
    for (uint64_t sequence = oldest; sequence < oldest + slots && rc == 0; sequence++) {
        const size_t offset = (event_slot_of(sequence, slots) + 1) * EVENT_RECORD_BYTES;
        struct event_record r;
        if (event_reader_get(f->ring, sequence, &r) != 0)
            memset(&r, 0, sizeof r);
        if (memcmp(image + offset, (const uint8_t *)&r, sizeof r) != 0)
            rc = disk_file_write_at(f->fd, &r, sizeof r, offset);
    }
    f->copied = newest;
    return rc;
}

/* Checks the header and size of an existing event file. Returns 0, OC_EVERSION or OC_ECORRUPT. */
static int check_file(int fd, unsigned slots)
{
    unsigned char header[EVENT_RECORD_BYTES];
    struct stat st;
    if (fd < 0 || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) || fd_pread_all(fd, header, sizeof header, 0) != 0)
        return OC_ECORRUPT;
    int rc = event_header_check(header, slots);
    return rc == 0 && (uint64_t)st.st_size != EVENT_FILE_BYTES_FOR(slots) ? OC_ECORRUPT : rc;
}

/* Writes the whole ring to the file. A valid file is overwritten in place, which works even on a full disk. A missing
 * or damaged file is replaced atomically. A file from a later release is left untouched. */
static int write_file(struct event_file *f, uint8_t *image)
{
    char temporary[PATH_MAX + 8];
    const unsigned slots = event_reader_slots(f->ring);
    const size_t bytes = EVENT_FILE_BYTES_FOR(slots);
    /* O_NONBLOCK prevents a hang if the path is a named pipe. */
    f->fd = open(f->path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (f->fd < 0 && errno != ENOENT)
        return -errno;
    int rc = check_file(f->fd, slots);
    if (rc == OC_EVERSION)
        return rc;
    bool is_new = rc != 0 || fd_pread_all(f->fd, image, bytes, 0) != 0;
    if (is_new) {
        fd_close(&f->fd);
        snprintf(temporary, sizeof temporary, "%s.tmp", f->path);
        f->fd = open(temporary, O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0640);
        if (f->fd < 0)
            return -errno;
        memset(image, 0, bytes);
        event_header_make(image, slots);
        rc = -posix_fallocate(f->fd, 0, (off_t)bytes);
    }
    if (rc == 0 && is_new)
        rc = disk_file_write_at(f->fd, image, EVENT_RECORD_BYTES, 0);
    if (rc == 0)
        rc = write_differences(f, image);
    if (rc == 0 && (fdatasync(f->fd) < 0 || (is_new && rename(temporary, f->path) < 0)))
        rc = -errno;
    if (rc < 0 && is_new)
        (void)unlink(temporary);
    return rc;
}

static void open_file(struct event_file *f)
{
    uint8_t *image = malloc(EVENT_FILE_BYTES_FOR(event_reader_slots(f->ring)));
    int rc = image == NULL ? -ENOMEM : write_file(f, image);
    free(image);
    if (rc < 0)
        fail(f, rc);
    else
        f->has_warned = false;
}

static void copy(struct event_file *f)
{
    uint64_t newest = event_reader_newest(f->ring);
    struct event_record r;
    const unsigned slots = event_reader_slots(f->ring);
    if (f->copied + slots < newest)
        f->copied = newest - slots; /* The ring has already overwritten the older records. */
    while (f->copied < newest) {
        uint64_t sequence = f->copied + 1;
        int rc = 0;
        if (event_reader_get(f->ring, sequence, &r) == 0)
            rc = disk_file_write_at(f->fd, &r, sizeof r, (event_slot_of(sequence, slots) + 1) * EVENT_RECORD_BYTES);
        if (rc < 0) {
            fail(f, rc);
            return;
        }
        f->copied = sequence;
        if (f->dirty_ms == 0)
            f->dirty_ms = clock_mono_ms();
    }
}

static void sync_when_due(struct event_file *f)
{
    if (f->dirty_ms == 0 || (clock_mono_ms() < f->dirty_ms + SYNC_AFTER_MS && !f->stopping))
        return;
    f->dirty_ms = 0;
    if (fdatasync(f->fd) < 0)
        fail(f, -errno);
}

static void *run(void *ctx)
{
    struct event_file *f = ctx;
    bool last;
    io_priority_reset(); /* No commit waits for the event file. */
    do {
        last = f->stopping; /* Read the flag first, so that the events are copied once more after a stop request. */
        if (f->fd < 0 && (last || clock_mono_ms() >= f->retry_ms))
            open_file(f);
        if (f->fd >= 0)
            copy(f);
        if (f->fd >= 0)
            sync_when_due(f);
        if (!last)
            event_reader_wait(f->ring, f->fd >= 0 ? f->copied : UINT64_MAX, WAIT_MS);
    } while (!last);
    return NULL;
}

struct event_file *event_file_start(int ring_fd, const char *path)
{
    struct event_file *f = calloc(1, sizeof *f);
    sigset_t all, old;
    if (f == NULL)
        return NULL;
    f->fd = -1;
    snprintf(f->path, sizeof f->path, "%s", path);
    f->ring = event_reader_open(ring_fd);
    if (f->ring == NULL) {
        free(f);
        return NULL;
    }
    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &old);
    int rc = pthread_create(&f->thread, NULL, run, f);
    (void)pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (rc != 0) {
        event_reader_close(f->ring);
        free(f);
        errno = rc;
        return NULL;
    }
    return f;
}

void event_file_stop(struct event_file *f)
{
    if (f == NULL)
        return;
    f->stopping = true;
    for (unsigned waited_ms = 0; waited_ms < STOP_LIMIT_MS; waited_ms++) {
        event_reader_wake(f->ring); /* Repeat the wake-up, because the thread may be just about to sleep. */
        if (pthread_tryjoin_np(f->thread, NULL) == 0) {
            event_reader_close(f->ring);
            fd_close(&f->fd);
            free(f);
            return;
        }
        (void)usleep(1000);
    }
    /* The thread is blocked in disk I/O. Detach it and leak the memory that it uses, because the process is about to
     * exit. */
    (void)pthread_detach(f->thread);
    LOG_WARN("The last events could not be written in time", LOG_S("file", f->path));
}

/* Appends an event to a file of a stopped conductor: loads the file into a temporary ring buffer, adds the
 * record, and lets a short-lived thread write the ring back. */
static void append(const char *storage_dir, const char *suffix, struct event_record *r)
{
    struct event_ring *ring = event_ring_new();
    char path[CONFIG_PATH_SIZE + sizeof HISTORY_FILE_SUFFIX];
    size_t dir_len = strlen(storage_dir);
    uint8_t *image = malloc(EVENT_FILE_BYTES);
    while (dir_len > 1 && storage_dir[dir_len - 1] == '/')
        dir_len--;
    if (ring == NULL || image == NULL)
        goto out;
    snprintf(path, sizeof path, "%.*s%s", (int)dir_len, storage_dir, suffix);
    if (disk_file_read(AT_FDCWD, path, image, EVENT_FILE_BYTES) == 0)
        (void)event_ring_load(ring, image, EVENT_FILE_BYTES);
    r->mono_ns = clock_mono_ns();
    r->wall_ms = clock_wall_ms();
    r->repeats = 1;
    (void)event_ring_put(ring, r);
    event_file_stop(event_file_start(event_ring_fd(ring), path));
out:
    free(image);
    event_ring_free(ring);
}

void event_file_append(const char *storage_dir, struct event_record *r)
{
    append(storage_dir, EVENT_FILE_SUFFIX, r);
    if (event_belongs_in_history(r))
        append(storage_dir, HISTORY_FILE_SUFFIX, r);
}
