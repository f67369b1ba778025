/* conductor_nodeLogs returns the newest output of the managed op-node, which the supervisor buffers. The output may
 * contain secrets, so the method is served only on the admin socket. */
#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <inttypes.h>
#include <string.h>

#define LINES_DEFAULT 100
#define TIMEOUT_NS UINT64_C(5000000000)

/* Writes the bytes as a JSON string. NUL bytes become spaces, because many JSON parsers cannot handle them. */
static void put_bytes(struct text *o, const char *at, size_t len)
{
    char copy[NODE_LOG_RESULT_BYTES + 1];
    for (size_t i = 0; i < len; i++)
        copy[i] = at[i] != '\0' ? at[i] : ' ';
    copy[len] = '\0';
    text_add_json(o, copy);
}

static void put_result(struct text *o, const struct msg_node_log_result *m, const char *node)
{
    static const char *const kinds[NODE_LOG_KIND_COUNT] = {"line", "started", "ended"};
    size_t used = 0;
    text_put(o, "{\"node\":");
    text_add_json(o, node);
    text_put(o, ",\"instance\":%" PRIu64 ",\"next_sequence\":%" PRIu64 ",\"lines\":[", m->instance, m->next_sequence);
    for (uint32_t i = 0; i < m->line_count && i < NODE_LOG_RESULT_LINES; i++) {
        const struct node_log_line *line = &m->lines[i];
        if (line->kind >= NODE_LOG_KIND_COUNT || line->len > sizeof m->text - used)
            break;
        text_put(o, "%s{\"sequence\":%" PRIu64 ",\"time_ms\":%" PRIu64 ",\"kind\":\"%s\",\"text\":", i > 0 ? "," : "",
                 m->first_sequence + i, line->wall_ms, kinds[line->kind]);
        put_bytes(o, m->text + used, line->len);
        text_put(o, "}");
        used += line->len;
    }
    text_put(o, "]}");
}

static void on_answer(void *ctx, int rc, const void *body, int *fd)
{
    struct rpc_call *call = ctx;
    struct msg_node_log_result result;
    struct text json = {0};
    (void)fd;
    if (rc < 0) {
        rpc_reply_outcome(call, rc, rc == OC_EDEADLINE ? "timeout to read op-node's log" : "");
        return;
    }
    memcpy(&result, body, sizeof result);
    if (result.rc != 0) {
        rpc_reply_outcome(call, result.rc,
                          "op-node is not managed by this conductor: read its log where it was started, for example "
                          "with journalctl -u op-node");
        return;
    }
    put_result(&json, &result, call->app->config.common.server_id);
    rpc_reply_text(call, &json);
}

void answer_node_logs(struct rpc_call *call)
{
    struct msg_node_log ask = {0};
    if (!http_request_is_guarded(rpc_call_request(call))) {
        rpc_reply_reason(call, JSONRPC_SERVER, REASON_FORBIDDEN,
                         "op-node's log may hold secrets, so only the admin socket shows it (--rpc.admin-socket): run "
                         "conductorctl on that machine, without --rpc");
        return;
    }
    ask.is_newest = !rpc_arg_u64(call, 0, &ask.after);
    uint64_t limit = ask.is_newest != 0 ? LINES_DEFAULT : UINT32_MAX;
    (void)rpc_arg_u64(call, 1, &limit);
    ask.line_limit = limit < UINT32_MAX ? (uint32_t)limit : UINT32_MAX;
    int rc = channels_request(call->app->channels, ROLE_SUPERVISOR, MSG_NODE_LOG, &ask, -1,
                              clock_mono_ns() + TIMEOUT_NS, on_answer, call);
    if (rc < 0)
        rpc_reply_outcome(call, rc, "");
}
