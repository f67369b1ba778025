#include "rpcd/shadow/inspect_request.h"

#include "rpcd/rpc/client_queue.h"
#include "rpcd/rpc/jsonrpc.h"
#include "shared/base/err.h"
#include "shared/payload/json.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

typedef void (*call_fn)(void *ctx, const struct jsonrpc_message *call);

/* Calls `fn` for a single call, or for each call of a batch. Returns false if the body is malformed or has no call. */
static bool for_each_call(struct json_span body, call_fn fn, void *ctx)
{
    struct json_cursor cursor = jsonrpc_read(body);
    struct jsonrpc_message call;
    struct jsonrpc_error ignored;
    struct json_walk batch;
    struct json_span single;
    unsigned count = 0;
    int rc;
    json_skip_space(&cursor);
    if (cursor.at == cursor.end || *cursor.at != '[') {
        if (!json_consume_value(&cursor, &single))
            return false;
        jsonrpc_parse(single, &call, &ignored);
        fn(ctx, &call);
        return true;
    }
    (void)json_walk_start(&batch, cursor);
    while ((rc = json_next(&batch)) > 0 && count++ < JSONRPC_BATCH_MAX) {
        jsonrpc_parse(batch.value, &call, &ignored);
        fn(ctx, &call);
    }
    return rc == 0 && count > 0;
}

static void note_method(void *ctx, const struct jsonrpc_message *call)
{
    struct request_methods *found = ctx;
    const struct method *m = call->method;
    if (m != NULL && !method_is_from_go(m))
        return;
    found->has_go = true;
    if (m != NULL && m->id == METHOD_COMMIT)
        found->has_commit = true;
    if (m != NULL && m->access != ACCESS_READ && m->id != METHOD_ADD_VOTER && m->id != METHOD_ADD_NONVOTER)
        found->has_go_command = true;
}

struct request_methods inspect_methods(struct json_span body)
{
    static const struct request_methods COMMIT = {.has_go = true, .has_commit = true, .has_go_command = true};
    struct request_methods found = {0};
    if (body.len > CLIENT_QUEUE_LOOP_MAX_BYTES || jsonrpc_begins_with_commit(body.at, body.len))
        return COMMIT;
    /* Go might find a commit in a text that we cannot parse, and none may pass during a switch. */
    return for_each_call(body, note_method, &found) ? found : COMMIT;
}

struct decoding {
    uint64_t *number;
    char *problem;
    size_t size;
};

static void decode(const struct decoding *d, struct json_span payload, bool is_binary)
{
    const size_t bound = is_binary ? PAYLOAD_RECORD_HEADER_BYTES + payload.len : payload_json_record_bound(payload.len);
    uint8_t *record = malloc(bound);
    struct payload_view view;
    char text[TEXT_SIZE] = "";
    int64_t len = -ENOMEM;
    if (record != NULL && is_binary)
        len = payload_record_from_ssz((const uint8_t *)payload.at, payload.len, record, bound);
    else if (record != NULL)
        len = payload_record_from_json(payload.at, payload.len, record, bound, text, sizeof text);
    const int rc = len < 0 ? (int)len : payload_view_parse(record, (size_t)len, &view);
    if (rc == 0)
        *d->number = view.header.block_number;
    else
        snprintf(d->problem, d->size, "%s", text[0] != '\0' ? text : err_text(rc));
    free(record);
}

static void decode_call(void *ctx, const struct jsonrpc_message *call)
{
    const struct decoding *d = ctx;
    struct jsonrpc_args args;
    struct jsonrpc_error error = {0};
    if (call->method == NULL || call->method->id != METHOD_COMMIT)
        return;
    jsonrpc_check_args(call, &args, &error);
    if (error.code == 0)
        decode(d, args.value[0], false);
    else
        snprintf(d->problem, d->size, "%s", error.message);
}

void inspect_commit(struct json_span body, bool is_binary, uint64_t *ret_number, char *ret_problem, size_t size)
{
    struct decoding d = {ret_number, ret_problem, size};
    if (is_binary)
        decode(&d, body, true);
    else if (!for_each_call(body, decode_call, &d))
        snprintf(ret_problem, size, "the request is not valid JSON");
}
