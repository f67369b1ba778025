#include "rpcd/rpc/calls.h"

#include "rpcd/rpc/remote_callers.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JSON_TYPE "application/json"
/* Only bodies of at least this size take the fast path for commits (jsonrpc_peek_commit). This is also the number of
 * bytes in which rpc_names_commit looks for the method name. */
#define PEEK_MIN_BYTES 2048
/* An upper bound for the size of a JSON-RPC response without its id and its value. */
#define RESPONSE_FRAME_BYTES 64
#define LEADER_CHECK_MAX_BYTES 256
/* When the answers of a batch reach this size, its remaining calls fail. This is geth's default limit. */
#define BATCH_ANSWER_MAX_BYTES ((size_t)25000000)

struct rpc_exchange {
    const struct rpc_service *service;
    struct http_request *req; /* The HTTP request, or NULL for a forwarded call, whose answer goes to `done`. */
    rpc_done_fn done;
    void *done_ctx;
    struct caller caller;
    struct json_walk batch;
    bool is_batch, is_running, is_answered;
    bool is_over_budget; /* The batch ends early, because its answers exceed the memory budget. */
    /* The state of the batch's next call: it is not parsed yet, it is parsed, or no call is left. */
    enum { NEXT_UNREAD, NEXT_READ, NEXT_NONE } next;
    struct rpc_call call; /* The current call. Calls are executed one at a time. */
    struct text out;
    size_t out_share; /* The bytes that a batch has reserved for `out` in the memory budget for answers. */
    /* The result of a single call if it is in a shared buffer. It is sent after `out`, without a copy. */
    struct http_part result;
    struct json_span body;
    int count; /* The number of calls in the body, or -1 if the body is malformed. */
    struct jsonrpc_error error;
};

struct http_request *rpc_call_request(const struct rpc_call *call)
{
    return call->exchange->req;
}

const struct caller *rpc_call_caller(const struct rpc_call *call)
{
    return &call->exchange->caller;
}

/* ---- answers ---- */

/* Writes the start of a response object, up to the value of `member`, which is "result" or "error". */
static void begin_response(struct text *out, struct json_span id, const char *member)
{
    text_put(out, "{\"jsonrpc\":\"2.0\",\"id\":");
    if (id.len > 0)
        text_add(out, id.at, id.len);
    else
        text_put(out, "null");
    text_put(out, ",\"%s\":", member);
}

static void put_response(struct text *out, struct json_span id, const char *member, const char *json, size_t len)
{
    begin_response(out, id, member);
    text_add(out, json, len);
    text_add(out, "}", 1);
}

static void respond_with_buffer(struct rpc_exchange *x)
{
    const struct http_part parts[] = {{x->out.at, x->out.len, NULL}, x->result, {"}\n", 2, NULL}};
    if (x->out.failed)
        http_respond_text(x->req, 503, "out of memory\n");
    else
        http_respond_parts(x->req, 200, JSON_TYPE, parts, sizeof parts / sizeof parts[0]);
    http_buffer_unref(x->result.buffer);
    free(x->out.at);
}

static void respond_with_text(struct rpc_exchange *x)
{
    if (x->is_batch && x->out.len > 1)
        text_add(&x->out, "]\n", 2);
    else if (x->is_batch)
        x->out.len = 0;
    else if (x->out.len > 0)
        text_add(&x->out, "\n", 1);
    if (x->req != NULL) {
        text_respond(&x->out, x->req, JSON_TYPE);
    } else {
        size_t len = 0;
        char *answer = x->out.len > 0 || x->out.failed ? text_finish(&x->out, &len) : NULL;
        x->done(x->done_ctx, answer, len);
    }
}

static void exchange_finish(struct rpc_exchange *x)
{
    memory_budget_release(x->service->answer_budget, &x->out_share);
    if (x->is_over_budget) {
        free(x->out.at);
        http_respond_text(x->req, 503, HTTP_TOO_MANY_ANSWERS "\n");
    } else if (x->result.buffer != NULL) {
        respond_with_buffer(x);
    } else {
        respond_with_text(x);
    }
    free(x);
}

static void exchange_run(void *ctx);

/* Counts an answered call in the metrics, and continues its request with the next call or the HTTP response.
 * `result_bytes` is 0 for an error. */
