/* Writes events to the event ring, and thins out those that repeat (see event_recorder.h). */
#include "supervisor/events/event_recorder.h"

#include "shared/base/clock.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/events/history_record.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REPEAT_COUNTERS 64

struct repeat_counter {
    uint64_t key; /* A hash of the event's kind, code, subject, text and caller, or 0 if the counter is unused. */
    uint64_t last_ns;
    uint32_t count;
};

struct recorder {
    struct event_ring *ring, *history, *copies;
    uint64_t history_key; /* The key of the history's newest record, or HISTORY_KEY_NONE. */
    const char *previous_run;
    struct repeat_counter table[REPEAT_COUNTERS];
};

/* ---- events of earlier runs ---- */

static int read_file(const char *path, unsigned char *image, size_t bytes)
{
    /* O_NOFOLLOW, O_NONBLOCK and the S_ISREG check below keep the supervisor from following a link or blocking on a
     * pipe. */
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    struct stat st;
    if (fd < 0)
        return -errno;
    int rc = fstat(fd, &st) < 0 ? -errno : 0;
    if (rc == 0 && (!S_ISREG(st.st_mode) || (uint64_t)st.st_size != bytes))
        rc = OC_ECORRUPT;
    if (rc == 0)
        rc = fd_pread_all(fd, image, bytes, 0);
    fd_close(&fd);
    return rc;
}

#define FIRST_START_TEXT "first start"
#define UNCLEAN_TEXT "the previous run did not shut down cleanly"

static const char *describe_previous_run(const struct event_ring *ring)
{
    struct event_reader *reader = event_reader_open(event_ring_fd(ring));
    struct event_record r;
    const char *text = UNCLEAN_TEXT;
    if (reader == NULL)
        return text;
    uint64_t newest = event_reader_newest(reader);
    if (newest == 0)
        text = FIRST_START_TEXT;
    /* Search the whole previous run for its RECORDED_ENDED event, which need not be the last one: consensus, which
     * stops last, and conductorctl may add events after it. */
    for (; event_reader_get(reader, newest, &r) == 0 && r.kind != RECORDED_STARTED; newest--)
        if (r.kind == RECORDED_ENDED)
            text = "the previous run shut down cleanly";
    event_reader_close(reader);
    return text;
}

static void load(struct event_ring *ring, const char *storage_dir, const char *suffix)
{
    char path[PATH_MAX];
    const size_t bytes = EVENT_FILE_BYTES_FOR(event_ring_slots(ring));
    unsigned char *image = malloc(bytes);
    snprintf(path, sizeof path, "%s%s", storage_dir, suffix);
    int rc = image != NULL ? read_file(path, image, bytes) : -ENOMEM;
    if (rc == 0)
        rc = event_ring_load(ring, image, bytes);
    free(image);
    if (rc < 0 && rc != -ENOENT)
        LOG_WARN("Cannot read the events of earlier runs: starting without them", LOG_S("file", path), LOG_E(rc));
}

static uint64_t find_newest_key(const struct event_ring *history)
{
    struct event_reader *reader = event_reader_open(event_ring_fd(history));
    struct event_record r;
    const bool is_found = reader != NULL && event_reader_get(reader, event_reader_newest(reader), &r) == 0;
    event_reader_close(reader);
    return is_found ? history_key_of(&r) : HISTORY_KEY_NONE;
}

struct recorder *recorder_new(const char *storage_dir)
{
    struct recorder *rec = calloc(1, sizeof *rec);
    if (rec == NULL)
        return NULL;
    rec->ring = event_ring_new();
    rec->history = event_ring_new();
    rec->copies = event_ring_new_for_copies();
    if (rec->ring == NULL || rec->history == NULL || rec->copies == NULL) {
        recorder_free(rec);
        return NULL;
    }
    load(rec->ring, storage_dir, EVENT_FILE_SUFFIX);
    load(rec->history, storage_dir, HISTORY_FILE_SUFFIX);
    load(rec->copies, storage_dir, COPIES_FILE_SUFFIX);
    rec->history_key = find_newest_key(rec->history);
    rec->previous_run = describe_previous_run(rec->ring);
    return rec;
}

void recorder_free(struct recorder *rec)
{
    if (rec == NULL)
        return;
    event_ring_free(rec->ring);
    event_ring_free(rec->history);
    event_ring_free(rec->copies);
    free(rec);
}

int recorder_fd(const struct recorder *rec)
{
    return event_ring_fd(rec->ring);
}

int recorder_history_fd(const struct recorder *rec)
{
    return event_ring_fd(rec->history);
}

int recorder_copies_fd(const struct recorder *rec)
{
    return event_ring_fd(rec->copies);
}

uint64_t recorder_history_key(const struct recorder *rec)
{
    return rec != NULL ? rec->history_key : HISTORY_KEY_NONE;
}

int recorder_keep_copies(struct recorder *rec, int fd)
{
    uint64_t bytes;
    int rc = rec != NULL ? fd_check_sealed(fd, F_SEAL_SHRINK | F_SEAL_WRITE, &bytes) : -ENOMEM;
    if (rc == 0 && bytes > (uint64_t)HISTORY_RECORDS_PER_FETCH * EVENT_RECORD_BYTES)
        rc = OC_EPROTO;
    for (uint64_t at = 0; rc == 0 && at < bytes; at += EVENT_RECORD_BYTES) {
        struct event_record r;
        if (fd_pread_all(fd, &r, sizeof r, at) != 0 || !history_record_is_valid(&r))
            rc = OC_EPROTO;
        else if (event_ring_put(rec->copies, &r) == 0)
            rc = -ENOMEM;
    }
    return rc;
}

