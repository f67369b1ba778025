/* The disk thread runs the queued jobs in order and reports them in order. Appends that have queued up share one write,
 * so that a disk with a high latency keeps up with the leader. A snapshot of this server's own state is out of order:
 * it is written in small pieces, with log jobs in between. The loop can void jobs that a truncation or a snapshot from
 * the leader has made obsolete. After the first error nothing more is written, except that a failed snapshot of the own
 * state leaves the log usable. */
#include "consensus/disk/disk_thread.h"
#include "consensus/disk/snapshot_file.h"
#include "consensus/disk/storage_internal.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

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
/* The most that a snapshot file contains besides its data. */
#define SNAPSHOT_EXTRA_BYTES ((uint64_t)40 << 10)
#define IDLE_NS UINT64_C(10000000)         /* after this long without a job the disk is idle */
#define PREPARE_NS UINT64_C(20000000)      /* after this much longer, a burst of entries is over */
#define IDLE_STEP_NS UINT64_C(1000000)     /* between two steps of idle work */
#define END_PERIOD_NS UINT64_C(1000000000) /* how often a busy disk saves the end of the log */
/* If saving the end of the log takes this long, the disk is slow. It then rests from such work for ten times as long.
 */
#define SLOW_NS UINT64_C(100000000)
#define BACKOFF_FACTOR 10
#define BACKOFF_MAX_NS UINT64_C(10000000000)

enum job_kind { JOB_APPEND, JOB_TRUNCATE, JOB_SNAPSHOT, JOB_INSTALL };

struct job {
    STAILQ_ENTRY(job) next;
    enum job_kind kind;
    _Atomic bool is_cancelled; /* the result is no longer needed */
    bool may_batch;            /* an append that the storage format allows in a batch */
    uint64_t index;
    struct entry *entry;
    struct snapshot *snapshot;
    int rc; /* why this snapshot was not written */
};

STAILQ_HEAD(queue, job);

struct disk {
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    /* guarded by mutex */
    struct queue waiting; /* running jobs stay in front; during a snapshot, the log jobs behind it may run too */
    struct queue done;
    bool stopping;
    bool failed, is_failure_reported;
    int rc;
    char text[STORAGE_TEXT_SIZE];
    uint64_t bytes;
    const char *dir;
    /* used by the thread: */
    struct segments *segments;
    struct meta *end;
    uint64_t end_ns;         /* when `end` was last saved */
    uint64_t backoff_end_ns; /* a slow disk does only jobs until then; 0: it is not slow */
    int dir_fd;
    uint64_t snapshot_bytes;
    uint64_t piece_ns; /* when the current piece of a snapshot was begun */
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
    (void)n; /* fails only if the loop has unread events already */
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

/* ---- the thread ---- */

static int save_end(struct disk *d, uint64_t term, uint64_t index, bool is_in_log)
{
    if (d->end->end_term == term && d->end->end_index == index && (d->end->file_term != 0) == is_in_log)
        return 0;
    d->end->file_term = is_in_log ? term : 0;
    d->end->end_term = term;
    d->end->end_index = index;
    int rc = meta_save(d->end);
    if (rc != 0)
        d->end->end_index = UINT64_MAX; /* the file's contents are unknown: save it again next time */
    return rc;
}

/* Costs a disk write. So never call it between writing a single entry and reporting it. */
static int save_log_end(struct disk *d)
{
    uint64_t index = d->segments->next - 1, term = segments_term_of(d->segments, index);
    return term != 0 ? save_end(d, term, index, true) : 0;
}

/* On a slow disk, an entry that waits behind another write makes its block late. */
static int save_end_and_back_off(struct disk *d)
{
    const uint64_t began_ns = clock_mono_ns();
    const int rc = save_log_end(d);
    d->end_ns = clock_mono_ns();
    const uint64_t took_ns = d->end_ns - began_ns, backoff_ns = BACKOFF_FACTOR * took_ns;
    d->backoff_end_ns = took_ns < SLOW_NS ? 0 : d->end_ns + (backoff_ns < BACKOFF_MAX_NS ? backoff_ns : BACKOFF_MAX_NS);
    return rc;
}

/* Before a truncation: the next start must not miss the entries that it removes. */
static int lower_end(struct disk *d, uint64_t from_index)
{
    uint64_t term = segments_term_of(d->segments, from_index - 1);
    if (d->end->configuration_index >= from_index)
        d->end->configuration_index = 0;
    return d->end->end_index >= from_index ? save_end(d, term, term != 0 ? from_index - 1 : 0, term != 0) : 0;
}

/* `entries` are those of j and of the appends behind it. Returns how many jobs are finished. */
static unsigned write_log(struct disk *d, const struct job *j, struct entry *const *entries, unsigned count)
{
    int rc = 0;
    if (j->kind == JOB_TRUNCATE) {
        rc = lower_end(d, j->index);
        if (rc == 0)
            rc = segments_truncate(d->segments, j->index);
    } else if (!j->is_cancelled) { /* a later job removes a void entry anyway */
        rc = segments_append_batch(d->segments, j->index, entries, count);
        for (int i = 0; i < rc; i++)
            if (entry_type(entries[i]) == ENTRY_CHANGE)
                d->end->configuration_index = j->index + (unsigned)i;
        /* A power failure can leave a gap inside a batch, and so can later damage to acknowledged entries. Recovery
         * tells them apart by `end`, so a batch is reported only once `end` covers it. */
        const int end_rc = rc > 1 ? save_end_and_back_off(d) : 0;
        rc = end_rc != 0 ? end_rc : rc;
    }
    if (rc < 0)
        fail(d, rc, "cannot write the log", j->index);
    return rc > 0 ? (unsigned)rc : 1;
}

/* With the mutex held. */
static void job_done(struct disk *d, struct job *j)
{
    STAILQ_REMOVE(&d->waiting, j, job, next);
    d->bytes = segments_bytes(d->segments) + d->snapshot_bytes;
    if (d->failed)
        job_free(j);
    else
        STAILQ_INSERT_TAIL(&d->done, j, next);
}

/* Runs a truncation, or an append together with those behind it. With the mutex held, which it releases meanwhile. */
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
    signal_loop(d); /* after unlocking, or the loop would wake up just to wait for the mutex */
    pthread_mutex_lock(&d->mutex);
}

