/* Takes JSON-RPC requests apart and puts the answers together. */
#include "tests/op_node_simulator/rpc.h"

#include "shared/base/err.h"
#include "tests/op_node_simulator/sim.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_MAX 256
#define ERROR_TEXT_MAX_BYTES 512

struct rpc_batch {
    struct http_request *req; /* NULL: answered or closed */
    char *body;               /* a copy, for calls that may outlive the request */
    size_t n, n_left;
    unsigned n_holders;
    bool is_array;
    char **answers; /* NULL: a notification */
};

struct rpc_call {
    struct rpc_batch *batch;
    size_t index;
    struct json_span id; /* in the request; at is NULL: a notification */
};

static void release_batch(struct rpc_batch *b)
{
    if (--b->n_holders > 0)
        return;
    free(b->body);
    free(b->answers);
    free(b);
}

static void close_if_unanswered(struct sim *s, void *data)
{
    struct rpc_batch *b = data;
    if (b->req != NULL && s->cfg.like->answers_timeout)
        http_respond_text(b->req, 408, "");
    else if (b->req != NULL)
        http_respond_abort(b->req);
    b->req = NULL;
    release_batch(b);
}

static void finish_batch(struct rpc_batch *b)
{
    size_t total = 4;
    for (size_t i = 0; i < b->n; i++)
        total += b->answers[i] != NULL ? strlen(b->answers[i]) + 1 : 0;
    char *out = malloc(total);
    if (out == NULL)
        abort();
    size_t at = 0;
    for (size_t i = 0; i < b->n; i++) {
        if (b->answers[i] == NULL)
            continue;
        if (b->is_array)
            out[at] = at == 0 ? '[' : ',';
        at += b->is_array;
        size_t len = strlen(b->answers[i]);
        memcpy(out + at, b->answers[i], len);
        at += len;
        free(b->answers[i]);
    }
    if (at > 0 && b->is_array)
        out[at++] = ']';
    if (at > 0)
        out[at++] = '\n';
    if (b->req != NULL)
        http_respond_owned(b->req, 200, "application/json", out, at);
    else
        free(out);
    b->req = NULL;
    release_batch(b);
}

/* kind is "result" or "error". */
static void answer(struct rpc_call *call, const char *kind, const char *raw)
{
    struct rpc_batch *b = call->batch;
    if (call->id.at != NULL) {
        size_t size = strlen(raw) + call->id.len + 64;
        char *text = malloc(size);
        if (text == NULL)
            abort();
        snprintf(text, size, "{\"jsonrpc\":\"2.0\",\"id\":%.*s,\"%s\":%s}", (int)call->id.len, call->id.at, kind, raw);
        b->answers[call->index] = text;
    }
    free(call);
    if (--b->n_left == 0)
        finish_batch(b);
}

void rpc_result(struct rpc_call *call, const char *raw_json)
{
    answer(call, "result", raw_json);
}

void rpc_result_take(struct rpc_call *call, char *raw_json)
{
    if (raw_json != NULL)
        answer(call, "result", raw_json);
    else
        rpc_error(call, RPC_ERR_SERVER, "out of memory");
    free(raw_json);
}

void rpc_result_version(const struct sim *s, struct rpc_call *call, const char *version)
{
    const int64_t release = s->mis.value[SW_release];
    char out[512];
    if (release < 0)
        snprintf(out, sizeof out, "\"%s\\\"} 1\\n\\u001b[2J\\\\\\u202e<b>%0300d\"", version, 0);
    else if (release > 0)
        snprintf(out, sizeof out, "\"%s.%" PRId64 "\"", version, release);
    else
        snprintf(out, sizeof out, "\"%s\"", version);
    rpc_result(call, out);
}

void rpc_result_bool(struct rpc_call *call, bool value)
{
    rpc_result(call, value ? "true" : "false");
}

void rpc_result_quantity(struct rpc_call *call, uint64_t value)
{
    char text[32];
    snprintf(text, sizeof text, "\"0x%" PRIx64 "\"", value);
    rpc_result(call, text);
}

void rpc_result_hash(struct rpc_call *call, const uint8_t hash[32])
{
    char text[HASH_TEXT_BYTES], quoted[HASH_TEXT_BYTES + 2];
    hash_to_text(hash, text);
    snprintf(quoted, sizeof quoted, "\"%s\"", text);
    rpc_result(call, quoted);
}