bool recorder_follows_unclean_end(const struct recorder *rec)
{
    return rec == NULL || strcmp(rec->previous_run, UNCLEAN_TEXT) == 0;
}

bool recorder_has_left_recover_mode_on(const struct recorder *rec)
{
    struct event_reader *reader = rec != NULL ? event_reader_open(event_ring_fd(rec->history)) : NULL;
    if (reader == NULL)
        return false;
    bool is_on = false;
    const uint64_t newest = event_reader_newest(reader);
    for (uint64_t i = newest > EVENT_SLOTS ? newest - EVENT_SLOTS : 0; i < newest; i++) {
        struct event_record r;
        if (event_reader_get(reader, i + 1, &r) == 0 && r.kind == RECORDED_RECOVER_MODE)
            is_on = r.code != 0;
    }
    event_reader_close(reader);
    return is_on;
}

const char *recorder_describe_previous_run(const struct recorder *rec)
{
    return rec->previous_run;
}

/* ---- repeated events ---- */

static uint64_t key_of(const struct event_record *r)
{
    uint32_t what = crc32c(0, &r->kind, sizeof r->kind);
    what = crc32c(what, &r->code, sizeof r->code);
    what = crc32c(what, r->subject, strnlen(r->subject, sizeof r->subject));
    /* A series of short stalls must not hide a long one, so only stalls of a similar length count as repeats. */
    if (r->kind == RECORDED_STALL)
        what += (uint32_t)__builtin_clzll(r->duration_us | 1);
    /* Holes differ only in their blocks. Without this, a ninth hole soon after eight others would be left out. */
    if (r->kind == RECORDED_HOLE || r->kind == RECORDED_HOLE_END)
        what = crc32c(what, &r->count, sizeof r->count);
    /* One caller's repeats must not hide the same request from another. */
    char by[WHO_SIZE];
    event_get_by(r, by);
    what = crc32c(what, by, strlen(by));
    uint32_t why = crc32c(what, r->text, strnlen(r->text, sizeof r->text));
    return ((uint64_t)what << 32 | why) | 1;
}

static struct repeat_counter *find_or_replace_oldest(struct recorder *rec, uint64_t key)
{
    struct repeat_counter *oldest = &rec->table[0];
    for (size_t i = 0; i < REPEAT_COUNTERS; i++) {
        struct repeat_counter *s = &rec->table[i];
        if (s->key == key)
            return s;
        if (s->last_ns < oldest->last_ns)
            oldest = s;
    }
    *oldest = (struct repeat_counter){.key = key};
    return oldest;
}

/* Counts this occurrence of the event, and sets r->repeats to the count. Returns whether the occurrence should be
 * stored. */
static bool count_repeat(struct recorder *rec, uint64_t now_ns, struct event_record *r)
{
    struct repeat_counter *s = find_or_replace_oldest(rec, key_of(r));
    if (s->count == UINT32_MAX || now_ns - s->last_ns >= RECORDER_REPEAT_RESET_NS)
        s->count = 0;
    s->last_ns = now_ns;
    r->repeats = ++s->count;
    const bool is_power_of_two = (s->count & (s->count - 1)) == 0;
    return s->count <= RECORDER_REPEATS_MAX || is_power_of_two;
}

/* The history is never thinned out, because a verdict must not rest on a sample. */
static void put_in_history(struct recorder *rec, struct event_record r)
{
    const bool is_beginning = r.kind == RECORDED_STARTED && rec->history_key == HISTORY_KEY_NONE;
    if (!is_beginning && !event_belongs_in_history(&r))
        return;
    if (is_beginning)
        r.code = strcmp(rec->previous_run, FIRST_START_TEXT) == 0;
    if (r.repeats == 0)
        r.repeats = 1;
    (void)event_ring_put(rec->history, &r);
    rec->history_key = history_key_of(&r);
}

/* The other events tell the same in their own way. */
static bool is_for_history_only(const struct event_record *r)
{
    if (r->kind == RECORDED_STALL)
        return strcmp(r->subject, "repeated") == 0 || strcmp(r->subject, "repeating") == 0 ||
               strcmp(r->subject, "paused") == 0;
    return r->kind == RECORDED_MILESTONE &&
           (strcmp(r->subject, MILESTONE_ORDER) == 0 || strcmp(r->subject, MILESTONE_DEPLOY) == 0);
}

void recorder_put(struct recorder *rec, uint64_t now_ns, struct event_record *r)
{
    if (rec == NULL)
        return;
    r->mono_ns = now_ns;
    const uint64_t wall_ms = clock_wall_ms();
    if (r->wall_ms == 0)
        r->wall_ms = wall_ms;
    put_in_history(rec, *r);
    r->wall_ms = wall_ms;
    if (!is_for_history_only(r) && count_repeat(rec, now_ns, r))
        (void)event_ring_put(rec->ring, r);
}
