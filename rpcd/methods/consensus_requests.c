/* The RPC methods that consensus executes: membership changes, adopting a head, accepting a lost log tail, and
 * computing how many blocks an operator's command would discard. */
#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "rpcd/status/recovery_json.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <stdio.h>
#include <string.h>

/* A membership change may take this long, because a new voter must catch up with the log before it is added. */
#define MEMBER_TIMEOUT_MS 25000
#define HEAD_TIMEOUT_MS 5000
/* The deadline that rpcd gives to consensus is this much earlier than rpcd's own, so that the more specific error
 * message from consensus arrives in time. */
#define MARGIN_MS 500

void reply_consensus_failure(struct rpc_call *call, int rc)
{
    const char *text = "";
    if (rc == OC_EDEADLINE)
        text = "timed out enqueuing operation";
    else if (rc == OC_ECLOSED)
        text = "consensus is restarting: try again";
    rpc_reply_outcome(call, rc, text);
}

static void ask_consensus(struct rpc_call *call, enum msg_type type, const void *body, uint64_t timeout_ms,
                          pending_answer_fn fn)
{
    uint64_t deadline_ns = clock_mono_ns() + timeout_ms * UINT64_C(1000000);
    int rc = channels_request(call->app->channels, ROLE_CONSENSUS, type, body, -1, deadline_ns, fn, call);
    if (rc < 0)
        reply_consensus_failure(call, rc);
}

/* Reports an operator's request and its outcome to the supervisor, which records them in the event history. */
static void report_request(const struct rpc_call *call, int rc, const char *text, uint64_t version)
{
    const enum method_id id = call->msg.method->id;
    struct msg_note note;
    memset(&note, 0, sizeof note);
    note.rc = rc;
    note.effect = id == METHOD_ACCEPT_LOSS ? EFFECT_OTHER : EFFECT_MEMBERS;
    note.number = version;
    if (id == METHOD_ADOPT_HEAD && rpc_arg_u64(call, 0, &note.number))
        note.effect = EFFECT_HEAD;
    memcpy(note.who, call->who, sizeof note.who);
    memcpy(note.command, call->command, sizeof note.command);
    snprintf(note.request, sizeof note.request, "%s", call->msg.method->name);
    snprintf(note.params, sizeof note.params, "%.*s",
             call->msg.params.len < sizeof note.params ? (int)call->msg.params.len : (int)sizeof note.params - 1,
             call->msg.params.at);
    snprintf(note.text, sizeof note.text, "%s", text);
    channels_notify_supervisor(call->app->channels, MSG_NOTE, &note);
}

static void on_answer(void *ctx, int rc, const void *body, int *fd)
{
    struct rpc_call *call = ctx;
    struct msg_member_result result;
    (void)fd;
    if (rc < 0) {
        report_request(call, rc, err_text(rc), 0);
        reply_consensus_failure(call, rc);
        return;
    }
    memcpy(&result, body, sizeof result);
    result.text[sizeof result.text - 1] = '\0';
    report_request(call, result.rc, result.text[0] != '\0' ? result.text : err_text(result.rc), result.version);
    rpc_reply_outcome(call, result.rc, result.text);
}

void change_member(struct rpc_call *call)
{
    static const enum member_verb verbs[METHOD_COUNT] = {[METHOD_ADD_VOTER] = MEMBER_ADD_VOTER,
                                                         [METHOD_ADD_NONVOTER] = MEMBER_ADD_NONVOTER,
                                                         [METHOD_REMOVE_SERVER] = MEMBER_REMOVE,
                                                         [METHOD_DEMOTE_VOTER] = MEMBER_DEMOTE};
    struct msg_member_op op;
    unsigned next = 1;
    memset(&op, 0, sizeof op);
    const enum member_verb verb = verbs[call->msg.method->id];
    op.verb = (uint32_t)verb;
    if (!read_member_argument(call, 0, op.id))
        return;
    if ((verb == MEMBER_ADD_VOTER || verb == MEMBER_ADD_NONVOTER) &&
        !rpc_arg_string(call, next++, op.addr, sizeof op.addr))
        return;
    /* A URL with credentials is rejected here, so that its password never reaches the event history. */
    if (strchr(op.addr, '@') != NULL) {
        rpc_reply_error(call, JSONRPC_INVALID_PARAMS, "invalid argument 1: want HOST:PORT of consensus, not a URL");
        return;
    }
    /* A null or missing argument leaves the expected membership version at 0, which matches any version. The tools of
     * opBNB's conductor send none. */
    (void)rpc_arg_u64(call, next, &op.version);
    op.is_forced = rpc_arg_flag(call, next + 1);
    op.deadline_mono_ns = clock_mono_ns() + (MEMBER_TIMEOUT_MS - MARGIN_MS) * UINT64_C(1000000);
    ask_consensus(call, MSG_MEMBER_OP, &op, MEMBER_TIMEOUT_MS, on_answer);
}

void adopt_head(struct rpc_call *call)
{
    struct msg_adopt_head adopt;
    memset(&adopt, 0, sizeof adopt);
    if (!rpc_arg_u64(call, 0, &adopt.head.number)) {
        rpc_reply_error(call, JSONRPC_INVALID_PARAMS, "invalid argument 0: want a block number");
        return;
    }
    if (!rpc_arg_hash(call, 1, adopt.head.hash))
        return;
    adopt.is_forced = rpc_arg_flag(call, 2);
    adopt.deadline_mono_ns = clock_mono_ns() + (HEAD_TIMEOUT_MS - MARGIN_MS) * UINT64_C(1000000);
    ask_consensus(call, MSG_ADOPT_HEAD, &adopt, HEAD_TIMEOUT_MS, on_answer);
}

void accept_loss(struct rpc_call *call)
{
    const struct msg_empty nothing = {0};
    ask_consensus(call, MSG_ACCEPT_LOSS, &nothing, HEAD_TIMEOUT_MS, on_answer);
}

static void on_cost(void *ctx, int rc, const void *body, int *fd)
{
    struct msg_cost_result result;
    struct text json = {0};
    (void)fd;
    if (rc < 0) {
        reply_consensus_failure(ctx, rc);
        return;
    }
    memcpy(&result, body, sizeof result);
    result.cost.text[sizeof result.cost.text - 1] = '\0';
    if (result.rc != 0) {
        rpc_reply_outcome(ctx, result.rc, result.cost.text);
        return;
    }
    recovery_put_cost(&json, &result.cost, result.needs_force != 0);
    rpc_reply_text(ctx, &json);
}

void answer_discard_cost(struct rpc_call *call)
{
    struct msg_cost req = {.operation = DISCARD_LOG_TAIL};
    char command[32];
    if (!rpc_arg_string(call, 0, command, sizeof command))
        return;
    if (strcmp(command, "adopt-head") == 0 && rpc_arg_u64(call, 2, &req.head.number)) {
        req.operation = DISCARD_ADOPT_HEAD;
        if (!rpc_arg_hash(call, 1, req.head.hash))
            return;
    } else if ((strcmp(command, "remove") == 0 || strcmp(command, "demote") == 0) && call->args.count == 2) {
        req.operation = DISCARD_MEMBER;
        if (!read_member_argument(call, 1, req.member))
            return;
    } else if (strcmp(command, "accept-loss") != 0) {
        rpc_reply_error(call, JSONRPC_INVALID_PARAMS,
                        "invalid arguments: want adopt-head with a hash and a number, remove or demote with a name, or "
                        "accept-loss");
        return;
    }
    ask_consensus(call, MSG_COST, &req, HEAD_TIMEOUT_MS, on_cost);
}
