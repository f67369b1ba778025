#include "rpcd/http/routes.h"

#include "rpcd/core/rpcd.h"
#include "rpcd/http/admit_request.h"
#include "rpcd/http/notice_batcher_and_proxy.h"
#include "rpcd/http/probes.h"
#include "rpcd/methods/cluster_history.h"
#include "rpcd/methods/commit_calls.h"
#include "rpcd/metrics/call_metrics.h"
#include "rpcd/shadow/forward_to_go.h"
#include "rpcd/shadow/go_conductor.h"
#include "rpcd/status_page/status_page.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
static bool is_json_type(const char *type)
{
    static const char *const allowed[] = {"application/json", "application/json-rpc", "application/jsonrequest"};
    if (type == NULL)
        return false;
    size_t len = strcspn(type, ";");
    while (len > 0 && (type[len - 1] == ' ' || type[len - 1] == '\t'))
        len--;
    for (size_t i = 0; i < sizeof allowed / sizeof allowed[0]; i++)
        if (strlen(allowed[i]) == len && strncasecmp(type, allowed[i], len) == 0)
            return true;
    return false;
}

static void refuse_content_type(struct rpcd *app, struct http_request *req, const struct caller *caller)
{
    if (rpc_may_commit(caller->access) && rpc_names_commit(req))
        commit_note_unreadable(app, req, OC_ESYNTAX, "invalid content type");
    http_respond_text(req, 415, "invalid content type, only application/json is supported\n");
}

static void serve_root(struct rpcd *app, struct http_request *req, const struct caller *caller)
{
    const char *method = http_request_method(req);
    if (admit_is_empty_request(req))
        http_respond(req, 200, NULL, NULL, 0);
    else if (strcmp(method, "PUT") == 0 || strcmp(method, "DELETE") == 0 || strcmp(method, "CONNECT") == 0)
        http_respond_text(req, 405, "method not allowed\n");
    else if (!is_json_type(http_request_header(req, "content-type")))
        refuse_content_type(app, req, caller);
    else if (app->forwarder == NULL || caller->is_managed_batcher || !forwarder_take(app->forwarder, req))
        rpc_serve(&app->rpc, req, caller);
}

static void serve_version(const struct rpcd *app, struct http_request *req)
{
    struct text body = {0};
    text_put(&body, "{\"version\":");
    text_add_json(&body, app->config.common.version);
    text_put(&body, "}\n");
    text_respond(&body, req, "application/json");
}

static void serve_commit(struct rpcd *app, struct http_request *req, unsigned access)
{
    struct jsonrpc_error error;
    if (!rpc_is_allowed(&app->rpc, req, access, METHOD_COMMIT, &error)) {
        commit_note_refusal(app, COMMIT_REFUSAL_FORBIDDEN);
        http_respond_text(req, 403, error.message);
    } else if (app->forwarder == NULL || !forwarder_take(app->forwarder, req)) {
        commit_binary(app, req);
    }
}

static void serve_leader_probe(struct rpcd *app, struct http_request *req)
{
    sightings_note_leader_probe(app);
    probes_serve_leader(&app->status, req);
}

static bool is_healthz(const char *path)
{
    return strcmp(path, "/healthz") == 0 || strcmp(path, "/healthz/") == 0;
}