/* With the mutex held. Waits for a job, but no longer than until_ns. */
static void wait_until(struct disk *d, uint64_t until_ns)
{
    disk_wait_until(&d->wake, &d->mutex, until_ns);
}

/* Called between two pieces of a snapshot. Runs waiting log jobs, and pauses for as long as the last piece took: the
 * log gets the disk half of the time, because a job may come just after a piece was begun. Returns false if the
 * snapshot should be abandoned. */
static bool pause_snapshot(void *ctx)
{
    struct disk *d = ctx;
    uint64_t now = clock_mono_ns();
    uint64_t until = now + (now - d->piece_ns < PIECE_PAUSE_MAX_NS ? now - d->piece_ns : PIECE_PAUSE_MAX_NS);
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

static void run_snapshot(struct disk *d, struct job *j)
{
    uint64_t newest;
    bool install = j->kind == JOB_INSTALL;
    if (j->is_cancelled) /* a snapshot from the leader behind it replaces it */
        return;
    d->piece_ns = clock_mono_ns();
    int rc = snapshot_file_write(d->dir_fd, j->snapshot, install ? NULL : pause_snapshot, d);
    while (hooks_free_space(&d->segments->retention, rc))
        rc = snapshot_file_write(d->dir_fd, j->snapshot, install ? NULL : pause_snapshot, d);
    /* A snapshot lets old log files go, so it may take the space of the spare segment. */
    if (rc == -ENOSPC && segments_release_spare(d->segments, j->snapshot->data_len + SNAPSHOT_EXTRA_BYTES))
        rc = snapshot_file_write(d->dir_fd, j->snapshot, install ? NULL : pause_snapshot, d);
    if (rc == -ECANCELED)
        return; /* a snapshot from the leader replaces it, or the disk has failed */
    if (rc != 0 && !install) {
        j->rc = rc; /* the log still has everything that the snapshot would replace */
        (void)snapshot_file_newest(d->dir_fd, &newest, &d->snapshot_bytes);
        return;
    }
    if (rc == 0 && install)
        d->end->configuration_index = j->snapshot->membership.index;
    if (rc == 0)
        rc = install ? save_end(d, j->snapshot->term, j->snapshot->index, false) : save_log_end(d);
    if (rc == 0)
        rc = install ? segments_drop_all(d->segments) : segments_purge(d->segments, j->index);
    if (rc == 0)
        rc = snapshot_file_purge(d->dir_fd);
    if (rc == 0)
        rc = snapshot_file_newest(d->dir_fd, &newest, &d->snapshot_bytes);
    if (rc != 0)
        fail(d, rc, "cannot replace the log by a snapshot", j->snapshot->index);
}

/* When the disk is idle, saves the end of the log and then prepares the files for the next writes. Each step is one
 * small write, so that a new job never waits long. While the disk is busy, saves the end of the log once a second. With
 * the mutex held. */
static void use_idle_time(struct disk *d)
{
    bool more = true;
    for (unsigned step = 0; more; step++) {
        const uint64_t pause = step == 0 ? IDLE_NS : step == 1 ? PREPARE_NS : IDLE_STEP_NS;
        const uint64_t end = d->backoff_end_ns > clock_mono_ns() + pause ? d->backoff_end_ns : clock_mono_ns() + pause;
        while (STAILQ_EMPTY(&d->waiting) && !d->stopping && clock_mono_ns() < end)
            wait_until(d, end);
        bool is_idle = STAILQ_EMPTY(&d->waiting);
        bool is_due = clock_mono_ns() - d->end_ns >= END_PERIOD_NS && clock_mono_ns() >= d->backoff_end_ns;
        if (d->failed || d->stopping || (!is_idle && !is_due))
            return;
        pthread_mutex_unlock(&d->mutex);
        (void)save_end_and_back_off(d);
        more = is_idle && (step == 0 || d->backoff_end_ns != 0 || segments_prepare(d->segments));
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
    if (is_healthy)
        (void)save_log_end(d);
    return NULL;
}

/* ---- the loop's side ---- */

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
    pthread_cond_signal(&d->wake); /* after unlocking, or the thread would wake up just to wait for the mutex */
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

/* Takes one event off the done queue. Consecutive appends become one event. With the mutex held. */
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

/* With the mutex held. */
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
        (void)n; /* it fails only if there is nothing to read */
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