void rpc_error(struct rpc_call *call, int code, const char *format, ...)
{
    char text[ERROR_TEXT_MAX_BYTES], raw[ERROR_TEXT_MAX_BYTES + 64];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    for (char *p = text; *p; p++)
        if (*p == '"' || *p == '\\' || (unsigned char)*p < 0x20)
            *p = '\'';
    snprintf(raw, sizeof raw, "{\"code\":%d,\"message\":\"%s\"}", code, text);
    answer(call, "error", raw);
}

bool rpc_param(struct rpc_call *call, struct json_span params, size_t i, struct json_span *ret)
{
    if (params.at != NULL && json_item(params, i, ret) == 0 && ret->at != NULL)
        return true;
    rpc_error(call, RPC_ERR_PARAMS, "missing value for required argument %zu", i);
    return false;
}

bool rpc_param_hash(struct rpc_call *call, struct json_span params, size_t i, uint8_t ret[32])
{
    struct json_span item;
    if (!rpc_param(call, params, i, &item))
        return false;
    if (item.len >= 2 && item.at[0] == '"' && hash_from_text(item.at + 1, item.len - 2, ret) == 0)
        return true;
    rpc_error(call, RPC_ERR_PARAMS, "invalid argument %zu: not a 32-byte hash", i);
    return false;
}

static void start_call(struct sim *s, struct rpc_batch *b, size_t index, struct json_span text,
                       const struct rpc_method *table)
{
    struct rpc_call *call = calloc(1, sizeof *call);
    if (call == NULL)
        abort();
    *call = (struct rpc_call){.batch = b, .index = index};
    struct json_span method, params;
    if (json_member(text, "id", &call->id) != 0 || json_member(text, "method", &method) != 0 ||
        json_member(text, "params", &params) != 0) {
        call->id = (struct json_span){"null", 4};
        rpc_error(call, -32700, "parse error");
        return;
    }
    if (method.at == NULL) {
        rpc_error(call, -32600, "invalid request");
        return;
    }
    for (const struct rpc_method *m = table; m->name; m++) {
        if (json_span_is_string(method, m->name)) {
            m->fn(s, call, json_span_is(params, "null") ? (struct json_span){NULL, 0} : params);
            return;
        }
    }
    struct json_span bare = method.len >= 2 ? (struct json_span){method.at + 1, method.len - 2} : method;
    rpc_error(call, -32601, "the method %.*s does not exist/is not available", (int)(bare.len < 80 ? bare.len : 80),
              bare.at);
}

void rpc_serve(struct sim *s, struct http_request *req, const struct rpc_method *table)
{
    rpc_serve_within(s, req, table, 0);
}

void rpc_serve_within(struct sim *s, struct http_request *req, const struct rpc_method *table, uint32_t max_ms)
{
    size_t len;
    char *body = http_request_body(req, &len);
    struct json_span text = {body, len}, item;
    size_t at = strspn(len ? body : "", " \t\r\n");
    if (at == len) {
        http_respond(req, 200, NULL, "", 0);
        return;
    }
    bool is_array = body[at] == '[';
    size_t n = 1;
    if (is_array) {
        for (n = 0; n < BATCH_MAX && json_item(text, n, &item) == 0 && item.at != NULL;)
            n++;
        if (n == 0) {
            static const char EMPTY[] =
                "{\"jsonrpc\":\"2.0\",\"id\":null,\"error\":{\"code\":-32600,\"message\":\"empty batch\"}}";
            http_respond(req, 200, "application/json", EMPTY, sizeof EMPTY - 1);
            return;
        }
    }
    struct rpc_batch *b = calloc(1, sizeof *b);
    if (b == NULL || !(b->answers = calloc(n, sizeof *b->answers)))
        abort();
    b->req = req;
    b->n = n;
    b->n_left = n;
    b->is_array = is_array;
    b->n_holders = 1;
    if (max_ms > 0) {
        if ((b->body = malloc(len + 1)) == NULL)
            abort();
        text.at = memcpy(b->body, body, len + 1);
        b->n_holders++;
        sim_after(s, max_ms, close_if_unanswered, b);
    }
    for (size_t i = 0; i < n; i++) {
        if (is_array)
            json_item(text, i, &item);
        start_call(s, b, i, is_array ? item : text, table);
    }
}
