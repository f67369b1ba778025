/* op-conductor-healthd: checks op-node's health, and runs the supervisor's commands on it. Waits for the supervisor's
 * messages and for HTTP answers at the same time, so that a health check never delays a command. */
#include "healthd/healthd.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/curl/authorities.h"
#include "shared/sandbox/sandbox.h"
#include "shared/worker/worker.h"

#include <curl/curl.h>
#include <errno.h>
#include <limits.h>
#include <string.h>

/* How long op-node may take to stop its sequencer after the supervisor has died. */
#define LAST_STOP_MS 2000

struct loop {
    struct worker worker;
    struct config_healthd config;
    struct outbound *http;
    struct healthd *healthd; /* NULL before START */
    int send_error;
};

static void send_message(void *ctx, enum msg_type type, uint64_t request_id, const void *body)
{
    struct loop *l = ctx;
    int rc = chan_send(l->worker.sup, type, request_id, body, -1);
    if (rc != 0 && l->send_error == 0)
        l->send_error = rc;
}

static void publish(void *ctx, const struct page_health *page)
{
    struct loop *l = ctx;
    page_publish(l->worker.page, page, clock_mono_ns());
}

static int take_start(struct loop *l, const struct msg_start *start)
{
    const struct healthd_output output = {.ctx = l, .send = send_message, .publish = publish};
    if (l->healthd != NULL)
        return OC_EPROTO;
    if (start->log_level < LOG_LEVEL_COUNT)
        log_set_level((enum log_level)start->log_level);
    l->healthd = healthd_new(l->http, &l->config, &output);
    return l->healthd != NULL ? worker_ready(&l->worker) : -ENOMEM;
}

/* The checks read the limits where they stand. The addresses never change, because the sandbox knows only these. */
static int take_settings(void *ctx, const void *config, char *ret_error)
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
        return take_start(l, msg->body);
    if (l->healthd == NULL)
        return OC_EPROTO;
    healthd_take(l->healthd, msg->type, msg->request_id, msg->body, msg->fd);
    return 0;
}

/* Called when the supervisor is gone. Nothing else would stop a sequencer that this process started. */
static void stop_sequencer(struct loop *l)
{
    const struct msg_node_cmd stop = {.verb = NODE_CMD_STOP,
                                      .deadline_mono_ns = clock_mono_ns() + LAST_STOP_MS * MS_NS};
    LOG_INFO("stopping the sequencer because the supervisor has exited");
    healthd_take(l->healthd, MSG_NODE_CMD, 0, &stop, -1);
    while (!healthd_is_idle(l->healthd)) {
        (void)healthd_tick(l->healthd, clock_mono_ns());
        http_step(l->http, -1, 0, 20);
    }
}

static int wait_ms(uint64_t next_ns, uint64_t now_ns)
{
    if (next_ns <= now_ns)
        return 0;
    uint64_t ms = (next_ns - now_ns + MS_NS - 1) / MS_NS;
    return ms > INT_MAX ? INT_MAX : (int)ms;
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

/* Lets the commands finish first, unless the supervisor's deadline passes. */
static bool is_drained(const struct loop *l, uint64_t now_ns)
{
    if (!l->worker.draining)
        return false;
    return l->healthd == NULL || healthd_is_idle(l->healthd) || now_ns >= l->worker.drain_deadline_ns;
}

static int run(struct loop *l)
{
    struct chan *sup = l->worker.sup;
    for (;;) {
        uint64_t now_ns = clock_mono_ns();
        uint64_t next_ns = tick(l, now_ns);
        if (is_drained(l, now_ns))
            return WORKER_EXIT_OK;
        http_step(l->http, chan_fd(sup), chan_want(sup), wait_ms(next_ns, now_ns));
        int rc = chan_step(sup, on_message, l);
        if (rc == 0)
            rc = l->send_error;
        if (rc == 0)
            continue;
        if (l->healthd != NULL && healthd_may_be_active(l->healthd))
            stop_sequencer(l);
        if (rc == OC_ECLOSED)
            return WORKER_EXIT_OK;
        LOG_ERROR("the control channel has failed", LOG_E(rc));
        return WORKER_EXIT_INTERNAL;
    }
}

static void enter_sandbox(const struct config_healthd *c)
{
    const struct sandbox_needs needs = {.urls = {c->node_rpc, c->execution_rpc, c->supervisor_rpc, c->el_p2p_rpc,
                                                 c->boost_next_url, c->l1_rpc, c->engine_rpc}};
    authorities_load_for(needs.urls, SANDBOX_URLS_MAX);
    sandbox_enter(&needs);
}

int main(void)
{
    static struct loop l;
    int code = worker_open(&l.worker, ROLE_HEALTHD, &l.config, sizeof l.config, sizeof(struct page_health));
    if (code != 0)
        return code;
    l.worker.take_settings = take_settings;
    l.worker.ctx = &l;
    enter_sandbox(&l.config);
    if (curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK)
        l.http = http_new();
    if (l.http != NULL) {
        http_sign_for(l.http, l.config.engine_rpc, l.config.engine_secret);
        code = run(&l);
    } else {
        LOG_ERROR("libcurl cannot be initialised");
        code = WORKER_EXIT_INTERNAL;
    }
    healthd_free(l.healthd);
    http_free(l.http);
    worker_close(&l.worker);
    curl_global_cleanup();
    return code;
}
