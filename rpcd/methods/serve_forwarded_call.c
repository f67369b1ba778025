#include "rpcd/methods/serve_forwarded_call.h"
#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/history_copies/fetch.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

struct served {
    struct rpcd *app;
    uint64_t ticket;
    struct msg_call msg;
};

/* Answers a call that another member has forwarded, by passing `answer` to consensus in a sealed memfd. If `answer` is
 * NULL, the forwarding member reports that the call was lost. */
static void send_answer(struct rpcd *app, uint64_t ticket, const char *answer, size_t len)
{
    int fd = answer != NULL ? fd_make_memfd("answer", 0) : -1;
    if (fd < 0)
        fd = -1;
    else if (fd_write_all(fd, answer, len) != 0 || fd_seal(fd, FD_SEALS_FINAL) != 0)
        fd_close(&fd);
    channels_answer_consensus(app->channels, MSG_SERVE_RESULT, ticket, &(struct msg_empty){0}, fd);
    fd_close(&fd);
}

static void send_error(struct served *s, int code, enum reason_code reason, const char *problem)
{
    struct jsonrpc_error e;
    char object[JSONRPC_ERROR_TEXT_BYTES];
    struct text out = {0};
    size_t len = 0;
    jsonrpc_set_error(&e, code, "%s %s", s->app->config.common.server_id, problem);
    e.reason = reason;
    text_put(&out, "{\"jsonrpc\":\"2.0\",\"id\":1,\"error\":%.*s}", (int)jsonrpc_format_error(&e, object), object);
    char *answer = text_finish(&out, &len);
    send_answer(s->app, s->ticket, answer, len);
    free(answer);
    free(s);
}

static void on_done(void *ctx, char *answer, size_t len)
{
    struct served *s = ctx;
    if (len > CALL_ANSWER_MAX_BYTES) {
        send_error(s, JSONRPC_RESPONSE_TOO_LARGE, REASON_NONE,
                   "has an answer of more than 4 MiB: ask for less, or ask it directly");
    } else {
        send_answer(s->app, s->ticket, answer, len);
        free(s);
    }
    free(answer);
}

static bool is_command(struct json_span call)
{
    struct jsonrpc_message msg;
    struct jsonrpc_error e;
    jsonrpc_parse(call, &msg, &e);
    return e.code == 0 && msg.method->access != ACCESS_READ;
}

static void serve(void *ctx)
{
    struct served *s = ctx;
    struct rpcd *app = s->app;
    const struct call_keys *keys = &app->credentials.keys;
    struct forwarded_call p;
    char who[WHO_SIZE];
    const char *problem =
        forwarded_call_decode(s->msg.request, s->msg.len, keys, app->config.common.server_id, clock_wall_ms(), &p);
    if (problem == NULL && is_command(p.call) &&
        !forwarded_call_is_new(&app->forwarded_history, s->msg.request, s->msg.len, keys))
        problem = "has got this very call before";
    if (problem != NULL) {
        refusals_add(&app->refusals, REFUSED_TOKEN, s->msg.member, problem, clock_mono_ms());
        send_error(s, JSONRPC_SERVER, p.has_wrong_secret ? REASON_SECRET_MISMATCH : REASON_OTHER, problem);
        return;
    }
    caller_describe_via(p.who, s->msg.member, who);
    rpc_serve_forwarded(&app->rpc, p.call, p.access, who, p.command, on_done, s);
}

/* A fetch is not signed, because a signature would expire on a member whose clock is wrong. Only members can send one,
 * and they read the whole Raft log anyway. */
static void serve_fetch(void *ctx)
{
    struct served *s = ctx;
    size_t len = 0;
    struct fetch_answer *answer = fetch_serve(&s->app->status, s->msg.request, &len);
    send_answer(s->app, s->ticket, (const char *)answer, len);
    free(answer);
    free(s);
}

int serve_forwarded_call(struct rpcd *app, const struct chan_msg *msg)
{
    const struct msg_call *call = msg->body;
    if (memchr(call->member, '\0', sizeof call->member) == NULL || call->len > sizeof call->request)
        return OC_EPROTO;
    struct served *s = malloc(sizeof *s);
    if (s == NULL) {
        send_answer(app, msg->request_id, NULL, 0);
        return 0;
    }
    *s = (struct served){.app = app, .ticket = msg->request_id, .msg = *call};
    client_queue_add(&app->client_queue, CLIENT_QUEUE_OTHERS,
                     call->len == sizeof(struct fetch_position) ? serve_fetch : serve, s);
    return 0;
}
