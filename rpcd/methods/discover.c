/* rpc.discover: the methods, as an OpenRPC document. */
#include "rpcd/methods/methods.h"

void answer_discover(struct rpc_call *call)
{
    struct text json = {0};
    text_put(&json, "{\"openrpc\":\"1.2.6\",\"methods\":[");
    for (unsigned i = 0; i < METHOD_COUNT; i++)
        text_put(&json, "%s{\"name\":\"%s\"}", i > 0 ? "," : "", method_get((enum method_id)i)->name);
    text_put(&json, "]}");
    rpc_reply_text(call, &json);
}
