#include "rpcd/rpc/client_queue.h"

#include "shared/base/clock.h"

#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define BUDGET_NS (CLIENT_QUEUE_BUDGET_US * 1000)
/* The niceness of background threads. When one competes with the event loop for a CPU, it gets about a thirtieth of the
 * loop's share. */
#define THREAD_NICE 15

struct client_queue_waiting {
    struct client_queue_waiting *next;
    client_work_fn fn;
    void *ctx;
};

static void run(struct client_queue *t, enum client_queue_lane lane, client_work_fn fn, void *ctx)
{
    /* This is nonzero only inside other work, which happens if there was no memory to queue `fn`. */
    uint64_t outer_ns = t->started_ns;
    uint64_t started_ns = clock_mono_ns();
    t->started_ns = started_ns;
    fn(ctx);
    t->lanes[lane].used_ns += clock_mono_ns() - started_ns;
    t->started_ns = outer_ns;
}

/* The callback has nothing to do. An active idle handle only keeps libuv from sleeping while work is queued. */
static void on_idle(uv_idle_t *idle)
{
    (void)idle;
}

static void run_waiting(struct client_queue *t, enum client_queue_lane lane)
{
    struct client_queue_waiting *w;
    /* If the lane CLIENT_QUEUE_OTHERS has overrun its time budget, half of the time that it used counts against this
     * loop iteration too. The lane then pauses for a few iterations, which keeps those iterations short. That matters
     * because a commit needs several iterations. */
    const bool has_overrun = lane == CLIENT_QUEUE_OTHERS && t->lanes[lane].used_ns > BUDGET_NS;
    t->lanes[lane].used_ns = has_overrun ? t->lanes[lane].used_ns / 2 : 0;
    while ((w = t->lanes[lane].first) != NULL && t->lanes[lane].used_ns < BUDGET_NS) {
        t->lanes[lane].first = w->next;
        if (w->next == NULL)
            t->lanes[lane].end = &t->lanes[lane].first;
        run(t, lane, w->fn, w->ctx);
        free(w);
    }
}

static void on_check(uv_check_t *check)
{
    struct client_queue *t = check->data;
    bool has_waiting = false;
    for (enum client_queue_lane lane = CLIENT_QUEUE_COMMITS; lane < CLIENT_QUEUE_LANE_COUNT; lane++)
        run_waiting(t, lane);
    for (size_t lane = 0; lane < CLIENT_QUEUE_LANE_COUNT; lane++)
        if (t->lanes[lane].first != NULL)
            has_waiting = true;
    if (!has_waiting)
        uv_idle_stop(&t->stay_awake);
}

void client_queue_init(struct client_queue *t, uv_loop_t *loop)
{
    *t = (struct client_queue){.background_end = &t->background};
    for (int i = 0; i < CLIENT_QUEUE_LANE_COUNT; i++)
        t->lanes[i].end = &t->lanes[i].first;
    t->check.data = t;
    uv_check_init(loop, &t->check);
    uv_check_start(&t->check, on_check);
    uv_idle_init(loop, &t->stay_awake);
}

void client_queue_add(struct client_queue *t, enum client_queue_lane lane, client_work_fn fn, void *ctx)
{
    /* Work that is added from within other work is always queued, because pipelined requests would otherwise recurse
     * until the stack overflows. */
    bool is_now = t->started_ns == 0 && t->lanes[lane].first == NULL && t->lanes[lane].used_ns < BUDGET_NS;
    struct client_queue_waiting *const w = is_now ? NULL : malloc(sizeof *w);
    if (w == NULL) {
        run(t, lane, fn, ctx);
        return;
    }
    *w = (struct client_queue_waiting){NULL, fn, ctx};
    *t->lanes[lane].end = w;
    t->lanes[lane].end = &w->next;
    uv_idle_start(&t->stay_awake, on_idle);
}

bool client_queue_is_out_of_time(const struct client_queue *t)
{
    return clock_mono_ns() - t->started_ns >= BUDGET_NS;
}

/* ---- threads ---- */

struct client_thread_work {
    struct client_thread_work *next;
    struct client_queue *queue;
    client_work_fn work, done;
    void *ctx;
    uv_work_t request;  /* Used for background work in libuv's thread pool. */
    uv_thread_t thread; /* Used for a commit, which gets a dedicated thread. */
    uv_async_t finished;
};

static void run_in_background(uv_work_t *request)
{
    const struct client_thread_work *w = request->data;
    (void)setpriority(PRIO_PROCESS, (id_t)gettid(), THREAD_NICE);
    w->work(w->ctx);
}

static void on_background_done(uv_work_t *request, int status);

/* Starts the first item of the background queue. Items run one at a time, so that large requests use at most one core,
 * and TLS handshakes still find a free thread in libuv's pool. */
static void start_first_in_background(struct client_queue *t)
{
    t->background->request.data = t->background;
    (void)uv_queue_work(t->check.loop, &t->background->request, run_in_background, on_background_done);
}

static void on_background_done(uv_work_t *request, int status)
{
    struct client_thread_work *w = request->data;
    struct client_queue *t = w->queue;
    (void)status; /* The work is never cancelled, so the status is always 0. */
    t->background = w->next;
    if (t->background != NULL)
        start_first_in_background(t);
    else
        t->background_end = &t->background;
    client_queue_add(t, CLIENT_QUEUE_OTHERS, w->done, w->ctx);
    free(w);
}

static void run_in_own_thread(void *ctx)
{
    struct client_thread_work *w = ctx;
    w->work(w->ctx);
    (void)uv_async_send(&w->finished);
}

static void on_finished_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void on_own_thread_done(uv_async_t *finished)
{
    struct client_thread_work *w = finished->data;
    (void)uv_thread_join(&w->thread);
    uv_close((uv_handle_t *)finished, on_finished_closed);
    client_queue_add(w->queue, CLIENT_QUEUE_COMMITS, w->done, w->ctx);
}

/* Starts a dedicated thread for a commit, and returns whether that worked. Takes ownership of `w` in either case.
 * libuv's pool is unsuitable, because run_in_background lowers the priority of the pool's threads, and an unprivileged
 * thread cannot raise its priority again. */
static bool start_own_thread(struct client_thread_work *w)
{
    if (uv_async_init(w->queue->check.loop, &w->finished, on_own_thread_done) != 0) {
        free(w);
        return false;
    }
    w->finished.data = w;
    if (uv_thread_create(&w->thread, run_in_own_thread, w) == 0)
        return true;
    uv_close((uv_handle_t *)&w->finished, on_finished_closed);
    return false;
}

static void add_to_background(struct client_thread_work *w)
{
    struct client_queue *t = w->queue;
    *t->background_end = w;
    t->background_end = &w->next;
    if (t->background == w)
        start_first_in_background(t);
}

void client_queue_work(struct client_queue *t, enum client_queue_lane lane, size_t bytes, client_work_fn work,
                       client_work_fn done, void *ctx)
{
    const bool is_commit = lane == CLIENT_QUEUE_COMMITS;
    const bool is_long = bytes > (is_commit ? CLIENT_QUEUE_COMMIT_LOOP_MAX_BYTES : CLIENT_QUEUE_LOOP_MAX_BYTES);
    struct client_thread_work *w = is_long ? malloc(sizeof *w) : NULL;
    if (w != NULL) {
        *w = (struct client_thread_work){.queue = t, .work = work, .done = done, .ctx = ctx};
        if (!is_commit) {
            add_to_background(w);
            return;
        }
        if (start_own_thread(w))
            return;
    }
    work(ctx);
    done(ctx);
}
