/* The disk thread, which writes the log and the snapshots so that the event loop never waits for them.
 *
 * The event loop queues jobs. The thread runs them in order, and storage_poll reports them in order once they are
 * durable. Appends that have queued up share one write, called a batch (Raft dissertation, section 10.2.2), so that a
 * disk with high latency keeps up with the leader. A snapshot of this server's own state is the one exception to the
 * order: it is written in small pieces, and later log jobs run between the pieces. The event loop cancels jobs that a
 * truncation or a snapshot from the leader has made obsolete.
 *
 * The thread also saves the position of the last entry in the `end` file, by which the next start detects a lost log
 * tail (storage_recover.c). A single entry is reported as durable first, and `end` is saved later, so that commits do
 * not wait for that write. A batch is reported only after `end` covers it.
 *
 * After the first error, nothing more is written. Only a failed snapshot of this server's own state is not fatal,
 * because the log still has the entries.
 */
#include "consensus/disk/disk_thread.h"
#include "consensus/disk/inode_file.h"
#include "consensus/disk/snapshot_file.h"
#include "consensus/disk/storage_internal.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/min_max.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/queue.h>
#include <unistd.h>

/* The longest pause between two pieces of a snapshot. */
#define PIECE_PAUSE_MAX_NS UINT64_C(20000000)
/* An upper bound for the size of a snapshot file's header, membership and table of parts. */
#define SNAPSHOT_EXTRA_BYTES ((uint64_t)40 << 10)
#define IDLE_NS UINT64_C(10000000) /* After this long without a job, the disk counts as idle. */
/* Idle work first saves the `end` file, which records where the log ends. The disk must then stay idle this long before
 * segments_prepare preallocates space for the next writes. */
#define PREPARE_NS UINT64_C(20000000)
#define IDLE_STEP_NS UINT64_C(1000000)     /* The pause between two steps of idle work. */
#define END_PERIOD_NS UINT64_C(1000000000) /* How often the `end` file is saved while the disk is busy. */
/* The disk counts as slow if saving the small `end` file takes SLOW_NS or longer. The writes that are done in idle time
 * (use_idle_time) are then suspended for BACKOFF_FACTOR times the duration of that save, up to BACKOFF_MAX_NS. */
#define SLOW_NS UINT64_C(100000000)
#define BACKOFF_FACTOR 10
#define BACKOFF_MAX_NS UINT64_C(10000000000)

enum job_kind { JOB_APPEND, JOB_TRUNCATE, JOB_SNAPSHOT, JOB_INSTALL };

struct job {
    STAILQ_ENTRY(job) next;
    enum job_kind kind;
    _Atomic bool is_cancelled; /* Set by the event loop when the job has become obsolete. */
    bool may_batch;            /* The job is an append, and the storage format lets appends share one write. */
    uint64_t index;
    struct entry *entry;
    struct snapshot *snapshot;
    int rc; /* The error of a failed JOB_SNAPSHOT, or 0. */
};

STAILQ_HEAD(queue, job);

struct disk {
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    /* The mutex guards the fields below. */
    struct queue waiting; /* Queued jobs. A job stays in this queue while it runs. */
    struct queue done;
    bool stopping;
    bool failed, is_failure_reported;
    int rc;
    char text[STORAGE_TEXT_SIZE];
    uint64_t bytes;
    const char *dir;
    /* Only the disk thread uses the fields below. */
    struct segments *segments;
    struct meta *end;
    uint64_t end_ns;         /* When the `end` file was last saved. */
    uint64_t backoff_end_ns; /* On a slow disk, background writes are suspended until this time. Otherwise it is 0. */
    int dir_fd;
    uint8_t storage_id[STORAGE_UUID_BYTES];
    uint64_t snapshot_bytes;
    uint64_t piece_ns; /* When the write of the current snapshot piece began. */
    int event_fd;
};

static void job_free(struct job *j)
{
    entry_unref(j->entry);
    snapshot_unref(j->snapshot);
    free(j);
}