static void serve(void *ctx)
{
    struct http_request *req = ctx;
    struct rpcd *app = http_request_data(req);
    const char *path = http_request_path(req);
    struct caller caller;
    if (http_request_is_disconnected(req))
        http_respond_abort(req);
    else if (http_request_header(req, SHADOW_HEADER_NAME) != NULL)
        http_respond_text(req, 403, "--shadow.go-rpc must name a Go op-conductor, and this is none\n");
    else if (is_healthz(path)) /* /healthz, /leader and /ready are for load balancers, and need no token. */
        serve_version(app, req);
    else if (strcmp(path, "/leader") == 0)
        serve_leader_probe(app, req);
    else if (strcmp(path, "/ready") == 0)
        probes_serve_ready(&app->status, req);
    else if ((caller = admit_request(app, req)).access == 0)
        return;
    else if (app->config.status_page != 0 && status_page_is_wanted(req))
        status_page_serve(&app->status, &app->event_stream, req);
    else if (app->config.status_page != 0 && status_page_wants_history(req))
        cluster_history_serve_page(app, req);
    else if (strcmp(path, "/") == 0)
        serve_root(app, req, &caller);
    else if (strcmp(path, COMMIT_PATH) == 0)
        serve_commit(app, req, caller.access);
    else
        http_respond_text(req, 404, "404 page not found\n");
}

static enum client_queue_lane choose_lane(struct http_request *req)
{
    const char *path = http_request_path(req);
    if (http_request_has_priority(req))
        return CLIENT_QUEUE_COMMITS;
    if (is_healthz(path) || strcmp(path, "/leader") == 0 || strcmp(path, "/ready") == 0)
        return CLIENT_QUEUE_PROBES;
    return strcmp(path, "/") == 0 && rpc_is_leader_check(req) ? CLIENT_QUEUE_PROBES : CLIENT_QUEUE_OTHERS;
}

void routes_on_rpc(void *ctx, struct http_request *req)
{
    struct rpcd *app = ctx;
    const char *path = http_request_path(req);
    LOG_DEBUG("served HTTP request", LOG_S("method", http_request_method(req)), LOG_S("path", path));
    http_request_set_data(req, app);
    client_queue_add(&app->client_queue, choose_lane(req), serve, req);
}

/* Returns whether the request is a commit from a caller that may commit. The permissions alone are not enough, because
 * without authentication everybody may commit, so the path and the start of the body are checked too. */
bool routes_is_commit(void *ctx, struct http_request *req)
{
    const char *path = http_request_path(req);
    size_t len;
    const char *body = http_request_body(req, &len);
    const bool is_commit =
        strcmp(path, COMMIT_PATH) == 0 || (strcmp(path, "/") == 0 && jsonrpc_begins_with_commit(body, len));
    return is_commit && rpc_may_commit(admit_find_access(ctx, req));
}

void routes_on_rejected_body(void *ctx, struct http_request *req, int status, const char *text)
{
    struct rpcd *app = ctx;
    const char *path = http_request_path(req);
    char reason[TEXT_SIZE];
    /* A body above the size limit is rejected unread, so its JSON-RPC method is unknown. It counts as a commit, because
     * only commits are that large. */
    const bool is_too_large = status == 413;
    const bool is_json_commit = strcmp(path, "/") == 0 && (is_too_large || rpc_names_commit(req));
    const bool is_commit = is_json_commit || strcmp(path, COMMIT_PATH) == 0;
    if (!is_commit || !rpc_may_commit(admit_find_access(app, req)))
        return;
    snprintf(reason, sizeof reason, "%s%s", text, is_too_large ? ": raise --rpc.max-body-size" : "");
    commit_note_unreadable(app, req, is_too_large ? OC_ERANGE : OC_ESYNTAX, reason);
}

static void serve_metrics(void *ctx)
{
    struct http_request *req = ctx;
    const struct rpcd *app = http_request_data(req);
    const struct metrics_gauges gauges = {.rpc_connections = http_server_connection_count(app->rpc_server),
                                          .commits_held = commits_held_count(app->commits),
                                          .commits_sent = commits_sent_count(app->commits),
                                          .refusals = &app->refusals};
    if (http_request_is_disconnected(req))
        http_respond_abort(req);
    else
        metrics_serve(app->metrics, &gauges, req);
}

void routes_on_metrics(void *ctx, struct http_request *req)
{
    struct rpcd *app = ctx;
    http_request_set_data(req, app);
    client_queue_add(&app->client_queue, CLIENT_QUEUE_OTHERS, serve_metrics, req);
}