static void finish_call(struct rpc_call *call, int code, size_t result_bytes)
{
    struct rpc_exchange *x = call->exchange;
    const struct rpc_service *service = x->service;
    service->count(service->metrics, call->msg.method, code, clock_mono_ns() - call->start_ns, call->msg.params.len,
                   result_bytes);
    x->is_answered = true;
    if (!x->is_running && x->is_batch)
        client_queue_add(service->client_queue, CLIENT_QUEUE_OTHERS, exchange_run, x);
    else if (!x->is_running)
        /* A call outside a batch is finished immediately instead of being queued, because only its answer remains to be
         * sent, and op-node may be waiting for that answer. */
        exchange_run(x);
}

static void reply(struct rpc_call *call, const char *member, const char *json, size_t len, int code)
{
    struct rpc_exchange *x = call->exchange;
    if (call->msg.has_id && x->is_batch)
        x->is_over_budget = !memory_budget_resize(x->service->answer_budget, &x->out_share,
                                                  x->out.len + call->msg.id.len + len + RESPONSE_FRAME_BYTES);
    if (call->msg.has_id && !x->is_over_budget) {
        if (x->is_batch && x->out.len > 1)
            text_add(&x->out, ",", 1);
        put_response(&x->out, call->msg.id, member, json, len);
    }
    finish_call(call, code, code == 0 ? len : 0);
}

void rpc_reply_buffer(struct rpc_call *call, struct http_buffer *buffer, struct json_span json)
{
    struct rpc_exchange *x = call->exchange;
    if (x->is_batch || x->req == NULL || !call->msg.has_id) {
        rpc_reply_json(call, json.at, json.len);
        return;
    }
    begin_response(&x->out, call->msg.id, "result");
    x->result = (struct http_part){json.at, json.len, http_buffer_ref(buffer)};
    finish_call(call, 0, json.len);
}

void rpc_reply_json(struct rpc_call *call, const char *json, size_t len)
{
    reply(call, "result", json, len, 0);
}

void rpc_reply_text(struct rpc_call *call, struct text *json)
{
    size_t len = 0;
    char *at = text_finish(json, &len);
    if (at == NULL)
        rpc_reply_error(call, JSONRPC_SERVER, "out of memory");
    else
        rpc_reply_json(call, at, len);
    free(at);
}

void rpc_reply_null(struct rpc_call *call)
{
    rpc_reply_json(call, "null", 4);
}

void rpc_reply_bool(struct rpc_call *call, bool value)
{
    rpc_reply_json(call, value ? "true" : "false", value ? 4 : 5);
}

void rpc_reply_failure(struct rpc_call *call, const struct jsonrpc_error *e)
{
    char text[JSONRPC_ERROR_TEXT_BYTES];
    struct jsonrpc_error sent = *e;
    /* Methods that the Go op-conductor also has must return identical errors, so they get no `data` with a reason. */
    if (call->msg.method == NULL || method_is_from_go(call->msg.method))
        sent.reason = REASON_NONE;
    else if (sent.reason == REASON_NONE && sent.code == JSONRPC_SERVER)
        sent.reason = REASON_OTHER;
    reply(call, "error", text, jsonrpc_format_error(&sent, text), sent.code);
}

void rpc_reply_reason(struct rpc_call *call, int code, enum reason_code reason, const char *text)
{
    struct jsonrpc_error e = {.code = code, .reason = reason};
    snprintf(e.message, sizeof e.message, "%s", text);
    rpc_reply_failure(call, &e);
}

void rpc_reply_error(struct rpc_call *call, int code, const char *fmt, ...)
{
    struct jsonrpc_error e = {.code = code};
    va_list args;
    va_start(args, fmt);
    vsnprintf(e.message, sizeof e.message, fmt, args);
    va_end(args);
    rpc_reply_failure(call, &e);
}

void rpc_reply_error_json(struct rpc_call *call, const char *json, size_t len)
{
    reply(call, "error", json, len, JSONRPC_SERVER);
}

void rpc_reply_outcome(struct rpc_call *call, int rc, const char *text)
{
    if (rc == 0)
        rpc_reply_null(call);
    else
        rpc_reply_reason(call, JSONRPC_SERVER, reason_from_rc(rc), text[0] != '\0' ? text : err_text(rc));
}

/* ---- requests ---- */

static bool is_served(const struct rpc_exchange *x, const struct method *m)
{
    return x->service->has_proxy || x->caller.is_managed_batcher || m->kind != KIND_PROXY;
}

/* Parses one call and checks its arguments. This may run in a thread, so it must not answer the call or update
 * counters. */