static void signal_loop(struct disk *d)
{
    uint64_t one = 1;
    ssize_t n = write(d->event_fd, &one, sizeof one);
    (void)n; /* The write can fail only if the eventfd's counter is full, which wakes the event loop anyway. */
}

static void fail(struct disk *d, int rc, const char *what, uint64_t index)
{
    pthread_mutex_lock(&d->mutex);
    if (!d->failed) {
        d->failed = true;
        d->rc = rc;
        snprintf(d->text, sizeof d->text, "%s: %s (entry %" PRIu64 "): %s", d->dir, what, index, err_text(rc));
        signal_loop(d);
    }
    pthread_mutex_unlock(&d->mutex);
}

/* ---- disk thread ---- */

static int save_end(struct disk *d, uint64_t term, uint64_t index, bool is_in_log)
{
    if (d->end->end_term == term && d->end->end_index == index && (d->end->file_term != 0) == is_in_log)
        return 0;
    d->end->file_term = is_in_log ? term : 0;
    d->end->end_term = term;
    d->end->end_index = index;
    int rc = meta_save(d->end);
    if (rc != 0)
        /* After a failed write the file's contents are unknown, so make the next call write it again. */
        d->end->end_index = UINT64_MAX;
    return rc;
}

/* Saves the position of the last log entry in the `end` file. This costs a disk write, so do not call it between
 * writing a single entry and reporting that entry as durable, where it would delay the commit. */
static int save_log_end(struct disk *d)
{
    uint64_t index = d->segments->next - 1, term = segments_term_of(d->segments, index);
    return term != 0 ? save_end(d, term, index, true) : 0;
}

/* Saves the log's last position in the `end` file. If that write was slow, the writes that are done in idle time are
 * suspended for a while. On a slow disk, a new entry that had to wait for one of them could make its block miss the
 * progress deadline. */
static int save_end_and_back_off(struct disk *d)
{
    const uint64_t began_ns = clock_mono_ns();
    const int rc = save_log_end(d);
    d->end_ns = clock_mono_ns();
    const uint64_t took_ns = d->end_ns - began_ns, backoff_ns = BACKOFF_FACTOR * took_ns;
    if (took_ns < SLOW_NS)
        d->backoff_end_ns = 0;
    else
        d->backoff_end_ns = d->end_ns + min_u64(backoff_ns, BACKOFF_MAX_NS);
    return rc;
}

/* Lowers the end of the log that the `end` file records, before the log is truncated. Otherwise the next start would
 * mistake the truncated entries for a lost log tail. */
static int lower_end(struct disk *d, uint64_t from_index)
{
    uint64_t term = segments_term_of(d->segments, from_index - 1);
    if (d->end->configuration_index >= from_index)
        d->end->configuration_index = 0;
    if (d->end->end_index < from_index)
        return 0;
    const bool is_end_unknown = term == 0;
    return is_end_unknown ? save_end(d, 0, 0, false) : save_end(d, term, from_index - 1, true);
}

/* Runs the truncation or append `j`. For an append, `entries` holds the entries of `j` and of the appends queued after
 * it, which may share the write. Returns how many jobs have finished. */
static unsigned write_log(struct disk *d, const struct job *j, struct entry *const *entries, unsigned count)
{
    int rc = 0;
    if (j->kind == JOB_TRUNCATE) {
        rc = lower_end(d, j->index);
        if (rc == 0)
            rc = segments_truncate(d->segments, j->index);
        /* A cancelled append is skipped, because a later job would remove the entry again. */
    } else if (!j->is_cancelled) {
        rc = segments_append_batch(d->segments, j->index, entries, count);
        for (int i = 0; i < rc; i++)
            if (entry_type(entries[i]) == ENTRY_CHANGE)
                d->end->configuration_index = j->index + (unsigned)i;
        /* Several entries that share one write (a batch) are reported as durable only after the `end` file has recorded
         * the new end of the log. Recovery relies on that if it finds an invalid record inside a batch. Beyond the
         * recorded end, such a record is a write torn by a power failure. Before that end, it is damage to entries that
         * may have been reported as durable. */
        const int end_rc = rc > 1 ? save_end_and_back_off(d) : 0;
        if (end_rc != 0)
            rc = end_rc;
    }
    if (rc < 0)
        fail(d, rc, "cannot write the log", j->index);
    return rc > 0 ? (unsigned)rc : 1;
}

