#include "rpcd/http/http_servers.h"

#include "rpcd/access/admin_credentials.h"
#include "rpcd/core/memory_and_fd_budgets.h"
#include "rpcd/http/admit_request.h"
#include "rpcd/http/notice_batcher_and_proxy.h"
#include "rpcd/http/routes.h"
#include "rpcd/http/rpc_tls.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define METRICS_ANSWERS_BYTES ((size_t)8 << 20)
#define READ_AHEAD_BYTES (16 << 10)
#define DRAIN_PERIOD_MS 5
#define DRAIN_QUIET_PERIODS 20

static uv_timer_t drain_timer;

static uint32_t find_connection_limit(uint64_t descriptors)
{
    const uint64_t reserved = min_u64(BUDGET_RESERVED_DESCRIPTORS, descriptors / 2);
    if (descriptors - reserved >= BUDGET_RPC_CONNECTIONS)
        return BUDGET_RPC_CONNECTIONS;
    LOG_WARN("The hard limit of open files allows fewer RPC connections than usual: raise it (ulimit -Hn)",
             LOG_U("connections", descriptors - reserved));
    return (uint32_t)(descriptors - reserved);
}

/* Sets the options that the RPC server and the metrics server share. To bound memory, a connection holds at most one
 * request or answer, plus READ_AHEAD_BYTES of the next request. */
static void init_options(struct http_server_options *options, struct rpcd *app)
{
    http_server_options_init(options);
    options->write_queue_bytes = 0;
    options->read_ahead_bytes = READ_AHEAD_BYTES;
    options->ctx = app;
}

static const char *authorize_plaintext(void *ctx, const struct http_request *req)
{
    const char *refusal = rpc_tls_check_plaintext(ctx, req);
    if (refusal != NULL)
        sightings_note_plaintext(ctx, req, admit_find_access(ctx, req));
    return refusal;
}

int http_servers_init(struct rpcd *app)
{
    struct http_server_options options;
    init_options(&options, app);
    if (app->config.max_body_bytes > 0)
        options.max_body_bytes = app->config.max_body_bytes;
    options.bodies_total_bytes = max_u64(options.max_body_bytes, BUDGET_DEFAULT_BODY_BYTES);
    options.priority_bodies_total_bytes = options.bodies_total_bytes + BUDGET_COMMIT_BODIES_EXTRA_BYTES;
    options.answers_total_bytes = BUDGET_ANSWERS_PER_BODY * options.bodies_total_bytes;
    options.max_connections = find_connection_limit(app->worker.descriptor_limit);
    options.handler = routes_on_rpc;
    options.has_priority = routes_is_commit;
    options.authorize_plaintext = authorize_plaintext;
    options.on_tls_failure = rpc_tls_log_failure;
    options.on_rejected_body = routes_on_rejected_body;
    app->rpc_server = http_server_new(&app->loop, &options);
    init_options(&options, app);
    options.max_body_bytes = 4096;
    options.answers_total_bytes = METRICS_ANSWERS_BYTES;
    options.max_connections = (uint32_t)min_u64(BUDGET_METRICS_CONNECTIONS, app->worker.descriptor_limit / 8);
    options.handler = routes_on_metrics;
    app->metrics_server = http_server_new(&app->loop, &options);
    return app->rpc_server == NULL || app->metrics_server == NULL ? -ENOMEM : 0;
}

int http_servers_add_listener(struct rpcd *app, struct chan_msg *msg)
{
    struct msg_listener listener;
    memcpy(&listener, msg->body, sizeof listener);
    int fd = msg->fd;
    if (listener.kind != LISTENER_RPC && listener.kind != LISTENER_METRICS && listener.kind != LISTENER_ADMIN)
        return OC_EPROTO;
    if (listener.kind == LISTENER_ADMIN && admin_set_socket_owner(fd) < 0)
        return OC_EPROTO;
    msg->fd = -1;
    int rc = http_server_add_listener(listener.kind == LISTENER_METRICS ? app->metrics_server : app->rpc_server, fd,
                                      listener.kind == LISTENER_ADMIN ? admin_check_peer : NULL);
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
    /* The number of consecutive timer ticks without a pending request. rpcd waits for several such ticks while
     * connections are open, because answers may still be in transit. */
    static unsigned quiet_periods = 0;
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