static void read_call(struct rpc_call *call, struct json_span text, struct jsonrpc_error *ret_error)
{
    jsonrpc_parse(text, &call->msg, ret_error);
    if (ret_error->code == 0 && !is_served(call->exchange, call->msg.method))
        jsonrpc_set_error(ret_error, JSONRPC_METHOD_NOT_FOUND, "the method %s does not exist/is not available",
                          call->msg.method_name);
    if (ret_error->code == 0)
        jsonrpc_check_args(&call->msg, &call->args, ret_error);
}

static void count_refusal(const struct rpc_service *service, const struct http_request *req,
                          const struct jsonrpc_error *e)
{
    char from[64] = "another member";
    if (req != NULL)
        http_request_peer(req, from, sizeof from);
    refusals_add(service->refusals, REFUSED_ACCESS, from, e->message, clock_mono_ms());
}

bool rpc_is_allowed(const struct rpc_service *service, const struct http_request *req, unsigned access,
                    enum method_id method, struct jsonrpc_error *ret_error)
{
    const struct method *m = method_get(method);
    if ((access & m->access) != 0)
        return true;
    jsonrpc_set_error(ret_error, JSONRPC_SERVER, "%s needs another token: run conductorctl token %s", m->name,
                      token_name(m->access));
    ret_error->reason = REASON_FORBIDDEN;
    count_refusal(service, req, ret_error);
    return false;
}

bool rpc_call_may_use(const struct rpc_call *call, enum method_id method, struct jsonrpc_error *ret_error)
{
    const struct rpc_exchange *x = call->exchange;
    const bool is_excluded = x->caller.has_only_go_methods && !method_is_from_go(method_get(method));
    return rpc_is_allowed(x->service, x->req, is_excluded ? 0 : x->caller.access, method, ret_error);
}

bool rpc_is_forwardable(const struct method *m, struct jsonrpc_error *ret_error)
{
    if (method_is_forwardable(m))
        return true;
    jsonrpc_set_error(ret_error, JSONRPC_INVALID_PARAMS, "%s is not passed on: ask that member directly", m->name);
    return false;
}

/* Sets call->who for the event history. A user of the admin socket is identified by uid, because rpcd's sandbox has no
 * user database. */
static void describe_caller(struct rpc_call *call)
{
    const struct rpc_exchange *x = call->exchange;
    char origin[WHO_SIZE] = "admin socket", address[64];
    uint32_t uid;
    if (x->caller.token_label != NULL) {
        http_request_peer(x->req, address, sizeof address);
        snprintf(origin, sizeof origin, "%s from %s", x->caller.token_label,
                 address[0] != '\0' ? address : "an unknown address");
    } else if (http_request_peer_uid(x->req, &uid)) {
        snprintf(origin, sizeof origin, "uid %" PRIu32, uid);
    }
    caller_describe(http_request_header(x->req, CALLER_CLAIM_HEADER), origin, call->who);
    caller_copy_command(http_request_header(x->req, CALLER_COMMAND_HEADER), call->command);
}

bool rpc_names_commit(struct http_request *req)
{
    const char *const name = method_get(METHOD_COMMIT)->name;
    size_t len;
    const char *body = http_request_body(req, &len);
    return memmem(body, len < PEEK_MIN_BYTES ? len : PEEK_MIN_BYTES, name, strlen(name)) != NULL;
}

bool rpc_may_commit(unsigned access)
{
    return (access & method_get(METHOD_COMMIT)->access) != 0;
}

/* Counts and logs a refused request as a failed commit, if the request is a commit and its caller may commit. `m` is
 * NULL if the method is unknown, as when the whole body is refused. */
static void note_if_commit(const struct rpc_exchange *x, const struct method *m, const char *reason)
{
    if (x->req == NULL || !rpc_may_commit(x->caller.access))
        return;
    const bool is_commit = m != NULL ? m->id == METHOD_COMMIT : rpc_names_commit(x->req);
    if (is_commit)
        x->service->note_unreadable_commit(x->service->app, x->req, OC_ESYNTAX, reason);
}

static bool may_execute(const struct rpc_call *call, struct jsonrpc_error *ret_error)
{
    const struct rpc_exchange *x = call->exchange;
    if (!x->caller.is_remote_without_token || remote_caller_may_call(call->msg.method, &call->args, ret_error))
        return rpc_call_may_use(call, call->msg.method->id, ret_error);
    if (ret_error->reason == REASON_FORBIDDEN)
        count_refusal(x->service, x->req, ret_error);
    return false;
}

