#include "rpcd/methods/commit_error_response.h"

#include "rpcd/commit/commit_decisions.h"
#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/time_limits.h"

#include <stdio.h>
#include <stdlib.h>

/* Some consensus clients gossip a block when its commit fails. This is how long rpcd withholds a commit's error while
 * it waits for the supervisor to kill such a managed client. The timeout is very long, because the supervisor may be
 * hung. The client itself waits for the answer without a limit. */
#define KILL_TIMEOUT_MS UINT64_C(3600000)
/* How long the managed client has to answer the admin call of probe_node before it is killed. A client that is merely
 * busy for longer is killed needlessly, which is safer than letting it gossip a refused block. */
#define PROBE_TIMEOUT_MS 500

struct held_refusal {
    struct rpc_call *call;
    int code;
    char text[600];
};

static void release(struct held_refusal *r)
{
    rpc_reply_error(r->call, r->code, "%s", r->text);
    free(r);
}

static void on_killed(void *ctx, int rc, const void *body, int *fd)
{
    (void)rc;
    (void)body;
    (void)fd;
    release(ctx);
}

static void kill_node(struct held_refusal *r)
{
    if (channels_request(r->call->app->channels, ROLE_SUPERVISOR, MSG_KILL_NODE, &(struct msg_empty){0}, -1,
                         clock_mono_ns() + KILL_TIMEOUT_MS * MS_NS, on_killed, r) != 0)
        release(r);
}

static bool is_caller_waiting(const struct rpc_call *call)
{
    const struct http_request *req = rpc_call_request(call);
    return req != NULL && !http_request_client_closed(req);
}

static void end_probe(struct held_refusal *r, bool has_answered)
{
    if (commit_decide_after_probe(has_answered, !is_caller_waiting(r->call)) == REFUSAL_KILL)
        kill_node(r);
    else
        release(r);
}

static void on_probe(void *ctx, struct outbound_reply *result)
{
    struct json_span value, error;
    const bool has_answered =
        result->rc == 0 && jsonrpc_parse_answer(result->body, result->body_len, &value, &error) >= 0 && error.len == 0;
    end_probe(ctx, has_answered);
}

/* Sends the managed consensus client an admin call, to find out whether it is the sender of the refused commit. Returns
 * whether the admin call was sent.
 *
 * Asking the execution client whether it has the block would not identify the sender, because gossip from a new leader
 * may already have replaced the block. */
static bool probe_node(struct held_refusal *r)
{
    static const char body[] = "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"admin_sequencerActive\",\"params\":[]}";
    const struct rpcd *app = r->call->app;
    /* The sandbox allows connections to op-node only if the proxy is enabled. */
    if (!app->config.enable_proxy)
        return false;
    const struct outbound_request request = {
        .url = app->config.node_rpc, .body = strdup(body), .body_len = sizeof body - 1, .timeout_ms = PROBE_TIMEOUT_MS};
    return request.body != NULL && outbound_start(app->client, &request, on_probe, r, NULL) == 0;
}

static enum refusal_action decide(struct rpc_call *call, int rc)
{
    struct page_supervisor page;
    const struct refusal_facts facts = {.rc = rc,
                                        .supervisor = status_read_supervisor(&call->app->status, &page) ? &page : NULL,
                                        .is_caller_gone = !is_caller_waiting(call),
                                        .has_managed_token = rpc_call_caller(call)->is_managed_node};
    return commit_decide_refusal(&facts);
}

void refuse_commit(struct rpc_call *call, int rc, const char *prefix, const char *text)
{
    const int code = (rc == OC_ERANGE || rc == OC_ESYNTAX) && *prefix == '\0' ? JSONRPC_INVALID_PARAMS : JSONRPC_SERVER;
    const enum refusal_action action = decide(call, rc);
    struct held_refusal *r = action != REFUSAL_ANSWER ? malloc(sizeof *r) : NULL;
    if (r == NULL) {
        rpc_reply_error(call, code, "%s%s", prefix, text);
        return;
    }
    r->call = call;
    r->code = code;
    snprintf(r->text, sizeof r->text, "%s%s", prefix, text);
    if (action == REFUSAL_KILL)
        kill_node(r);
    else if (!probe_node(r))
        end_probe(r, false);
}
