/* op-conductor-relay forwards the leader's flashblocks to WebSocket clients. This file has its event loop and its
 * channel to the supervisor. */
#include "rpcd/relay/flashblocks_relay.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/curl/authorities.h"
#include "shared/loop/chan_poll.h"
#include "shared/loop/loop_init.h"
#include "shared/sandbox/sandbox.h"
#include "shared/worker/worker.h"

#include <stdlib.h>
#include <string.h>

#define CLIENTS_MAX 2048
/* A stopping relay waits for its clients to disconnect until this long before the supervisor's deadline. */
#define DRAIN_MARGIN_NS (UINT64_C(2000000) * PAGE_BEAT_MS)

struct process {
    struct worker worker;
    struct config_relay config;
    uv_loop_t loop;
    uv_timer_t beat;
    uv_prepare_t before_sleep;
    struct chan_poll supervisor;
    struct relay relay;
};

static int add_listener(struct process *p, struct chan_msg *msg)
{
    struct msg_listener listener;
    const int fd = msg->fd;
    msg->fd = -1;
    memcpy(&listener, msg->body, sizeof listener);
    LOG_INFO("starting WebSocket server", LOG_U("port", listener.port));
    return websocket_server_add_listener(p->relay.server, fd);
}

static int on_supervisor_message(void *ctx, struct chan_msg *msg)
{
    struct process *p = ctx;
    struct msg_page page;
    int rc = worker_handle(&p->worker, msg);
    if (rc < 0)
        return rc;
    switch (msg->type) {
    case MSG_START:
        return worker_ready(&p->worker);
    case MSG_PAGE:
        memcpy(&page, msg->body, sizeof page);
        return status_set_page(&p->relay.status, &page, msg->fd);
    case MSG_PEER_DOWN:
        p->relay.status.is_consensus_down = true;
        return 0;
    case MSG_LISTENER:
        return add_listener(p, msg);
    case MSG_DRAIN:
        websocket_server_stop(p->relay.server);
        return 0;
    default:
        return 0;
    }
}

static void on_supervisor_end(void *ctx, int rc)
{
    (void)ctx;
    _Exit(rc == OC_ECLOSED ? WORKER_EXIT_OK : WORKER_EXIT_INTERNAL);
}

/* The timer only wakes the event loop, so that before_sleep runs at least every PAGE_BEAT_MS. */
static void on_beat(uv_timer_t *timer)
{
    (void)timer;
}

static void before_sleep(uv_prepare_t *prepare)
{
    struct process *p = prepare->data;
    relay_update(&p->relay);
    const uint64_t now_ns = clock_mono_ns();
    page_publish(p->worker.page, &p->relay.page, now_ns);
    uv_timer_start(&p->beat, on_beat, PAGE_BEAT_MS, 0);
    if (p->worker.draining &&
        (p->relay.page.client_count == 0 || now_ns + DRAIN_MARGIN_NS >= p->worker.drain_deadline_ns))
        _Exit(WORKER_EXIT_OK);
}

/* Returns the maximum number of flashblocks clients. They may use at most half of the file descriptors, because
 * unfinished handshakes and the connection to the flashblocks source need some too. */
static uint32_t find_client_limit(uint64_t descriptors)
{
    if (descriptors / 2 >= CLIENTS_MAX)
        return CLIENTS_MAX;
    LOG_WARN("The limit of open files allows fewer flashblocks clients than usual: raise it (ulimit -n)",
             LOG_U("clients", descriptors / 2));
    return (uint32_t)(descriptors / 2);
}

int main(void)
{
    static struct process p;
    int code = worker_open(&p.worker, ROLE_RELAY, &p.config, sizeof p.config, sizeof p.relay.page);
    if (code != 0)
        return code;
    const uint32_t clients_max = find_client_limit(p.worker.descriptor_limit);
    /* libcurl must be initialized before the sandbox is entered, because OpenSSL reads its configuration file. */
    const CURLcode curl_code = curl_global_init(CURL_GLOBAL_DEFAULT);
    const int reserve_fd = loop_open_reserve();
    const struct sandbox_needs needs = {.serves = true, .urls = {p.config.source_url, p.config.proxy}};
    authorities_load_for(needs.urls, SANDBOX_URLS_MAX);
    sandbox_enter(&needs);

    p.supervisor = (struct chan_poll){
        .peer = "supervisor", .on_message = on_supervisor_message, .on_end = on_supervisor_end, .ctx = &p};
    if (curl_code != CURLE_OK || loop_init(&p.loop, reserve_fd) < 0 ||
        chan_poll_open(&p.supervisor, &p.loop, p.worker.sup) < 0 ||
        relay_start(&p.relay, &p.loop, &p.config, clients_max) < 0) {
        LOG_CRIT("The relay cannot start: out of memory or file descriptors");
        return WORKER_EXIT_TRY_LATER;
    }
    uv_timer_init(&p.loop, &p.beat);
    uv_prepare_init(&p.loop, &p.before_sleep);
    p.before_sleep.data = &p;
    uv_prepare_start(&p.before_sleep, before_sleep);
    uv_run(&p.loop, UV_RUN_DEFAULT); /* The loop runs until a callback exits the process. */
    return WORKER_EXIT_INTERNAL;
}