static void execute(struct rpc_call *call, struct jsonrpc_error *e)
{
    const struct method *m = call->msg.method;
    if (e->code != 0 || !may_execute(call, e)) {
        if (m != NULL || !call->exchange->is_batch)
            note_if_commit(call->exchange, m, e->message);
        if (m != NULL && m->id == METHOD_COMMIT && e->reason == REASON_FORBIDDEN)
            call->exchange->service->note_forbidden_commit(call->app);
        if (m != NULL && m->id == METHOD_SET_MAX_DA_SIZE &&
            (!is_served(call->exchange, m) || e->reason == REASON_FORBIDDEN))
            call->exchange->service->note_refused_miner_call(call->app, is_served(call->exchange, m));
        rpc_reply_failure(call, e);
        return;
    }
    const bool may_cause_event = m->access == ACCESS_OPERATE || m->id == METHOD_ON_MEMBER;
    if (may_cause_event && call->who[0] == '\0' && call->exchange->req != NULL)
        describe_caller(call);
    call->exchange->service->handlers[m->id](call);
}

/* Parses the next call of a batch. This may run in a thread, so it must not answer the call or update counters. */
static void read_next(void *ctx)
{
    struct rpc_exchange *x = ctx;
    x->call.start_ns = clock_mono_ns();
    x->next = json_next(&x->batch) > 0 ? NEXT_READ : NEXT_NONE;
    if (x->next == NEXT_READ)
        read_call(&x->call, x->batch.value, &x->error);
}

/* Executes the calls of a request until one must wait for its answer, or all calls are done. A batch that uses up its
 * time budget for this loop iteration is queued, and continues later (client_queue.h). */
static void exchange_run(void *ctx)
{
    struct rpc_exchange *x = ctx;
    x->is_running = true;
    while (x->is_answered) {
        if (!x->is_batch || x->is_over_budget || http_request_is_disconnected(x->req) || x->next == NEXT_NONE) {
            exchange_finish(x);
            return;
        }
        /* In a large batch, each call is parsed in a thread, because a single call may be large enough to hold up the
         * event loop. A batch that begins with a commit has priority, and is parsed on the event loop instead. That is
         * fast enough, because batches are limited to JSONRPC_TEXT_MAX_BYTES. */
        if (x->next == NEXT_UNREAD && x->body.len > CLIENT_QUEUE_LOOP_MAX_BYTES && !http_request_has_priority(x->req)) {
            client_queue_work(x->service->client_queue, CLIENT_QUEUE_OTHERS, x->body.len, read_next, exchange_run, x);
            return;
        }
        if (x->next == NEXT_UNREAD) {
            read_next(x);
            continue;
        }
        x->next = NEXT_UNREAD;
        x->is_answered = false;
        if (x->error.code == 0 && x->out.len >= BATCH_ANSWER_MAX_BYTES)
            jsonrpc_set_error(&x->error, JSONRPC_RESPONSE_TOO_LARGE, "response too large");
        execute(&x->call, &x->error);
        if (x->is_answered && client_queue_is_out_of_time(x->service->client_queue)) {
            client_queue_add(x->service->client_queue, CLIENT_QUEUE_OTHERS, exchange_run, x);
            return;
        }
    }
    x->is_running = false;
}

/* Answers the whole request with one error. As in the Go op-conductor, this answer does not end with a newline. */
static void refuse_body(struct rpc_exchange *x, int code, const char *message)
{
    struct jsonrpc_error e;
    char text[JSONRPC_ERROR_TEXT_BYTES];
    note_if_commit(x, NULL, message);
    jsonrpc_set_error(&e, code, "%s", message);
    put_response(&x->out, (struct json_span){NULL, 0}, "error", text, jsonrpc_format_error(&e, text));
    text_respond(&x->out, x->req, JSON_TYPE);
    free(x);
}

/* Returns the number of calls in a batch, or -1 if it is malformed. Counting stops above JSONRPC_BATCH_MAX, and text
 * after the batch is ignored. */
static int count_batch(struct json_span body)
{
    struct json_walk walk;
    int count = 0, rc;
    (void)json_walk_start(&walk, jsonrpc_read(body));
    while ((rc = json_next(&walk)) > 0)
        if (++count > JSONRPC_BATCH_MAX)
            return count;
    return rc < 0 ? -1 : count;
}