/* Moves a job to the `done` queue, or frees it if the disk has failed. The caller holds the mutex. */
static void job_done(struct disk *d, struct job *j)
{
    STAILQ_REMOVE(&d->waiting, j, job, next);
    d->bytes = segments_bytes(d->segments) + d->snapshot_bytes;
    if (d->failed)
        job_free(j);
    else
        STAILQ_INSERT_TAIL(&d->done, j, next);
}

/* Runs a truncation, or an append together with the consecutive appends queued after it. The caller holds the mutex,
 * which is released during the write. */
static void run_log_jobs(struct disk *d, struct job *first)
{
    struct job *jobs[SEGMENT_BATCH_ENTRIES_MAX] = {first};
    struct entry *entries[SEGMENT_BATCH_ENTRIES_MAX] = {first->entry};
    unsigned count = 1;
    for (; count < SEGMENT_BATCH_ENTRIES_MAX; count++) {
        struct job *j = STAILQ_NEXT(jobs[count - 1], next);
        if (j == NULL || !j->may_batch || j->is_cancelled || j->index != first->index + count)
            break;
        jobs[count] = j;
        entries[count] = j->entry;
    }
    pthread_mutex_unlock(&d->mutex);
    const unsigned finished = write_log(d, first, entries, count);
    pthread_mutex_lock(&d->mutex);
    for (unsigned i = 0; i < count && i < finished; i++)
        job_done(d, jobs[i]);
    pthread_mutex_unlock(&d->mutex);
    signal_loop(d); /* Signal outside the lock, or the event loop would wake up only to wait for the mutex. */
    pthread_mutex_lock(&d->mutex);
}

/* Waits for a new job, at most until until_ns. The caller holds the mutex. */
static void wait_until(struct disk *d, uint64_t until_ns)
{
    disk_wait_until(&d->wake, &d->mutex, until_ns);
}

/* Called between two pieces of a snapshot. Runs the queued log jobs, and pauses for as long as the last piece took. The
 * disk is thus free half of the time, which halves the chance that a new entry must wait for a piece. Returns false if
 * the snapshot should be abandoned. */
static bool pause_snapshot(void *ctx)
{
    struct disk *d = ctx;
    uint64_t now = clock_mono_ns();
    uint64_t until = now + min_u64(now - d->piece_ns, PIECE_PAUSE_MAX_NS);
    pthread_mutex_lock(&d->mutex);
    struct job *snapshot = STAILQ_FIRST(&d->waiting);
    while (!d->failed && !snapshot->is_cancelled) {
        struct job *next = STAILQ_NEXT(snapshot, next);
        if (next != NULL && next->snapshot == NULL) {
            run_log_jobs(d, next);
        } else if (next != NULL || d->stopping || clock_mono_ns() >= until) {
            break;
        } else {
            wait_until(d, until);
        }
    }
    bool should_continue = !d->failed && !snapshot->is_cancelled;
    pthread_mutex_unlock(&d->mutex);
    d->piece_ns = clock_mono_ns();
    return should_continue;
}

/* Removes the whole log after a snapshot from the leader has become durable. */
static int replace_log(struct disk *d, const struct snapshot *snapshot)
{
    d->end->configuration_index = snapshot->membership.index;
    const int rc = save_end(d, snapshot->term, snapshot->index, false);
    return rc != 0 ? rc : segments_drop_all(d->segments, hooks_is_enabled(&d->segments->retention));
}

/* Removes the segments below keep_from after a snapshot of this server's own state has become durable. */
static int compact_log(struct disk *d, uint64_t keep_from)
{
    const int rc = save_log_end(d);
    return rc != 0 ? rc : segments_purge(d->segments, keep_from);
}

