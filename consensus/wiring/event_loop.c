/* The consensus worker's process: sets up the event loop, runs it, and shuts down. */
#include "consensus/wiring/node.h"

#include "consensus/calls/forward_calls.h"
#include "consensus/formation/manual_bootstrap.h"
#include "consensus/wiring/dispatch_messages.h"
#include "consensus/wiring/enter_sandbox.h"
#include "shared/base/clock.h"
#include "shared/base/min_max.h"
#include "shared/loop/loop_init.h"
#include "shared/shm/page_contents.h"

#include <stdlib.h>
#include <unistd.h>

/* The buffer for the next entry is allocated this long after a commit, so that the commit's reply goes out first. */
#define PREALLOCATE_DELAY_MS 1

/* ---- struct core_io ---- */

static void send_supervisor(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    struct node *n = ctx;
    channels_send_supervisor(n->channels, type, request_id, body, fd);
}

static void send_rpcd(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    struct node *n = ctx;
    channels_send_rpcd(n->channels, type, request_id, body, fd);
}

static bool has_rpcd(void *ctx)
{
    const struct node *n = ctx;
    return channels_have_rpcd(n->channels);
}

static void stop_loop(void *ctx, int code)
{
    struct node *n = ctx;
    n->exit_code = code;
    uv_stop(&n->loop);
}

/* ---- the loop ---- */

static void on_timer(uv_timer_t *timer)
{
    struct node *n = timer->data;
    node_tick(n);
    manual_bootstrap_tick(&n->core, &n->bootstrap);
}

/* Allocates the buffer for the next large log entry while no commit is in progress, so that the allocation does not
 * slow down the next commit. */
static void preallocate_next_entry(struct node *n, uint64_t now_ms)
{
    const struct driver_view view = core_view(&n->core);
    bool is_busy = view.durable_index < view.last_index ||
                   (view.state == RAFT_ROLE_LEADER && view.applied_index < view.last_index);
    if (is_busy || entry_missing_spare_bytes() == 0) {
        n->preallocate_at_ms = 0;
    } else if (n->preallocate_at_ms == 0) {
        n->preallocate_at_ms = now_ms + PREALLOCATE_DELAY_MS;
    } else if (now_ms >= n->preallocate_at_ms) {
        n->preallocate_at_ms = 0;
        entry_make_spare();
    }
}

/* Runs before the loop sleeps: publishes what has changed, and sets the timer to the earliest deadline. */
static void on_prepare(uv_prepare_t *prepare)
{
    struct node *n = prepare->data;
    if (!n->is_started || n->core.is_exiting)
        return;
    uint64_t now = clock_mono_ms();
    formation_tick(&n->core, &n->formation, now);
    if (n->core.is_exiting)
        return;
    peers_drop_outdated(n->core.peers, core_view(&n->core).term);
    peers_tick(n->core.peers, now);
    node_publish_changes(n);
    manual_bootstrap_mark_member(&n->core, &n->bootstrap);
    preallocate_next_entry(n, now);
    uint64_t deadline = node_deadline_ms(n);
    deadline = min_u64(deadline, peers_deadline_ms(n->core.peers));
    deadline = min_u64(deadline, peers_tend_links(n->core.peers, core_view(&n->core).state == RAFT_ROLE_LEADER, now));
    deadline = min_u64(deadline, calls_tick(&n->calls, now));
    if (n->bootstrap.again_ms != 0)
        deadline = min_u64(deadline, n->bootstrap.again_ms);
    if (n->preallocate_at_ms != 0)
        deadline = min_u64(deadline, n->preallocate_at_ms);
    uv_update_time(&n->loop);
    uv_timer_start(&n->timer, on_timer, deadline > now ? deadline - now : 0, 0);
}

/* ---- startup and shutdown ---- */

/* How long shutdown waits for libuv handles to close. A last frame to a rejected peer may still be in the send queue,
 * or a DNS lookup may be running. */
#define CLOSE_MS 1500

/* Frees everything. Returns false if the loop is still in use by work that cannot be cancelled, such as a DNS
 * lookup. */
static bool close_all(struct node *n)
{
    channels_free(n->channels);
    member_changes_close(&n->member_changes);
    formation_close(&n->formation);
    halt_superseded_close(&n->superseded);
    peers_free(n->core.peers);
    uv_close((uv_handle_t *)&n->timer, NULL);
    uv_close((uv_handle_t *)&n->prepare, NULL);
    node_close_log(n);
    for (uint64_t end = clock_mono_ms() + CLOSE_MS; uv_run(&n->loop, UV_RUN_NOWAIT) && clock_mono_ms() < end;)
        (void)usleep(1000);
    export_close(&n->exports);
    fork_search_end(&n->rewind.fork_search);
    state_free(n->core.state);
    worker_close(&n->worker);
    return uv_loop_close(&n->loop) == 0;
}

static int apply_settings(void *ctx, const void *config, char *ret_error)
{
    struct node *n = ctx;
    *ret_error = '\0';
    core_apply_settings(&n->core, config);
    return 0;
}

int node_run(void)
{
    static struct node node;
    struct node *n = &node;
    int code =
        worker_open(&n->worker, ROLE_CONSENSUS, &n->core.config, sizeof n->core.config, sizeof(struct page_consensus));
    if (code)
        return code;
    /* libuv runs DNS lookups on at most half of its thread pool. With a large pool, a few lookups that hang do not
     * delay the others. */
    (void)setenv("UV_THREADPOOL_SIZE", "16", 1);
    int reserve_fd = loop_open_reserve();
    consensus_enter_sandbox(&n->core.config);
    if (loop_init(&n->loop, reserve_fd)) {
        worker_close(&n->worker);
        return WORKER_EXIT_INTERNAL;
    }
    uv_timer_init(&n->loop, &n->timer);
    uv_prepare_init(&n->loop, &n->prepare);
    n->timer.data = n->prepare.data = n;
    uv_prepare_start(&n->prepare, on_prepare);
    node_wire(n,
              (struct core_io){
                  .send_supervisor = send_supervisor, .send_rpcd = send_rpcd, .has_rpcd = has_rpcd, .exit = stop_loop});
    forward_calls_init(&n->core, &n->calls);
    n->worker.apply_settings = apply_settings;
    n->worker.ctx = n;
    n->channels = channels_new(n);
    if (n->channels != NULL)
        uv_run(&n->loop, UV_RUN_DEFAULT);
    else
        n->exit_code = WORKER_EXIT_INTERNAL;
    if (!close_all(n)) /* _exit is needed because exit would wait for the thread of a DNS lookup. */
        _exit(n->exit_code);
    return n->exit_code;
}
