/* op-conductor-rpcd: the JSON-RPC and metrics server of a conductor. */
#include "rpcd/core/channels.h"
#include "rpcd/core/memory_and_fd_budgets.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/history_copies/copier.h"
#include "rpcd/http/http_servers.h"
#include "rpcd/http/routes.h"
#include "rpcd/http/rpc_tls.h"
#include "rpcd/methods/commit_calls.h"
#include "rpcd/methods/methods.h"
#include "rpcd/methods/read_payload.h"
#include "rpcd/metrics/call_metrics.h"
#include "rpcd/shadow/forward_to_go.h"
#include "rpcd/shadow/go_conductor.h"
#include "rpcd/wiring/apply_settings.h"
#include "rpcd/wiring/dispatch_messages.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/manual_path.h"
#include "shared/curl/authorities.h"
#include "shared/loop/loop_init.h"
#include "shared/sandbox/sandbox.h"
#include "shared/shm/page_contents.h"

#include <malloc.h>
#include <string.h>

#define PROXY_CONNECT_TIMEOUT_MS 2000
#define MMAP_THRESHOLD_BYTES (128 << 10)
#define TRIM_THRESHOLD_BYTES (4 << 20)

/* Makes malloc return large allocations to the kernel when they are freed. By default, once glibc has freed an
 * allocation of up to 32 MiB, it serves that size from the heap and keeps the pages. Many clients that each send part
 * of a large body would then leave far more memory resident than memory_and_fd_budgets.h allows. */
static void return_large_blocks_at_once(void)
{
    (void)mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES);
    (void)mallopt(M_TRIM_THRESHOLD, TRIM_THRESHOLD_BYTES);
}

static void enter_sandbox(const struct config_rpcd *config)
{
    struct sandbox_needs needs = {.serves = true};
    if (config->enable_proxy || config->has_batcher) {
        needs.urls[0] = config->node_rpc;
        needs.urls[1] = config->execution_rpc;
    }
    needs.urls[2] = config->go_rpc;
    authorities_load_for(needs.urls, SANDBOX_URLS_MAX);
    sandbox_enter(&needs);
}

static void note_forbidden_commit(struct rpcd *app)
{
    commit_note_refusal(app, COMMIT_REFUSAL_FORBIDDEN);
}

static void note_refused_miner_call(struct rpcd *app, bool is_for_token)
{
    if (is_for_token)
        proxy_note_refusal(app, BATCHER_REFUSED_PERMISSION);
    else
        channels_notify_supervisor(app->channels, MSG_MINER_ANSWER,
                                   &(struct msg_miner_answer){.error = JSONRPC_METHOD_NOT_FOUND});
}

static int build(struct rpcd *app)
{
    client_queue_init(&app->client_queue, &app->loop);
    app->status.config = &app->config.common;
    app->status.runbook_base_url = app->config.runbook_base_url;
    event_stream_init(&app->event_stream, &app->loop, &app->status);
    web_origins_init(&app->origins, &app->config.allowed_origins);
    app->metrics = metrics_new(&app->status);
    app->commits = commits_new(app);
    app->payload_readers = payload_readers_new(app);
    app->history_copier = history_copier_new(app);
    if (app->metrics == NULL || app->history_copier == NULL || app->commits == NULL || app->payload_readers == NULL ||
        http_servers_init(app) < 0)
        return -1;
    struct memory_budget *answer_budget = http_server_answer_budget(app->rpc_server);
    app->client = outbound_new(&app->loop, &(struct outbound_options){.reply_max_bytes = BUDGET_PROXY_ANSWER_BYTES,
                                                                      .reply_budget = answer_budget,
                                                                      .connect_timeout_ms = PROXY_CONNECT_TIMEOUT_MS});
    if (app->client == NULL)
        return -1;
    if (app->config.go_rpc[0] != '\0') {
        app->status.shadow.is_configured = true;
        app->go = go_conductor_new(app);
        app->forwarder = forwarder_new(app, routes_on_rpc);
        if (app->go == NULL || app->forwarder == NULL)
            return -1;
    }
    rpc_tls_start(app);
    app->rpc = (struct rpc_service){.app = app,
                                    .client_queue = &app->client_queue,
                                    .handlers = method_handlers,
                                    .has_proxy = app->config.enable_proxy != 0,
                                    .answer_budget = answer_budget,
                                    .try_commit = commit_try_fast_path,
                                    .note_unreadable_commit = commit_note_unreadable,
                                    .note_forbidden_commit = note_forbidden_commit,
                                    .note_refused_miner_call = note_refused_miner_call,
                                    .count = metrics_count_call,
                                    .metrics = app->metrics,
                                    .refusals = &app->refusals};
    /* The channels are opened last, because their message handlers use everything above. */
    app->channels = channels_new(app, &dispatch_handlers);
    return app->channels == NULL ? -1 : 0;
}

static int check(struct rpcd *app)
{
    int code = worker_open_for_check(ROLE_RPCD, &app->config, sizeof app->config);
    if (code != 0)
        return code;
    const char *problem = authorities_load();
    if (problem != NULL)
        LOG_WARN("Some certificate authorities are missing, so TLS connections may fail", LOG_S("err", problem));
    return rpc_tls_load_initial(app) < 0 ? WORKER_EXIT_CONFIG : 0;
}

int main(int argc, char **argv)
{
    static struct rpcd app;
    const struct msg_empty page = {0};
    if (argc == 2 && strcmp(argv[1], WORKER_CHECK_ARGUMENT) == 0)
        return check(&app);
    int code = worker_open(&app.worker, ROLE_RPCD, &app.config, sizeof app.config, sizeof page);
    if (code != 0)
        return code;
    return_large_blocks_at_once();
    manual_locate();
    /* The credentials must be derived before the sandbox is entered, because OpenSSL may read its configuration
     * file. */
    credentials_init(&app.credentials, &app.config);
    /* A renewal replaces the certificate and the key one after the other, so they may match in a moment. */
    if (rpc_tls_load_initial(&app) < 0)
        return WORKER_EXIT_TRY_LATER;
    app.worker.apply_settings = rpcd_apply_settings;
    app.worker.ctx = &app;
    int reserve_fd = loop_open_reserve();
    enter_sandbox(&app.config);
    if (loop_init(&app.loop, reserve_fd) < 0 || build(&app) < 0) {
        LOG_CRIT("rpcd cannot start: out of memory or file descriptors");
        return WORKER_EXIT_TRY_LATER;
    }
    /* rpcd publishes its shared page only once and never renews the page's heartbeat, because the supervisor checks
     * rpcd's liveness with pings. */
    page_publish(app.worker.page, &page, clock_mono_ns());
    uv_run(&app.loop, UV_RUN_DEFAULT); /* The loop runs until http_servers_exit ends the process. */
    return WORKER_EXIT_INTERNAL;
}
