#include "rpcd/history_copies/copier.h"

#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/history_copies/fetch.h"
#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/shm/page_members.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#define POLL_MS 500
#define WAITER_POLL_MS 10
#define WAIT_MS 1000
#define RETRY_MS 1000
/* No status report tells when a member gets records of a third one that this member cannot reach. */
#define REFRESH_MS 30000

struct source {
    struct history_copier *copier;
    char name[SERVER_ID_SIZE];
    struct fetch_position position, next;
    uint64_t reported_key;
    uint64_t refresh_ms, retry_ms;
    uint64_t began_ns;   /* When the last fetch began. */
    uint64_t fetched_ns; /* When the last one began that has left nothing to fetch. */
    uint64_t failed_ns;  /* When the last one began that has failed. */
    bool is_busy, has_more;
};

struct history_copier {
    struct rpcd *app;
    uv_timer_t timer;
    struct source sources[CLUSTER_SERVERS_MAX];
    struct copier_waiter *waiters;
    uint64_t asked_ns; /* When the last waiter came. */
    /* The keys in the ring of copies, and those on their way there. */
    uint64_t keys[COPIES_SLOTS];
    uint64_t key_count;
    bool knows_keys;
};

/* ---- the records that are here ---- */

static void add_key(struct history_copier *c, uint64_t key)
{
    c->keys[c->key_count++ % COPIES_SLOTS] = key;
}

static void read_keys(struct history_copier *c)
{
    const struct event_reader *ring = c->app->status.copies;
    struct event_record r;
    c->key_count = 0;
    for (uint64_t i = event_reader_oldest(ring); i <= event_reader_newest(ring); i++)
        add_key(c, event_reader_get(ring, i, &r) == 0 ? r.origin.key : HISTORY_KEY_NONE);
    c->knows_keys = true;
}

static bool has_key(const struct history_copier *c, uint64_t key)
{
    const uint64_t count = min_u64(c->key_count, COPIES_SLOTS);
    for (uint64_t age = 1; age <= count; age++)
        if (c->keys[(c->key_count - age) % COPIES_SLOTS] == key)
            return true;
    return false;
}

static bool is_wanted(const struct source *s, const struct event_record *r, uint64_t horizon_ms)
{
    struct event_record own;
    if (has_key(s->copier, r->origin.key) ||
        (event_reader_get(s->copier->app->status.history, r->origin.sequence, &own) == 0 &&
         history_key_of(&own) == r->origin.key))
        return false;
    return r->wall_ms >= horizon_ms || r->origin.key == s->reported_key;
}

/* Once the ring is full, a record from before its oldest one must not push out a newer one. */
static uint64_t find_horizon_ms(const struct event_reader *ring)
{
    struct event_record oldest;
    const bool is_full = event_reader_newest(ring) >= COPIES_SLOTS;
    return is_full && event_reader_get(ring, event_reader_oldest(ring), &oldest) == 0 ? oldest.wall_ms : 0;
}

/* ---- one fetch ---- */

static void on_timer(uv_timer_t *timer);

static void finish(struct source *s, bool has_succeeded)
{
    const uint64_t now_ms = clock_mono_ms();
    const bool has_moved = has_succeeded && memcmp(&s->position, &s->next, sizeof s->next) != 0;
    s->is_busy = false;
    s->retry_ms = has_moved ? 0 : now_ms + RETRY_MS;
    if (has_succeeded) {
        s->position = s->next;
        s->refresh_ms = s->has_more ? 0 : now_ms + REFRESH_MS;
    }
    if (!has_succeeded)
        s->failed_ns = s->began_ns;
    else if (!s->has_more)
        s->fetched_ns = s->began_ns;
    (void)uv_timer_start(&s->copier->timer, on_timer, 0, 0);
}

static void on_kept(void *ctx, int rc, const void *body, int *fd)
{
    struct source *s = ctx;
    const bool is_kept = rc == 0 && ((const struct msg_admin_result *)body)->rc == 0;
    (void)fd;
    if (!is_kept)
        s->copier->knows_keys = false;
    finish(s, is_kept);
}

static bool send_to_supervisor(struct source *s, const struct event_record *records, size_t count)
{
    int fd = fd_make_memfd("copies", 0);
    const bool is_sent =
        fd >= 0 && fd_write_all(fd, records, count * sizeof *records) == 0 && fd_seal(fd, FD_SEALS_FINAL) == 0 &&
        channels_request(s->copier->app->channels, ROLE_SUPERVISOR, MSG_KEEP_COPIES, &(struct msg_empty){0}, fd,
                         clock_mono_ns() + CALL_LONGEST_MS * MS_NS, on_kept, s) == 0;
    if (fd >= 0)
        fd_close(&fd);
    return is_sent;
}

static void keep(struct source *s, struct fetch_answer *a, size_t count)
{
    const uint64_t horizon_ms = find_horizon_ms(s->copier->app->status.copies);
    size_t wanted = 0;
    s->next = a->next;
    s->has_more = a->has_more != 0;
    for (size_t i = 0; i < count; i++) {
        if (!history_record_is_valid(&a->records[i]) || !is_wanted(s, &a->records[i], horizon_ms))
            continue;
        add_key(s->copier, a->records[i].origin.key);
        memmove(&a->records[wanted++], &a->records[i], sizeof a->records[i]);
    }
    if (wanted == 0) {
        finish(s, true);
    } else if (!send_to_supervisor(s, a->records, wanted)) {
        s->copier->knows_keys = false;
        finish(s, false);
    }
}