static void run_snapshot(struct disk *d, struct job *j)
{
    uint64_t newest;
    bool install = j->kind == JOB_INSTALL;
    if (j->is_cancelled) /* A snapshot from the leader, queued later, has superseded this snapshot. */
        return;
    d->piece_ns = clock_mono_ns();
    int rc = snapshot_file_write(d->dir_fd, j->snapshot, install ? NULL : pause_snapshot, d);
    while (hooks_free_space(&d->segments->retention, rc))
        rc = snapshot_file_write(d->dir_fd, j->snapshot, install ? NULL : pause_snapshot, d);
    /* On a full disk, delete the file that is preallocated for the next segment, and retry. The snapshot needs the
     * space more urgently, because it allows old segments to be removed. */
    if (rc == -ENOSPC && segments_release_spare(d->segments, j->snapshot->data_len + SNAPSHOT_EXTRA_BYTES))
        rc = snapshot_file_write(d->dir_fd, j->snapshot, install ? NULL : pause_snapshot, d);
    if (rc == -ECANCELED)
        return; /* A snapshot from the leader has superseded this snapshot, or the disk has failed. */
    if (rc != 0 && !install) {
        j->rc = rc; /* A failed local snapshot is not fatal, because the log still has all entries. */
        (void)snapshot_file_newest(d->dir_fd, &newest, &d->snapshot_bytes);
        return;
    }
    if (rc == 0)
        rc = install ? replace_log(d, j->snapshot) : compact_log(d, j->index);
    if (rc == 0)
        rc = snapshot_file_purge(d->dir_fd);
    if (rc == 0)
        rc = snapshot_file_newest(d->dir_fd, &newest, &d->snapshot_bytes);
    if (rc != 0)
        fail(d, rc, "cannot replace the log by a snapshot", j->snapshot->index);
}

static uint64_t pause_before_step_ns(unsigned step)
{
    if (step == 0)
        return IDLE_NS;
    return step == 1 ? PREPARE_NS : IDLE_STEP_NS;
}

/* Does background work between jobs. While the disk is idle, saves the log's last position in the `end` file, and then
 * preallocates space for the next writes. Each step is one small write, so that a new job never waits long. While the
 * disk is busy, only the `end` file is saved, once a second. The caller holds the mutex. */
static void use_idle_time(struct disk *d)
{
    bool more = true;
    for (unsigned step = 0; more; step++) {
        const uint64_t pause = pause_before_step_ns(step);
        const uint64_t end = d->backoff_end_ns > clock_mono_ns() + pause ? d->backoff_end_ns : clock_mono_ns() + pause;
        while (STAILQ_EMPTY(&d->waiting) && !d->stopping && clock_mono_ns() < end)
            wait_until(d, end);
        bool is_idle = STAILQ_EMPTY(&d->waiting);
        bool is_due = clock_mono_ns() - d->end_ns >= END_PERIOD_NS && clock_mono_ns() >= d->backoff_end_ns;
        if (d->failed || d->stopping || (!is_idle && !is_due))
            return;
        pthread_mutex_unlock(&d->mutex);
        (void)save_end_and_back_off(d);
        if (!is_idle)
            more = false;
        else if (step > 0 && d->backoff_end_ns == 0)
            more = segments_prepare(d->segments);
        pthread_mutex_lock(&d->mutex);
        d->bytes = segments_bytes(d->segments) + d->snapshot_bytes;
    }
}

static void *thread_main(void *arg)
{
    struct disk *d = arg;
    pthread_mutex_lock(&d->mutex);
    for (;;) {
        use_idle_time(d);
        while (STAILQ_EMPTY(&d->waiting) && !d->stopping)
            pthread_cond_wait(&d->wake, &d->mutex);
        struct job *j = STAILQ_FIRST(&d->waiting);
        if (j == NULL)
            break;
        if (d->failed) {
            job_done(d, j);
        } else if (j->snapshot == NULL) {
            run_log_jobs(d, j);
        } else {
            pthread_mutex_unlock(&d->mutex);
            run_snapshot(d, j);
            pthread_mutex_lock(&d->mutex);
            job_done(d, j);
            signal_loop(d);
        }
    }
    bool is_healthy = !d->failed;
    pthread_mutex_unlock(&d->mutex);
    if (is_healthy) {
        (void)save_log_end(d);
        inode_file_renew(d->dir_fd, d->storage_id);
    }
    return NULL;
}

