#include "rpcd/shadow/forward_to_go.h"

#include "rpcd/core/rpcd.h"
#include "rpcd/shadow/go_conductor.h"
#include "rpcd/shadow/inspect_request.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The Go op-conductor's own deadline for a request. */
#define FORWARD_TIMEOUT_MS 30000
#define COMMITS_MAX 32
#define HOLD_PERIOD_MS 2

struct forwarder {
    struct rpcd *app;
    http_handler_fn route_again;
    uv_timer_t timer;
    unsigned held_count;
    struct http_request *held[COMMITS_MAX];
};

/* A commit that has been forwarded. It counts as in flight until it is decoded, so that the block number in rpcd's
 * report is final when rpcd confirms a takeover. */
struct forwarded_commit {
    struct rpcd *app;
    struct http_request *req;
    bool is_binary;
    char *body;
    size_t len;
    uint64_t number;
    char problem[TEXT_SIZE];
};

static char *copy_body(struct http_request *req, size_t *ret_len)
{
    const char *body = http_request_body(req, ret_len);
    char *copy = malloc(*ret_len + 1);
    return copy != NULL ? memcpy(copy, body, *ret_len + 1) : NULL;
}

static bool is_binary_commit(const struct http_request *req)
{
    return strcmp(http_request_path(req), "/") != 0;
}

/* Returns whether the request is on its way. If not, it has been answered. */
static bool send_to_go(struct rpcd *app, struct outbound *client, struct http_request *req, outbound_done_fn done,
                       void *ctx)
{
    char url[CONFIG_URL_SIZE + 32];
    const char *type = http_request_header(req, "content-type");
    struct outbound_request request = {
        .url = url, .timeout_ms = FORWARD_TIMEOUT_MS, .content_type = type, .headers = {SHADOW_HEADER}};
    snprintf(url, sizeof url, "%s%s", app->config.go_rpc, is_binary_commit(req) ? http_request_path(req) : "");
    request.body = copy_body(req, &request.body_len);
    if (request.body != NULL && outbound_start(client, &request, done, ctx, NULL) == 0)
        return true;
    http_respond_text(req, 503, "too many calls are waiting for the Go op-conductor: try again\n");
    return false;
}

static void relay_answer(void *ctx, struct outbound_reply *reply)
{
    struct http_request *req = ctx;
    char text[sizeof reply->text + 80];
    if (reply->rc < 0) {
        snprintf(text, sizeof text, "the Go op-conductor is in charge, and does not answer: %s\n", reply->text);
        http_respond_text(req, 502, text);
        return;
    }
    const char *type =
        reply->status == 200 && !is_binary_commit(req) ? "application/json" : "text/plain; charset=utf-8";
    if (reply->body == NULL)
        http_respond(req, reply->status, type, NULL, 0);
    else
        http_respond_owned(req, reply->status, type, reply->body, reply->body_len);
    reply->body = NULL;
}

/* ---- commits ---- */

static void end_commit(struct forwarded_commit *c)
{
    struct rpcd *app = c->app;
    free(c->body);
    free(c);
    app->status.shadow.commits_in_flight--;
    go_conductor_review(app->go);
}

static void decode_commit(void *ctx)
{
    struct forwarded_commit *c = ctx;
    inspect_commit((struct json_span){c->body, c->len}, c->is_binary, &c->number, c->problem, sizeof c->problem);
}

static void count_commit(void *ctx)
{
    struct forwarded_commit *c = ctx;
    struct shadow_report *report = &c->app->status.shadow.report;
    const bool is_unreadable = c->problem[0] != '\0';
    if (is_unreadable && report->is_last_unreadable == 0)
        LOG_WARN("This release cannot read a commit that the Go op-conductor has accepted",
                 LOG_S("reason", c->problem));
    report->is_last_unreadable = is_unreadable;
    if (is_unreadable) {
        report->unreadable_total++;
    } else {
        report->read_total++;
        report->last_number = c->number;
    }
    end_commit(c);
}

static void start_decoding(void *ctx)
{
    struct forwarded_commit *c = ctx;
    client_queue_work(&c->app->client_queue, CLIENT_QUEUE_OTHERS, c->len, decode_commit, count_commit, c);
}

static bool may_be_stored(const struct outbound_reply *reply)
{
    struct json_span result, error = {0};
    if (reply->rc < 0)
        return reply->was_sent;
    return reply->status == 200 &&
           (jsonrpc_parse_answer(reply->body != NULL ? reply->body : "", reply->body_len, &result, &error) < 0 ||
            error.len == 0);
}

static void on_commit_answered(void *ctx, struct outbound_reply *reply)
{
    struct forwarded_commit *c = ctx;
    if (may_be_stored(reply))
        c->body = copy_body(c->req, &c->len);
    relay_answer(c->req, reply);
    if (c->body != NULL)
        client_queue_add(&c->app->client_queue, CLIENT_QUEUE_OTHERS, start_decoding, c);
    else
        end_commit(c);
}

