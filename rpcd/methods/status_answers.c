/* The methods that rpcd answers from the shared pages, without asking another process. This file also has the table of
 * all method handlers. */
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "rpcd/status/events_json.h"
#include "rpcd/status/status.h"

#include <stdio.h>
#include <string.h>

const rpc_handler_fn method_handlers[METHOD_COUNT] = {
#define X(id, name, params, kind, access, handler) [METHOD_##id] = (handler),
    METHOD_LIST(X)
#undef X
};

void answer_leader(struct rpc_call *call)
{
    rpc_reply_bool(call, status_answers_leader(&call->app->status));
}

void answer_leader_with_id(struct rpc_call *call)
{
    struct page_supervisor supervisor;
    struct page_consensus consensus;
    struct text json = {0};
    (void)status_read_leadership(&call->app->status, &consensus);
    (void)status_read_supervisor(&call->app->status, &supervisor);
    bool is_overridden = supervisor.overridden != 0;
    text_put(&json, "{\"id\":");
    text_add_json(&json, is_overridden ? "N/A (Leader overridden)" : consensus.leader_id);
    text_put(&json, ",\"addr\":");
    text_add_json(&json, is_overridden ? "N/A" : consensus.leader_addr);
    text_put(&json, ",\"suffrage\":0}");
    rpc_reply_text(call, &json);
}

void answer_mode_query(struct rpc_call *call)
{
    struct page_supervisor s;
    bool is_known = status_read_supervisor(&call->app->status, &s);
    const enum method_id id = call->msg.method->id;
    if (id == METHOD_ACTIVE)
        rpc_reply_bool(call, is_known && status_is_active(&s, status_read_halt(&call->app->status)));
    else if (id == METHOD_PAUSED)
        rpc_reply_bool(call, s.paused != 0);
    else if (id == METHOD_STOPPED)
        rpc_reply_bool(call, s.stopped != 0);
    else
        rpc_reply_bool(call, s.overridden != 0);
}

/* Answers conductor_sequencerHealthy. A node that was a member, or is meant to be one, reports itself as unhealthy
 * while it is outside its cluster. A new node that has not been added yet may be healthy, because op-conductor-ops adds
 * a node only once it is healthy. */
void answer_healthy(struct rpc_call *call)
{
    struct page_supervisor s;
    struct page_consensus consensus;
    (void)status_read_supervisor(&call->app->status, &s);
    bool is_outside = status_read_consensus(&call->app->status, &consensus) && consensus.non_member_text[0] != '\0';
    rpc_reply_bool(call, s.healthy != 0 && !is_outside);
}

void answer_membership(struct rpc_call *call)
{
    struct text json = {0};
    if (status_put_membership(&call->app->status, &json))
        rpc_reply_text(call, &json);
    else
        rpc_reply_error(call, JSONRPC_SERVER, "the consensus process is down, so the members are unknown");
}

void answer_status(struct rpc_call *call)
{
    struct text json = {0};
    status_put_json(&call->app->status, &json);
    rpc_reply_text(call, &json);
}

void answer_events(struct rpc_call *call)
{
    const struct status *s = &call->app->status;
    struct text json = {0};
    uint64_t since = 0, limit = EVENTS_DEFAULT;
    bool has_since = rpc_arg_u64(call, 0, &since);
    if (rpc_arg_u64(call, 1, &limit) && (limit == 0 || limit > EVENTS_MAX)) {
        rpc_reply_error(call, JSONRPC_INVALID_PARAMS, "invalid argument 1: want a limit from 1 to %d", EVENTS_MAX);
        return;
    }
    const struct event_reader *ring = call->msg.method->id == METHOD_HISTORY ? s->history : s->events;
    events_put_json(ring, s->config->server_id, has_since ? &since : NULL, limit, &json);
    rpc_reply_text(call, &json);
}

void answer_version(struct rpc_call *call)
{
    struct text json = {0};
    text_add_json(&json, call->app->config.common.version);
    rpc_reply_text(call, &json);
}

void answer_modules(struct rpc_call *call)
{
    static const char own[] = "{\"conductor\":\"1.0\",\"health\":\"1.0\",\"rpc\":\"1.0\"}";
    static const char with_proxy[] = "{\"admin\":\"1.0\",\"conductor\":\"1.0\",\"eth\":\"1.0\",\"health\":\"1.0\","
                                     "\"miner\":\"1.0\",\"optimism\":\"1.0\",\"rpc\":\"1.0\"}";
    const char *text = call->app->config.enable_proxy ? with_proxy : own;
    rpc_reply_json(call, text, strlen(text));
}
