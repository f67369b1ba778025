#include "rpcd/rpc/remote_callers.h"

/* An argument that is false or null changes nothing, and conductorctl sends those. */
static bool sets_argument_from(const struct jsonrpc_args *args, unsigned first)
{
    for (unsigned i = first; i < args->count; i++)
        if (!json_span_is(args->value[i], "false") && !json_span_is(args->value[i], "null"))
            return true;
    return false;
}

static bool check_call(const struct method *m, const struct jsonrpc_args *args, struct jsonrpc_error *ret_error)
{
    const int open_params = method_count_open_params(m);
    if (open_params >= 0 && !sets_argument_from(args, (unsigned)open_params))
        return true;
    jsonrpc_set_error(ret_error, JSONRPC_SERVER,
                      "%s%s needs loopback or the admin socket, because this conductor has no tokens: run "
                      "conductorctl on a member's machine, or set --rpc.jwt-secret",
                      m->name, open_params >= 0 ? " with force" : "");
    ret_error->reason = REASON_FORBIDDEN;
    return false;
}

bool remote_caller_may_call(const struct method *m, const struct jsonrpc_args *args, struct jsonrpc_error *ret_error)
{
    if (m->id != METHOD_ON_MEMBER)
        return check_call(m, args, ret_error);
    struct jsonrpc_message inner = {.params = args->value[2]};
    struct jsonrpc_args inner_args = {.count = 0};
    if (json_string_decode(args->value[1], inner.method_name, sizeof inner.method_name) >= 0)
        inner.method = method_find(inner.method_name);
    /* The handler of conductor_onMember refuses an unknown method, and a nested conductor_onMember. */
    if (inner.method == NULL || inner.method->access == ACCESS_READ)
        return true;
    /* Arguments that this release cannot read are not passed on, because a later release might accept them. */
    jsonrpc_check_args(&inner, &inner_args, ret_error);
    return ret_error->code == 0 && check_call(inner.method, &inner_args, ret_error);
}
