#include "consensus/calls/forward_calls.h"

#include "consensus/entries/identity.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <string.h>

static void send_frame(void *ctx, uint64_t member, const struct frame_call *frame)
{
    struct core *core = ctx;
    peers_send_call(core->peers, member, frame);
}

static void finish(void *ctx, uint64_t request_id, enum call_outcome outcome, int fd)
{
    struct core *core = ctx;
    const struct msg_call_result result = {.outcome = outcome};
    core_send_rpcd(core, MSG_CALL_RESULT, request_id, &result, fd);
}

static bool serve(void *ctx, uint64_t ticket, uint64_t member, const uint8_t *request, size_t len)
{
    struct core *core = ctx;
    struct msg_call call = {.len = len};
    if (!core_has_rpcd(core))
        return false;
    core_server_name(core, member, call.member);
    memcpy(call.request, request, len);
    core_send_rpcd(core, MSG_SERVE, ticket, &call, -1);
    return true;
}

void forward_calls_init(struct core *core, struct calls *calls)
{
    const struct calls_io io = {.ctx = core, .send = send_frame, .finish = finish, .serve = serve};
    calls_init(calls, &io, clock_mono_ns());
}

int forward_calls_request(struct core *core, struct calls *calls, const struct chan_msg *msg)
{
    const struct msg_call *call = msg->body;
    if (memchr(call->member, '\0', sizeof call->member) == NULL || call->len == 0 || call->len > sizeof call->request)
        return OC_EPROTO;
    const bool is_started = core->driver != NULL;
    const struct member *m = is_started ? identity_find_name(core_membership(core), call->member) : NULL;
    if (m != NULL && peers_takes_calls(core->peers, m->id))
        calls_start(calls, msg->request_id, m->id, call->request, call->len, clock_mono_ms());
    else if (m == NULL && is_started)
        finish(core, msg->request_id, CALL_NO_MEMBER, -1);
    else
        finish(core, msg->request_id, CALL_NOT_CONNECTED, -1);
    return 0;
}