/* ---- event loop ---- */

static void disk_free(struct disk *d)
{
    hooks_stop(&d->segments->retention);
    fd_close(&d->event_fd);
    pthread_cond_destroy(&d->wake);
    pthread_mutex_destroy(&d->mutex);
    free(d);
}

int disk_start(struct storage *s)
{
    uint64_t newest;
    struct disk *d = calloc(1, sizeof *d);
    if (d == NULL)
        return -ENOMEM;
    d->dir = s->dir;
    d->dir_fd = s->dir_fd;
    memcpy(d->storage_id, s->identity.id.uuid, sizeof d->storage_id);
    inode_file_renew(d->dir_fd, d->storage_id);
    d->segments = &s->segments;
    d->end = &s->end;
    STAILQ_INIT(&d->waiting);
    STAILQ_INIT(&d->done);
    pthread_mutex_init(&d->mutex, NULL);
    disk_init_condition(&d->wake);
    d->event_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    int rc = d->event_fd < 0 ? -errno : snapshot_file_newest(d->dir_fd, &newest, &d->snapshot_bytes);
    d->bytes = segments_bytes(d->segments) + d->snapshot_bytes;
    if (rc == 0 && s->start_retention != NULL)
        rc = s->start_retention(s, d->event_fd, &d->segments->retention);
    if (s->identity.version >= IDENTITY_VERSION_RETENTION)
        hooks_enable(&d->segments->retention);
    if (rc == 0)
        rc = disk_start_thread(&d->thread, thread_main, d);
    if (rc != 0) {
        disk_free(d);
        return rc;
    }
    s->disk = d;
    return 0;
}

void disk_stop(struct disk *d)
{
    struct job *j;
    if (d == NULL)
        return;
    pthread_mutex_lock(&d->mutex);
    d->stopping = true;
    pthread_cond_signal(&d->wake);
    pthread_mutex_unlock(&d->mutex);
    pthread_join(d->thread, NULL);
    while ((j = STAILQ_FIRST(&d->done)) != NULL) {
        STAILQ_REMOVE_HEAD(&d->done, next);
        job_free(j);
    }
    disk_free(d);
}

static void submit(struct disk *d, struct job job)
{
    struct job *j = malloc(sizeof *j);
    if (j == NULL) {
        fail(d, -ENOMEM, "cannot queue a write", job.index);
        entry_unref(job.entry);
        snapshot_unref(job.snapshot);
        return;
    }
    *j = job;
    pthread_mutex_lock(&d->mutex);
    STAILQ_INSERT_TAIL(&d->waiting, j, next);
    pthread_mutex_unlock(&d->mutex);
    /* Signal outside the lock, or the disk thread would wake up only to wait for the mutex. */
    pthread_cond_signal(&d->wake);
}

static void cancel_in_queue(struct queue *q, uint64_t from_index, bool snapshots_too)
{
    for (struct job *j = STAILQ_FIRST(q); j != NULL; j = STAILQ_NEXT(j, next))
        if ((j->kind == JOB_APPEND && j->index >= from_index) || (j->kind == JOB_SNAPSHOT && snapshots_too))
            j->is_cancelled = true;
}

static void cancel_jobs(struct disk *d, uint64_t from_index, bool snapshots_too)
{
    pthread_mutex_lock(&d->mutex);
    cancel_in_queue(&d->waiting, from_index, snapshots_too);
    cancel_in_queue(&d->done, from_index, snapshots_too);
    pthread_mutex_unlock(&d->mutex);
}

