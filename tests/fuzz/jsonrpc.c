/* The body of a request to rpcd, and an answer of op-node that rpcd forwards. */
#include "rpcd/rpc/jsonrpc.h"
#include "tests/fuzz/target.h"

static void read_args(const struct jsonrpc_args *args)
{
    char small[64], large[256], again[100];
    uint64_t number;
    for (unsigned i = 0; i < args->count; i++) {
        (void)json_string_decode(args->value[i], small, sizeof small);
        if (json_string_decode(args->value[i], large, sizeof large) >= 0 &&
            json_string_encode(large, again, sizeof again) > sizeof again)
            fail("an encoded string does not fit", i, 0);
        (void)json_u64_decode(args->value[i], &number);
    }
}

static void read_call(struct json_span call)
{
    struct jsonrpc_message message;
    struct jsonrpc_error error = {0};
    struct jsonrpc_args args;
    char text[JSONRPC_ERROR_TEXT_BYTES];
    jsonrpc_parse(call, &message, &error);
    if (error.code == 0)
        jsonrpc_check_args(&message, &args, &error);
    if (error.code == 0)
        read_args(&args);
    else if (jsonrpc_format_error(&error, text) > sizeof text)
        fail("an error message does not fit", 0, 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct jsonrpc_message message;
    struct json_span payload, result, error, whole;
    struct json_walk batch;
    char *in = copy_exact(data, size);
    (void)jsonrpc_peek_commit(in, size, &message, &payload);
    (void)jsonrpc_parse_answer(in, size, &result, &error);
    struct json_cursor cursor = jsonrpc_read((struct json_span){in, size});
    json_skip_space(&cursor);
    if (cursor.at < cursor.end && *cursor.at == '[' && json_walk_start(&batch, cursor)) {
        while (json_next(&batch) > 0)
            read_call(batch.value);
    } else if (json_consume_value(&cursor, &whole)) {
        read_call(whole);
    }
    free(in);
    return 0;
}
