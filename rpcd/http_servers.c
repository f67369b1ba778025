#include "rpcd/http_servers.h"

#include "rpcd/admin_credentials.h"
#include "rpcd/routes.h"
#include "rpcd/rpc_tls.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define METRICS_CONNECTIONS_MAX 64
#define DRAIN_PERIOD_MS 5
#define DRAIN_QUIET_PERIODS 20

static uv_timer_t drain_timer;

int http_servers_init(struct rpcd *app)
{
    struct http_server_options options;
    http_server_options_init(&options);
    if (app->config.max_body_bytes > 0)
        options.max_body_bytes = app->config.max_body_bytes;
    options.handler = routes_on_rpc;
    options.judge_plain = rpc_tls_judge_plain;
    options.on_tls_failure = rpc_tls_log_failure;
    options.on_rejected_body = routes_on_rejected_body;
    options.ctx = app;
    app->rpc_server = http_server_new(&app->loop, &options);
    http_server_options_init(&options);
    options.max_body_bytes = 4096;
    options.max_connections = METRICS_CONNECTIONS_MAX;
    options.handler = routes_on_metrics;
    options.ctx = app;
    app->metrics_server = http_server_new(&app->loop, &options);
    return app->rpc_server == NULL || app->metrics_server == NULL ? -ENOMEM : 0;
}

int http_servers_take(struct rpcd *app, struct chan_msg *msg)
{
    struct msg_listener listener;
    memcpy(&listener, msg->body, sizeof listener);
    int fd = msg->fd;
    if (listener.kind != LISTENER_RPC && listener.kind != LISTENER_METRICS && listener.kind != LISTENER_ADMIN)
        return OC_EPROTO;
    if (listener.kind == LISTENER_ADMIN && peer_set_owner(fd) < 0)
        return OC_EPROTO;
    msg->fd = -1;
    int rc = http_server_add_listener(listener.kind == LISTENER_METRICS ? app->metrics_server : app->rpc_server, fd,
                                      listener.kind == LISTENER_ADMIN ? peer_refuse : NULL);
    if (rc < 0)
        LOG_ERROR("Cannot serve a listener", LOG_U("kind", listener.kind), LOG_U("port", listener.port), LOG_E(rc));
    else
        LOG_DEBUG("Serving", LOG_U("kind", listener.kind), LOG_U("port", listener.port));
    return rc;
}

_Noreturn void http_servers_exit(struct rpcd *app, int code)
{
    worker_close(&app->worker);
    _Exit(code);
}

static void on_drain(uv_timer_t *timer)
{
    static unsigned quiet_periods; /* without a pending request; answers may still be in transit */
    struct rpcd *app = timer->data;
    quiet_periods = http_server_pending_count(app->rpc_server) == 0 ? quiet_periods + 1 : 0;
    bool is_done = quiet_periods > 0 && http_server_connection_count(app->rpc_server) == 0;
    if (is_done || quiet_periods > DRAIN_QUIET_PERIODS || clock_mono_ns() >= app->worker.drain_deadline_ns)
        http_servers_exit(app, WORKER_EXIT_OK);
}

void http_servers_drain(struct rpcd *app)
{
    http_server_stop_accepting(app->rpc_server);
    http_server_stop_accepting(app->metrics_server);
    uv_timer_init(&app->loop, &drain_timer);
    drain_timer.data = app;
    uv_timer_start(&drain_timer, on_drain, DRAIN_PERIOD_MS, DRAIN_PERIOD_MS);
}