void storage_append(struct storage *s, uint64_t index, struct entry *e)
{
    const bool may_batch = s->identity.version >= IDENTITY_VERSION_BATCHES;
    submit(s->disk, (struct job){.kind = JOB_APPEND, .may_batch = may_batch, .index = index, .entry = entry_ref(e)});
}

void storage_truncate(struct storage *s, uint64_t from_index)
{
    cancel_jobs(s->disk, from_index, false);
    submit(s->disk, (struct job){.kind = JOB_TRUNCATE, .index = from_index});
}

void storage_save_snapshot(struct storage *s, struct snapshot *snapshot, uint64_t keep_from, bool install)
{
    if (install)
        cancel_jobs(s->disk, 0, true);
    submit(s->disk, (struct job){.kind = install ? JOB_INSTALL : JOB_SNAPSHOT,
                                 .index = keep_from,
                                 .snapshot = snapshot_ref(snapshot)});
}

int storage_fd(const struct storage *s)
{
    return s->disk->event_fd;
}

/* Turns the oldest finished jobs into one storage event. Consecutive appends are merged. Returns false if there is
 * nothing to report. The caller holds the mutex. */
static bool pop_done(struct disk *d, struct storage_event *ret)
{
    for (struct job *j; (j = STAILQ_FIRST(&d->done)) != NULL;) {
        bool is_entry = j->kind == JOB_APPEND && !j->is_cancelled;
        if (!is_entry && ret->kind == STORAGE_ENTRIES_DURABLE)
            break;
        STAILQ_REMOVE_HEAD(&d->done, next);
        if (is_entry) {
            ret->kind = STORAGE_ENTRIES_DURABLE;
            ret->index = j->index;
        } else if (j->snapshot != NULL) {
            ret->kind = j->rc != 0 ? STORAGE_SNAPSHOT_FAILED : STORAGE_SNAPSHOT_DURABLE;
            ret->rc = j->rc;
            ret->snapshot = snapshot_ref(j->snapshot);
        }
        job_free(j);
        if (ret->snapshot != NULL)
            break;
    }
    return ret->kind != 0;
}

/* Gets the disk's failure as a storage event, only once. Returns false if there is none. The caller holds the mutex. */
static bool pop_failure(struct disk *d, struct storage_event *ret)
{
    if (!d->failed || d->is_failure_reported)
        return false;
    d->is_failure_reported = true;
    ret->kind = STORAGE_DISK_FAILED;
    ret->rc = d->rc;
    memcpy(ret->text, d->text, sizeof ret->text);
    return true;
}

int storage_poll(struct storage *s, struct storage_event *ret)
{
    struct disk *d = s->disk;
    uint64_t count;
    memset(ret, 0, sizeof *ret);
    if (s->is_failed)
        return 0;
    pthread_mutex_lock(&d->mutex);
    bool is_found = pop_done(d, ret) || pop_failure(d, ret);
    if (!is_found) {
        ssize_t n = read(d->event_fd, &count, sizeof count);
        (void)n; /* The read only resets the eventfd, and fails harmlessly if the counter is already zero. */
    }
    pthread_mutex_unlock(&d->mutex);
    int rc = is_found && ret->kind != STORAGE_DISK_FAILED ? storage_note_log(s) : 0;
    if (rc != 0) {
        snapshot_unref(ret->snapshot);
        s->is_failed = true;
        *ret = (struct storage_event){.kind = STORAGE_DISK_FAILED, .rc = rc};
        s->text = ret->text;
        storage_report(s, rc, "%s/%s: %s", s->dir, IDENTITY_FILE, err_text(rc));
    }
    return is_found;
}

uint64_t storage_disk_bytes(const struct storage *s)
{
    struct disk *d = s->disk;
    if (d == NULL)
        return segments_bytes(&s->segments);
    pthread_mutex_lock(&d->mutex);
    uint64_t n = d->bytes;
    pthread_mutex_unlock(&d->mutex);
    return n + hooks_disk_bytes(&d->segments->retention);
}
