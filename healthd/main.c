/* The entry point and event loop of op-conductor-healthd (see healthd.h). The loop waits for the supervisor's messages
 * and for HTTP responses at the same time, so that a health check never delays a command. */
#include "healthd/healthd.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"
#include "shared/curl/authorities.h"
#include "shared/loop/chan_poll.h"
#include "shared/sandbox/sandbox.h"
#include "shared/worker/worker.h"

#include <errno.h>
#include <string.h>

/* How long op-node may take to stop its sequencer after the supervisor has died. */
#define LAST_STOP_MS 2000
#define REPLY_MAX_BYTES ((size_t)4 << 20)

struct loop {
    struct worker worker;
    struct config_healthd config;
    uv_loop_t uv;
    uv_prepare_t before_sleep;
    uv_timer_t wake_up;
    struct chan_poll supervisor;
    struct outbound *outbound;
    struct healthd *healthd; /* NULL until the supervisor has sent MSG_START. */
    int exit_code;
    bool is_stopping_sequencer;
};

/* Sends a message to the supervisor, or drops it if the channel's queue is full. Dropping is safe: the next health
 * report supersedes a lost report, and the supervisor stops waiting for a lost command result at the command's
 * deadline. */
static void send_message(void *ctx, enum msg_type type, uint64_t request_id, const void *body)
{
    struct loop *l = ctx;
    (void)chan_poll_send(&l->supervisor, type, request_id, body, -1);
}

static void publish(void *ctx, const struct page_health *page)
{
    struct loop *l = ctx;
    page_publish(l->worker.page, page, clock_mono_ns());
}

static int handle_start(struct loop *l, const struct msg_start *start)
{
    const struct healthd_output output = {.ctx = l, .send = send_message, .publish = publish};
    if (l->healthd != NULL)
        return OC_EPROTO;
    if (start->log_level < LOG_LEVEL_COUNT)
        log_set_level((enum log_level)start->log_level);
    l->healthd = healthd_new(l->outbound, &l->config, &output);
    return l->healthd != NULL ? worker_ready(&l->worker) : -ENOMEM;
}

/* Applies reloaded settings. The health checks hold a pointer to l->config, so overwriting it is enough. A reload never
 * changes a URL, because the sandbox allows connections only to the URLs that healthd started with. */
static int apply_settings(void *ctx, const void *config, char *ret_error)
{
    struct loop *l = ctx;
    *ret_error = '\0';
    memcpy(&l->config, config, sizeof l->config);
    if (l->healthd != NULL)
        healthd_note_settings(l->healthd);
    return 0;
}

static int on_message(void *ctx, struct chan_msg *msg)
{
    struct loop *l = ctx;
    int rc = worker_handle(&l->worker, msg);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    if (msg->type == MSG_START)
        return handle_start(l, msg->body);
    if (l->healthd == NULL)
        return OC_EPROTO;
    healthd_handle_message(l->healthd, msg->type, msg->request_id, msg->body, msg->fd);
    return 0;
}

/* Called when the channel to the supervisor ends. Before exiting, healthd stops any sequencer that it has started,
 * because no other process is left to do so. Beside a Go conductor it does not, because that sequencer may have been
 * handed back since. */
static void on_supervisor_end(void *ctx, int rc)
{
    struct loop *l = ctx;
    chan_poll_close(&l->supervisor);
    if (rc != OC_ECLOSED)
        l->exit_code = WORKER_EXIT_INTERNAL;
    if (l->healthd != NULL && l->config.has_go_conductor == 0 && healthd_may_be_active(l->healthd)) {
        const struct msg_node_cmd stop = {.verb = NODE_CMD_STOP,
                                          .deadline_mono_ns = clock_mono_ns() + LAST_STOP_MS * MS_NS};
        LOG_INFO("stopping the sequencer because the supervisor has exited");
        l->is_stopping_sequencer = true;
        healthd_handle_message(l->healthd, MSG_NODE_CMD, 0, &stop, -1);
    } else {
        uv_stop(&l->uv);
    }
}

