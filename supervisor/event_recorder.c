/* Writes events to the event ring, and thins out those that repeat (see event_recorder.h). */
#include "supervisor/event_recorder.h"

#include "shared/base/clock.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/events/event_ring.h"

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
    uint64_t key; /* A hash of the event's kind, code, subject and text, or 0 if the counter is unused. */
    uint64_t last_ns;
    uint32_t count;
};

struct recorder {
    struct event_ring *ring, *history;
    bool has_history; /* The history has at least one record. */
    const char *previous_run;
    struct repeat_counter table[REPEAT_COUNTERS];
};

/* ---- events of earlier runs ---- */

static int read_file(const char *path, unsigned char *image)
{
    /* O_NOFOLLOW, O_NONBLOCK and the S_ISREG check below keep the supervisor from following a link or blocking on a
     * pipe. */
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    struct stat st;
    if (fd < 0)
        return -errno;
    int rc = fstat(fd, &st) < 0 ? -errno : 0;
    if (rc == 0 && (!S_ISREG(st.st_mode) || (uint64_t)st.st_size != EVENT_FILE_BYTES))
        rc = OC_ECORRUPT;
    if (rc == 0)
        rc = fd_pread_all(fd, image, EVENT_FILE_BYTES, 0);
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

/* Returns whether the file has any event. */
static bool load(struct event_ring *ring, const char *storage_dir, const char *suffix)
{
    char path[PATH_MAX];
    unsigned char *image = malloc(EVENT_FILE_BYTES);
    snprintf(path, sizeof path, "%s%s", storage_dir, suffix);
    int rc = image != NULL ? read_file(path, image) : -ENOMEM;
    if (rc == 0)
        rc = event_ring_load(ring, image, EVENT_FILE_BYTES);
    free(image);
    if (rc < 0 && rc != -ENOENT)
        LOG_WARN("Cannot read the events of earlier runs: starting without them", LOG_S("file", path), LOG_E(rc));
    return rc > 0;
}

struct recorder *recorder_new(const char *storage_dir)
{
    struct recorder *rec = calloc(1, sizeof *rec);
    if (rec == NULL)
        return NULL;
    rec->ring = event_ring_new();
    rec->history = event_ring_new();
    if (rec->ring == NULL || rec->history == NULL) {
        recorder_free(rec);
        return NULL;
    }
    (void)load(rec->ring, storage_dir, EVENT_FILE_SUFFIX);
    rec->has_history = load(rec->history, storage_dir, HISTORY_FILE_SUFFIX);
    rec->previous_run = describe_previous_run(rec->ring);
    return rec;
}

void recorder_free(struct recorder *rec)
{
    if (rec == NULL)
        return;
    event_ring_free(rec->ring);
    event_ring_free(rec->history);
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
    const bool is_beginning = r.kind == RECORDED_STARTED && !rec->has_history;
    if (!is_beginning && !event_belongs_in_history(&r))
        return;
    if (is_beginning)
        r.code = strcmp(rec->previous_run, FIRST_START_TEXT) == 0;
    if (r.repeats == 0)
        r.repeats = 1;
    (void)event_ring_put(rec->history, &r);
    rec->has_history = true;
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
    const bool is_for_history_only =
        r->kind == RECORDED_STALL && (strcmp(r->subject, "repeated") == 0 || strcmp(r->subject, "paused") == 0);
    if (!is_for_history_only && count_repeat(rec, now_ns, r))
        (void)event_ring_put(rec->ring, r);
}
