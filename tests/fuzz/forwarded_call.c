/* A call that another member's rpcd has passed on. */
#include "rpcd/access/forwarded_call.h"
#include "rpcd/rpc/jsonrpc.h"
#include "tests/fuzz/target.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct call_keys none = {.count = 0}, keys = {.count = 2, .key = {{1}, {2}}};
    struct forwarded_call p, again;
    struct jsonrpc_message msg;
    struct jsonrpc_error error;
    uint8_t written[CALL_REQUEST_MAX_BYTES];
    char who[WHO_SIZE];
    if (forwarded_call_decode(data, size, &keys, "a", 0, &p) == NULL)
        fail("a made-up signature is taken", size, 0);
    if (forwarded_call_decode(data, size, &none, "a", 0, &p) != NULL)
        return 0;
    jsonrpc_parse(p.call, &msg, &error);
    caller_describe_via(p.who, "b", who);
    const int len = forwarded_call_encode(&p, &keys, written);
    /* Invalid UTF-8 grows when it is written. */
    const bool may_grow = strlen(p.who) >= WHO_SIZE / 3;
    if (len > 0 && !may_grow &&
        (forwarded_call_decode(written, (size_t)len, &keys, "a", p.wall_ms, &again) != NULL ||
         again.access != p.access || again.call.len != p.call.len))
        fail("what was written cannot be read", (uint64_t)len, 0);
    return 0;
}