/* Counts the calls of a batch, or parses a single call. This may run in a thread, so it must not answer or update
 * counters. */
static void read_body(void *ctx)
{
    struct rpc_exchange *x = ctx;
    struct json_cursor c = jsonrpc_read(x->body);
    struct json_span whole;
    x->is_batch = *c.at == '[';
    if (x->is_batch)
        x->count = x->body.len > JSONRPC_TEXT_MAX_BYTES ? JSONRPC_BATCH_MAX + 1 : count_batch(x->body);
    else if (json_consume_value(&c, &whole)) {
        x->count = 1;
        read_call(&x->call, whole, &x->error);
    } else {
        x->count = -1;
    }
}

static void exchange_begin(void *ctx)
{
    struct rpc_exchange *x = ctx;
    if (x->count < 0) {
        refuse_body(x, JSONRPC_PARSE_ERROR, "parse error");
        return;
    }
    if (x->count == 0 || x->count > JSONRPC_BATCH_MAX) {
        refuse_body(x, JSONRPC_INVALID_REQUEST, x->count == 0 ? "empty batch" : "batch too large");
        return;
    }
    x->is_running = true;
    if (x->is_batch && json_walk_start(&x->batch, jsonrpc_read(x->body))) {
        x->is_answered = true;
        text_add(&x->out, "[", 1);
    } else {
        execute(&x->call, &x->error);
    }
    exchange_run(x);
}

void rpc_serve_with_full_parse(struct rpc_call *call)
{
    struct rpc_exchange *x = call->exchange;
    const enum client_queue_lane lane = http_request_has_priority(x->req) ? CLIENT_QUEUE_COMMITS : CLIENT_QUEUE_OTHERS;
    client_queue_work(x->service->client_queue, lane, x->body.len, read_body, exchange_begin, x);
}

bool rpc_is_leader_check(struct http_request *req)
{
    struct jsonrpc_message msg;
    struct jsonrpc_error e;
    struct json_span body;
    body.at = http_request_body(req, &body.len);
    if (body.len > LEADER_CHECK_MAX_BYTES)
        return false;
    jsonrpc_parse(body, &msg, &e);
    return e.code == 0 && msg.method->id == METHOD_LEADER;
}

void rpc_serve(const struct rpc_service *service, struct http_request *req, const struct caller *caller)
{
    size_t len;
    const char *const body = http_request_body(req, &len);
    struct json_cursor c = {.at = body, .end = body + len};
    json_skip_space(&c);
    if (c.at == c.end) {
        http_respond(req, 200, JSON_TYPE, NULL, 0);
        return;
    }
    struct rpc_exchange *x = calloc(1, sizeof *x);
    if (x == NULL) {
        http_respond_text(req, 503, "out of memory\n");
        return;
    }
    x->service = service;
    x->req = req;
    x->caller = *caller;
    x->call = (struct rpc_call){.exchange = x, .app = service->app};
    x->body = (struct json_span){c.at, (size_t)(c.end - c.at)};
    x->call.start_ns = clock_mono_ns();
    /* A large commit in the form that op-node sends takes a fast path, which scans the payload only once. A caller that
     * may not commit takes the normal path, and is refused there. */
    struct json_span payload;
    if (len >= PEEK_MIN_BYTES && rpc_may_commit(caller->access) &&
        jsonrpc_peek_commit(body, len, &x->call.msg, &payload)) {
        x->call.msg.params = payload; /* The metrics count the size of the params. */
        service->try_commit(&x->call, payload);
    } else {
        rpc_serve_with_full_parse(&x->call);
    }
}

void rpc_serve_forwarded(const struct rpc_service *service, struct json_span text, unsigned access, const char *who,
                         const char *command, rpc_done_fn done, void *ctx)
{
    struct rpc_exchange *x = calloc(1, sizeof *x);
    if (x == NULL) {
        done(ctx, NULL, 0);
        return;
    }
    x->service = service;
    x->done = done;
    x->done_ctx = ctx;
    x->caller.access = access;
    x->call = (struct rpc_call){.exchange = x, .app = service->app, .start_ns = clock_mono_ns()};
    snprintf(x->call.who, sizeof x->call.who, "%s", who);
    caller_copy_command(command, x->call.command);
    read_call(&x->call, text, &x->error);
    if (x->error.code == 0)
        (void)rpc_is_forwardable(x->call.msg.method, &x->error);
    x->is_running = true;
    execute(&x->call, &x->error);
    exchange_run(x);
}