static uint64_t tick(struct loop *l, uint64_t now_ns)
{
    if (l->healthd == NULL)
        return UINT64_MAX;
    uint64_t next_ns = healthd_tick(l->healthd, now_ns);
    uint64_t beat_ns = now_ns + HEALTH_PAGE_BEAT_MS * MS_NS;
    page_beat(l->worker.page, now_ns);
    return next_ns < beat_ns ? next_ns : beat_ns;
}

/* Returns true once healthd may exit. During a shutdown, healthd first finishes the supervisor's commands that are
 * still running, but waits only until the deadline that the supervisor has set. */
static bool is_finished(const struct loop *l, uint64_t now_ns)
{
    const bool is_idle = l->healthd == NULL || healthd_is_idle(l->healthd);
    if (l->is_stopping_sequencer)
        return is_idle;
    return l->worker.draining && (is_idle || now_ns >= l->worker.drain_deadline_ns);
}

static void on_wake_up(uv_timer_t *timer)
{
    (void)timer;
}

/* Runs once per loop iteration, after all callbacks, because any response or message may have made more work due. */
static void before_sleep(uv_prepare_t *prepare)
{
    struct loop *l = prepare->data;
    const uint64_t now_ns = clock_mono_ns(), next_ns = tick(l, now_ns);
    if (is_finished(l, now_ns))
        uv_stop(&l->uv);
    uv_timer_start(&l->wake_up, on_wake_up, next_ns > now_ns ? (next_ns - now_ns - 1) / MS_NS + 1 : 0, 0);
}

static void enter_sandbox(const struct config_healthd *c)
{
    const struct sandbox_needs needs = {.urls = {c->node_rpc, c->execution_rpc, c->supervisor_rpc, c->el_p2p_rpc,
                                                 c->boost_next_url, c->l1_rpc, c->l1_proxy, c->engine_rpc,
                                                 c->batcher_rpc}};
    authorities_load_for(needs.urls, SANDBOX_URLS_MAX);
    sandbox_enter(&needs);
}

static bool open_loop(struct loop *l)
{
    const struct config_healthd *c = &l->config;
    const struct outbound_options options = {
        .reply_max_bytes = REPLY_MAX_BYTES,
        .endpoints = {{.url = c->engine_rpc, .jwt_secret = c->engine_secret},
                      {.url = c->l1_rpc, .proxy = c->l1_proxy, .no_proxy = c->no_proxy, .is_provider = true}},
    };
    l->supervisor =
        (struct chan_poll){.peer = "supervisor", .on_message = on_message, .on_end = on_supervisor_end, .ctx = l};
    if (uv_loop_init(&l->uv) < 0 || chan_poll_open(&l->supervisor, &l->uv, l->worker.sup) < 0)
        return false;
    uv_timer_init(&l->uv, &l->wake_up);
    uv_prepare_init(&l->uv, &l->before_sleep);
    l->before_sleep.data = l;
    uv_prepare_start(&l->before_sleep, before_sleep);
    l->outbound = outbound_new(&l->uv, &options);
    return l->outbound != NULL;
}

int main(void)
{
    static struct loop l;
    const int code = worker_open(&l.worker, ROLE_HEALTHD, &l.config, sizeof l.config, sizeof(struct page_health));
    if (code != 0)
        return code;
    l.worker.apply_settings = apply_settings;
    l.worker.ctx = &l;
    enter_sandbox(&l.config);
    if (!open_loop(&l)) {
        LOG_CRIT("healthd cannot start: out of memory or file descriptors");
        return WORKER_EXIT_TRY_LATER;
    }
    uv_run(&l.uv, UV_RUN_DEFAULT);
    healthd_free(l.healthd);
    outbound_free(l.outbound);
    worker_close(&l.worker);
    return l.exit_code;
}
