#include "rpcd/methods/refuse_commit.h"

#include "rpcd/channels.h"
#include "rpcd/rpcd.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <stdio.h>
#include <stdlib.h>

/* Such a client waits without a limit, and the supervisor may hang. */
#define END_TIMEOUT_MS UINT64_C(3600000)

struct held_refusal {
    struct rpc_call *call;
    int code;
    char text[600];
};

static void on_ended(void *ctx, int rc, const void *body, int *fd)
{
    struct held_refusal *r = ctx;
    (void)rc;
    (void)body;
    (void)fd;
    rpc_reply_error(r->call, r->code, "%s", r->text);
    free(r);
}

static bool must_end_node(struct rpc_call *call, int rc)
{
    const struct http_request *req = rpc_call_request(call);
    struct page_supervisor supervisor;
    /* A gap means that the block before is out already. Nobody else builds, so consensus can adopt both. */
    if (rc == OC_EGAP || req == NULL || http_request_client_closed(req))
        return false;
    return !status_read_supervisor(&call->app->status, &supervisor) || supervisor.ends_refused != 0;
}

void refuse_commit(struct rpc_call *call, int rc, const char *prefix, const char *text)
{
    const int code = rc == OC_ERANGE && *prefix == '\0' ? JSONRPC_INVALID_PARAMS : JSONRPC_SERVER;
    struct held_refusal *r = must_end_node(call, rc) ? malloc(sizeof *r) : NULL;
    if (r != NULL) {
        r->call = call;
        snprintf(r->text, sizeof r->text, "%s%s", prefix, text);
        r->code = code;
        if (channels_request(call->app->channels, ROLE_SUPERVISOR, MSG_END_NODE, &(struct msg_empty){0}, -1,
                             clock_mono_ns() + END_TIMEOUT_MS * MS_NS, on_ended, r) == 0)
            return;
    }
    free(r);
    rpc_reply_error(call, code, "%s%s", prefix, text);
}