static void on_answer(void *ctx, int rc, const void *body, int *fd)
{
    struct source *s = ctx;
    struct fetch_answer *a = NULL;
    uint64_t bytes = 0;
    s->copier->app->forwarded_in_flight--;
    const bool is_answered = rc == 0 && ((const struct msg_call_result *)body)->outcome == CALL_ANSWERED && *fd >= 0 &&
                             fd_check_sealed(*fd, F_SEAL_SHRINK | F_SEAL_WRITE, &bytes) == 0;
    const uint64_t count = saturating_sub(bytes, sizeof *a) / EVENT_RECORD_BYTES;
    if (is_answered && count <= HISTORY_RECORDS_PER_FETCH && bytes == sizeof *a + count * EVENT_RECORD_BYTES)
        a = malloc(bytes);
    if (a != NULL && fd_pread_all(*fd, a, bytes, 0) == 0)
        keep(s, a, count);
    else
        finish(s, false);
    free(a);
}

static void fetch(struct source *s, uint64_t now_ms)
{
    struct rpcd *app = s->copier->app;
    struct msg_call msg = {.len = sizeof s->position};
    if (s->is_busy || now_ms < s->retry_ms || app->forwarded_in_flight >= READS_IN_FLIGHT_MAX)
        return;
    memcpy(msg.member, s->name, sizeof msg.member);
    memcpy(msg.request, &s->position, sizeof s->position);
    if (channels_request(app->channels, ROLE_CONSENSUS, MSG_CALL, &msg, -1, (now_ms + CALL_LONGEST_MS) * MS_NS,
                         on_answer, s) != 0)
        return;
    s->is_busy = true;
    s->began_ns = clock_mono_ns();
    app->forwarded_in_flight++;
}

/* ---- the members ---- */

/* Starts the fetches that are due. Returns the time up to which no waiter has anything left to wait for. */
static uint64_t review(struct history_copier *c)
{
    const struct status *status = &c->app->status;
    const uint64_t now_ms = clock_mono_ms();
    struct page_consensus page;
    uint64_t done_ns = UINT64_MAX;
    if (status->history == NULL || status->copies == NULL || !status_read_consensus(status, &page))
        return done_ns;
    if (!c->knows_keys)
        read_keys(c);
    FOR_EACH_PAGE_SERVER (m, &page) {
        struct source *s = &c->sources[m - page.servers];
        if (strcmp(s->name, m->id) != 0 && !s->is_busy) {
            *s = (struct source){.copier = c};
            memcpy(s->name, m->id, sizeof s->name);
        }
        if (m->report_age_ms > LIMIT_UNREACHABLE_MS || m->report.history_key == HISTORY_KEY_NONE ||
            strcmp(m->id, status->config->server_id) == 0)
            continue;
        const bool is_asked = s->began_ns < c->asked_ns;
        if (is_asked || s->reported_key != m->report.history_key)
            s->retry_ms = 0;
        s->reported_key = m->report.history_key;
        const bool is_behind = s->refresh_ms == 0 || !has_key(c, s->reported_key);
        if (is_asked || is_behind || now_ms >= s->refresh_ms)
            fetch(s, now_ms);
        done_ns = min_u64(done_ns, max_u64(s->failed_ns, is_behind ? 0 : s->fetched_ns));
    }
    return done_ns;
}

static void on_timer(uv_timer_t *timer)
{
    struct history_copier *c = timer->data;
    const uint64_t done_ns = review(c), now_ns = clock_mono_ns();
    struct copier_waiter *waiter = c->waiters;
    c->waiters = NULL;
    for (struct copier_waiter *next; waiter != NULL; waiter = next) {
        next = waiter->next;
        if (done_ns >= waiter->asked_ns || now_ns >= waiter->asked_ns + WAIT_MS * MS_NS) {
            waiter->done(waiter);
            continue;
        }
        waiter->next = c->waiters;
        c->waiters = waiter;
    }
    (void)uv_timer_start(timer, on_timer, c->waiters != NULL ? WAITER_POLL_MS : POLL_MS, 0);
}

void history_copier_await(struct history_copier *c, struct copier_waiter *waiter)
{
    c->asked_ns = waiter->asked_ns = clock_mono_ns();
    waiter->next = c->waiters;
    c->waiters = waiter;
    (void)uv_timer_start(&c->timer, on_timer, 0, 0);
}

bool history_copier_has_fetched(const struct history_copier *c, const struct copier_waiter *waiter, const char *member)
{
    for (const struct source *s = c->sources; s < c->sources + CLUSTER_SERVERS_MAX; s++)
        if (strcmp(s->name, member) == 0 && s->fetched_ns >= waiter->asked_ns)
            return true;
    return false;
}

struct history_copier *history_copier_new(struct rpcd *app)
{
    struct history_copier *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->app = app;
    (void)uv_timer_init(&app->loop, &c->timer);
    c->timer.data = c;
    (void)uv_timer_start(&c->timer, on_timer, POLL_MS, 0);
    return c;
}
