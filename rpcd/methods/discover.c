/* rpc.discover returns an OpenRPC document that describes the methods this conductor serves. */
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "rpcd/methods/openrpc_file.h"

#include <string.h>

static bool walk_over(struct json_walk *walk, struct json_span value)
{
    return json_walk_start(walk, (struct json_cursor){.at = value.at, .end = value.at + value.len});
}

/* Returns whether this conductor serves the method that an OpenRPC description is about. The description comes from
 * packaging/generate, which always writes the method's name as the first JSON member. */
static bool is_served(const struct rpcd *app, struct json_span description)
{
    struct json_walk walk;
    char name[JSONRPC_METHOD_NAME_MAX];
    if (!walk_over(&walk, description) || json_next(&walk) <= 0 ||
        json_string_decode(walk.value, name, sizeof name) < 0)
        return false;
    const struct method *method = method_find(name);
    return method != NULL && (method->kind != KIND_PROXY || app->config.enable_proxy != 0);
}

static void put_methods(const struct rpcd *app, struct json_span descriptions, struct text *out)
{
    struct json_walk walk;
    const char *comma = "";
    const bool is_list = walk_over(&walk, descriptions);
    text_put(out, "[");
    while (is_list && json_next(&walk) > 0) {
        if (!is_served(app, walk.value))
            continue;
        text_put(out, "%s", comma);
        text_add(out, walk.value.at, walk.value.len);
        comma = ",";
    }
    text_put(out, "]");
}

void answer_discover(struct rpc_call *call)
{
    const char *file = (const char *)openrpc_json;
    struct json_walk walk;
    struct text json = {0};
    const bool is_object = walk_over(&walk, (struct json_span){file, strlen(file)});
    text_put(&json, "{\"openrpc\":\"1.3.2\",\"info\":{\"title\":\"op-conductor\",\"version\":");
    text_add_json(&json, call->app->config.common.version);
    text_put(&json, "}");
    while (is_object && json_next(&walk) > 0) {
        text_put(&json, ",\"%.*s\":", (int)walk.name.len, walk.name.at);
        if (json_span_is(walk.name, "methods"))
            put_methods(call->app, walk.value, &json);
        else
            text_add(&json, walk.value.at, walk.value.len);
    }
    text_put(&json, "}");
    rpc_reply_text(call, &json);
}
