#include "consensus/forward_calls.h"

#include "consensus/dispatch_messages.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <string.h>

static void send_frame(void *ctx, uint64_t member, const struct frame_call *frame)
{
    struct node *n = ctx;
    peers_send_call(n->core.peers, member, frame);
}

static void finish(void *ctx, uint64_t request_id, enum call_outcome outcome, int fd)
{
    struct node *n = ctx;
    const struct msg_call_result result = {.outcome = outcome};
    channels_send_rpcd(n->channels, MSG_CALL_RESULT, request_id, &result, fd);
}

static bool serve(void *ctx, uint64_t ticket, uint64_t member, const uint8_t *request, size_t len)
{
    struct node *n = ctx;
    struct msg_call call = {.len = len};
    if (!channels_have_rpcd(n->channels))
        return false;
    core_server_name(&n->core, member, call.member);
    memcpy(call.request, request, len);
    channels_send_rpcd(n->channels, MSG_SERVE, ticket, &call, -1);
    return true;
}

void forward_calls_init(struct node *n)
{
    const struct calls_io io = {.ctx = n, .send = send_frame, .finish = finish, .serve = serve};
    calls_init(&n->calls, &io, clock_mono_ns());
}

int forward_calls_request(struct node *n, const struct chan_msg *msg)
{
    const struct msg_call *call = msg->body;
    if (memchr(call->member, '\0', sizeof call->member) == NULL || call->len == 0 || call->len > sizeof call->request)
        return OC_EPROTO;
    const struct member *m = n->is_started ? identity_find_name(core_membership(&n->core), call->member) : NULL;
    const int rc = m != NULL ? peers_check_calls(n->core.peers, m->id) : OC_ECLOSED;
    if (rc == 0)
        calls_start(&n->calls, msg->request_id, m->id, call->request, call->len, clock_mono_ms());
    else if (m == NULL && n->is_started)
        finish(n, msg->request_id, CALL_NO_MEMBER, -1);
    else
        finish(n, msg->request_id, rc == OC_EVERSION ? CALL_EARLIER_RELEASE : CALL_NOT_CONNECTED, -1);
    return 0;
}

int forward_calls_on_frame(void *ctx, uint64_t from_id, const struct frame_call *call)
{
    struct node *n = ctx;
    return calls_on_frame(&n->calls, from_id, call, clock_mono_ms());
}
