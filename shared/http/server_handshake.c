/* Schedules TLS handshakes. A handshake costs about 1 ms of CPU time, or 10 ms with a large RSA key, and any client can
 * start one without credentials. Handshakes therefore run in libuv's thread pool, one step at a time, and are limited
 * to a quarter of one core in total. Client addresses are served round-robin, so that clients which reconnect for every
 * call cannot keep op-node from connecting. */
#include "shared/http/server_internal.h"

#include "shared/base/crc32c.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#define NICENESS 15 /* The nice value of rpcd's pool threads, so that the event loop is scheduled first. */
#define PERIOD_MS 100
#define PERIOD_BUSY_MAX_NS UINT64_C(25000000)

/* One step of a TLS handshake: the processing of the bytes from one read. The step owns the TLS stream until it is
 * done. */
struct http_handshake_step {
    uv_work_t work;
    struct http_server *server;
    struct http_conn *conn; /* NULL if the connection was closed while the step was running. */
    struct tls_stream *tls;
    bool is_started;
    int result;
    uint64_t busy_ns;
    char input[];
};

static void start_next_step(struct http_server *s);

void http_handshake_fail(struct http_conn *c, const char *reason)
{
    const struct http_server_options *o = &c->server->options;
    char peer[INET6_ADDRSTRLEN];
    if (o->on_tls_failure != NULL && c->state != CONN_CLOSED) {
        http_conn_peer(c, peer, sizeof peer);
        o->on_tls_failure(o->ctx, peer, reason);
    }
    http_conn_close(c);
}

/* Returns the connection whose handshake should be evicted for a new one, or NULL if fewer than max_handshakes are in
 * progress. The victim is the oldest handshake of the client address that has the most handshakes in progress. */
static struct http_conn *find_victim(const struct http_server *s)
{
    uint32_t total = 0, counts[HTTP_SOURCE_COUNT] = {0};
    struct http_conn *victim = NULL;
    for (const struct http_conn *c = s->conns; c != NULL; c = c->next) {
        if (c->state == CONN_HANDSHAKE) {
            total++;
            counts[c->source]++;
        }
    }
    for (struct http_conn *c = s->conns; c != NULL && total >= s->options.max_handshakes; c = c->next) {
        if (c->state != CONN_HANDSHAKE)
            continue;
        if (victim == NULL || counts[c->source] > counts[victim->source] ||
            (counts[c->source] == counts[victim->source] && c->state_since_ms <= victim->state_since_ms))
            victim = c;
    }
    return victim;
}

void http_handshake_begin(struct http_conn *c)
{
    char peer[INET6_ADDRSTRLEN];
    struct http_conn *victim = find_victim(c->server);
    if (victim != NULL)
        http_handshake_fail(victim, "too many handshakes at once");
    http_conn_peer(c, peer, sizeof peer);
    c->source = crc32c(0, peer, strlen(peer)) % HTTP_SOURCE_COUNT;
    c->state = CONN_HANDSHAKE;
    c->state_since_ms = uv_now(c->server->loop);
    c->tls = tls_stream_open(c->server->tls, false);
    if (c->tls == NULL)
        http_handshake_fail(c, "out of memory");
}

/* Returns the calling thread's CPU time, which is counted against the time allowed for handshakes (PERIOD_BUSY_MAX_NS).
 * Elapsed time would include waiting for a core, so a busy machine would complete few handshakes. */
static uint64_t thread_time_ns(void)
{
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

/* Runs one handshake step in a thread of libuv's pool. */
static void compute(uv_work_t *work)
{
    struct http_handshake_step *step = work->data;
    const uint64_t start_ns = thread_time_ns();
    (void)setpriority(PRIO_PROCESS, 0, NICENESS); /* On Linux, this affects only the calling thread. */
    step->result = tls_stream_handshake(step->tls);
    step->busy_ns = thread_time_ns() - start_ns;
}

static void apply_step_result(struct http_conn *c, int result)
{
    /* Send the output even if the handshake has failed, because it is then a TLS alert for the client. */
    http_tls_flush(c);
    if (result < 0)
        http_handshake_fail(c, tls_stream_error(c->tls));
    http_conn_set_reading(c, true);
    if (c->state == CONN_CLOSED || !tls_stream_is_ready(c->tls))
        return;
    http_conn_start_next(c);
    http_tls_decrypt(c); /* A request may have arrived together with the end of the handshake. */
}

static void on_computed(uv_work_t *work, int status)
{
    struct http_handshake_step *step = work->data;
    struct http_server *s = step->server;
    struct http_conn *c = step->conn;
    (void)status;
    s->handshakes.period_busy_ns += step->busy_ns;
    if (c != NULL) {
        c->tls = step->tls;
        c->step = NULL;
        apply_step_result(c, step->result);
    } else {
        tls_stream_free(step->tls);
    }
    free(step);
    s->handshakes.is_computing = false;
    start_next_step(s);
    http_server_maybe_free(s);
}

static void on_pause_over(uv_timer_t *timer)
{
    start_next_step(timer->data);
}

/* Returns whether the next handshake step of connection `a` should run before that of `b`. The client address that was
 * served least recently goes first. For one address, handshakes that have already had a step go first, and then the
 * newest. The oldest does not go first, because under overload it would almost always be evicted before it finishes. */
static bool goes_before(const struct http_handshakes *h, const struct http_conn *a, const struct http_conn *b)
{
    if (a->source != b->source)
        return h->last_step[a->source] < h->last_step[b->source];
    if (a->has_had_step != b->has_had_step)
        return a->has_had_step;
    return a->state_since_ms > b->state_since_ms;
}

static void start_next_step(struct http_server *s)
{
    struct http_handshakes *h = &s->handshakes;
    const uint64_t now_ms = uv_now(s->loop);
    struct http_conn *c = NULL;
    for (struct http_conn *other = s->conns; other != NULL && !h->is_computing; other = other->next)
        if (other->step != NULL && (c == NULL || goes_before(h, other, c)))
            c = other;
    if (c == NULL)
        return;
    if (now_ms - h->period_start_ms >= PERIOD_MS) {
        h->period_start_ms = now_ms;
        h->period_busy_ns = 0;
    }
    if (h->period_busy_ns >= PERIOD_BUSY_MAX_NS) {
        uv_timer_start(&h->pause, on_pause_over, h->period_start_ms + PERIOD_MS - now_ms, 0);
        return;
    }
    h->last_step[c->source] = ++h->steps;
    h->is_computing = c->step->is_started = c->has_had_step = true;
    /* uv_queue_work fails only if the work callback is NULL. */
    (void)uv_queue_work(s->loop, &c->step->work, compute, on_computed);
}

void http_handshake_receive(struct http_conn *c, const char *data, size_t len)
{
    struct http_handshake_step *step = malloc(sizeof *step + len);
    if (step == NULL) {
        http_handshake_fail(c, "out of memory");
        return;
    }
    *step = (struct http_handshake_step){.work.data = step, .server = c->server, .conn = c, .tls = c->tls};
    memcpy(step->input, data, len);
    tls_stream_set_input(step->tls, step->input, len);
    /* The handshake step owns the TLS stream until it is done, so that two threads never use the stream
     * concurrently. */
    c->tls = NULL;
    c->step = step;
    http_conn_set_reading(c, false);
    start_next_step(c->server);
}

void http_handshake_abandon(struct http_conn *c)
{
    struct http_handshake_step *step = c->step;
    if (step == NULL)
        return;
    c->step = NULL;
    step->conn = NULL;
    if (step->is_started)
        return; /* on_computed frees the step when the pool thread has finished. */
    tls_stream_free(step->tls);
    free(step);
}