static void forward_commit(struct rpcd *app, struct http_request *req)
{
    struct forwarded_commit *c = app->status.shadow.commits_in_flight < COMMITS_MAX ? calloc(1, sizeof *c) : NULL;
    if (c == NULL) {
        http_respond_text(req, 503, "too many commits at once\n");
        return;
    }
    *c = (struct forwarded_commit){.app = app, .req = req, .is_binary = is_binary_commit(req)};
    if (send_to_go(app, go_conductor_client(app->go), req, on_commit_answered, c))
        app->status.shadow.commits_in_flight++;
    else
        free(c);
}

static void release_held(uv_timer_t *timer)
{
    struct forwarder *f = timer->data;
    const unsigned count = f->held_count;
    struct http_request *held[COMMITS_MAX];
    memcpy((void *)held, (const void *)f->held, sizeof held);
    f->held_count = 0;
    for (unsigned i = 0; i < count; i++)
        f->route_again(f->app, held[i]);
}

/* Routes the commit again in a moment, for as long as op-node waits for the answer. */
static void hold_commit(struct forwarder *f, struct http_request *req, const char *problem)
{
    const uint64_t end_ns = http_request_first_byte_ns(req) + f->app->config.commit_hold_ms * MS_NS;
    if (clock_mono_ns() >= end_ns || f->held_count == COMMITS_MAX || http_request_client_closed(req)) {
        http_respond_text(req, 503, problem);
        return;
    }
    f->held[f->held_count++] = req;
    if (uv_is_active((uv_handle_t *)&f->timer) == 0)
        uv_timer_start(&f->timer, release_held, HOLD_PERIOD_MS, 0);
}

/* Go has moved the sequencer here since the takeover was requested. Reporting that cancels the takeover, which would
 * otherwise hold this node's commits until its timeout. */
static void note_commit_in_takeover(struct rpcd *app, uint64_t step)
{
    struct page_consensus consensus;
    if (!status_read_leadership(&app->status, &consensus) || consensus.state == RAFT_ROLE_LEADER ||
        app->status.shadow.report.failed_step == step)
        return;
    app->status.shadow.report.failed_step = step;
    go_conductor_review(app->go);
}

static void route_commit(struct forwarder *f, struct http_request *req, struct shadow_state state)
{
    struct rpcd *app = f->app;
    if (state.mode == SHADOW_TAKING_OVER && state.step != 0)
        note_commit_in_takeover(app, state.step);
    if (shadow_is_switching(state.mode))
        hold_commit(f, req, "this conductor is starting, taking over or handing back: try again\n");
    else if (state.mode == SHADOW_UNCONFIRMED && app->status.shadow.report.go_state != GO_ACTIVE)
        hold_commit(f, req,
                    "this conductor does not know who is in charge, and the Go op-conductor is paused or down: "
                    "see conductorctl doctor\n");
    else
        forward_commit(app, req);
}

/* ---- entry points ---- */

static bool is_from_conductorctl(const struct http_request *req)
{
    return http_request_header(req, CALLER_CLAIM_HEADER) != NULL;
}

static struct request_methods find_methods(struct http_request *req)
{
    struct json_span body;
    body.at = http_request_body(req, &body.len);
    return is_binary_commit(req) ? (struct request_methods){.has_go = true, .has_commit = true} : inspect_methods(body);
}

bool forwarder_is_for_go(struct http_request *req)
{
    return strcmp(http_request_method(req), "POST") == 0 && !http_request_is_guarded(req) &&
           !is_from_conductorctl(req) && find_methods(req).has_go;
}

bool forwarder_take(struct forwarder *f, struct http_request *req)
{
    const struct shadow_state state = status_read_shadow(&f->app->status);
    if (state.mode == SHADOW_OFF || http_request_is_guarded(req))
        return false;
    const struct request_methods methods = find_methods(req);
    if (is_from_conductorctl(req) && methods.has_go_command) {
        http_respond_text(req, 403,
                          "this port belongs to the Go op-conductor, which conductorctl never changes. To "
                          "change the shadowing cluster, use the admin socket\n");
        return true;
    }
    if (is_from_conductorctl(req) || !methods.has_go)
        return false;
    if (!methods.has_commit)
        (void)send_to_go(f->app, f->app->client, req, relay_answer, req);
    else if (state.mode == SHADOW_FIRST_BLOCK)
        return false;
    else
        route_commit(f, req, state);
    return true;
}

struct forwarder *forwarder_new(struct rpcd *app, http_handler_fn route_again)
{
    struct forwarder *f = calloc(1, sizeof *f);
    if (f == NULL)
        return NULL;
    f->app = app;
    f->route_again = route_again;
    uv_timer_init(&app->loop, &f->timer);
    f->timer.data = f;
    return f;
}
