/* The methods that the supervisor executes: pause, resume, stop, override, leadership transfers, and the control of
 * processes. */
#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <string.h>

/* Requests that only set a flag get SWITCH_TIMEOUT_MS. Those that may transfer leadership, or start or stop a process,
 * get LONG_TIMEOUT_MS. */
#define SWITCH_TIMEOUT_MS 5000
#define LONG_TIMEOUT_MS 20000

static const struct admin_row {
    enum admin_verb verb;
    uint32_t timeout_ms;
    const char *timeout_text;
} rows[METHOD_COUNT] = {
    [METHOD_PAUSE] = {ADMIN_PAUSE, SWITCH_TIMEOUT_MS, "timeout to pause conductor"},
    [METHOD_RESUME] = {ADMIN_RESUME, LONG_TIMEOUT_MS, "timeout to resume conductor"},
    [METHOD_STOP] = {ADMIN_STOP, LONG_TIMEOUT_MS, "timeout to stop conductor"},
    [METHOD_OVERRIDE_LEADER] = {ADMIN_OVERRIDE, SWITCH_TIMEOUT_MS, "timeout to override leader"},
    [METHOD_TRANSFER_LEADER] = {ADMIN_TRANSFER, LONG_TIMEOUT_MS, "leadership transfer timeout"},
    [METHOD_TRANSFER_LEADER_TO] = {ADMIN_TRANSFER_TO, LONG_TIMEOUT_MS, "leadership transfer timeout"},
    [METHOD_MIGRATE] = {ADMIN_MIGRATE, SWITCH_TIMEOUT_MS, "timeout to order the migration"},
    [METHOD_ABORT_MIGRATION] = {ADMIN_ABORT_MIGRATION, SWITCH_TIMEOUT_MS, "timeout to abort the migration"},
    [METHOD_START_NODE] = {ADMIN_NODE_START, LONG_TIMEOUT_MS, "timeout to start op-node"},
    [METHOD_STOP_NODE] = {ADMIN_NODE_STOP, LONG_TIMEOUT_MS, "timeout to stop op-node"},
    [METHOD_RESTART_NODE] = {ADMIN_NODE_RESTART, LONG_TIMEOUT_MS, "timeout to restart op-node"},
    [METHOD_RESTART_WORKER] = {ADMIN_RESTART_WORKER, LONG_TIMEOUT_MS, "timeout to restart the worker"},
    [METHOD_MOVE_BATCHER] = {ADMIN_BATCHER_MOVE, SWITCH_TIMEOUT_MS, "timeout to move op-batcher"},
    [METHOD_RESTART_BATCHER] = {ADMIN_BATCHER_RESTART, SWITCH_TIMEOUT_MS, "timeout to restart op-batcher"},
    [METHOD_FLUSH_BATCHER] = {ADMIN_BATCHER_FLUSH, SWITCH_TIMEOUT_MS, "timeout to flush op-batcher"},
    [METHOD_TAKE_BATCHER] = {ADMIN_BATCHER_TAKE, SWITCH_TIMEOUT_MS, "timeout to start op-batcher"},
    [METHOD_NOTE_DEPLOY] = {ADMIN_NOTE_DEPLOY, SWITCH_TIMEOUT_MS, "timeout to record the note"},
};

static void on_answer(void *ctx, int rc, const void *body, int *fd)
{
    struct rpc_call *call = ctx;
    struct msg_admin_result result;
    (void)fd;
    if (rc < 0) {
        rpc_reply_outcome(call, rc, rc == OC_EDEADLINE ? rows[call->msg.method->id].timeout_text : "");
        return;
    }
    memcpy(&result, body, sizeof result);
    result.text[sizeof result.text - 1] = '\0';
    rpc_reply_outcome(call, result.rc, result.text);
}

/* Returns false if it has refused the call. */
static bool read_strings(struct rpc_call *call, struct msg_admin *admin)
{
    switch (admin->verb) {
    case ADMIN_TRANSFER:
        return rpc_arg_line(call, 0, admin->text, sizeof admin->text);
    case ADMIN_TRANSFER_TO:
        return read_member_argument(call, 0, admin->id) && rpc_arg_string(call, 1, admin->addr, sizeof admin->addr) &&
               rpc_arg_line(call, 2, admin->text, sizeof admin->text);
    case ADMIN_RESTART_WORKER:
    case ADMIN_BATCHER_MOVE:
        return call->args.count == 0 || read_member_argument(call, 0, admin->id);
    case ADMIN_NOTE_DEPLOY:
        if (!rpc_arg_line(call, 0, admin->text, sizeof admin->text))
            return false;
        if (admin->text[0] == '\0')
            rpc_reply_error(call, JSONRPC_INVALID_PARAMS, "invalid argument 0: the note is empty");
        return admin->text[0] != '\0';
    default:
        return true;
    }
}

void ask_supervisor(struct rpc_call *call)
{
    const struct admin_row *row = &rows[call->msg.method->id];
    struct msg_admin admin;
    memset(&admin, 0, sizeof admin);
    admin.verb = (uint32_t)row->verb;
    memcpy(admin.who, call->who, sizeof admin.who);
    memcpy(admin.command, call->command, sizeof admin.command);
    /* Some clients call conductor_overrideLeader without parameters to turn the override on. */
    admin.flag = call->args.count > 0 ? rpc_arg_flag(call, 0) : row->verb == ADMIN_OVERRIDE;
    if (row->verb == ADMIN_MIGRATE)
        (void)rpc_arg_u64(call, 0, &admin.elapsed_ms);
    if (!read_strings(call, &admin))
        return;
    uint64_t deadline_ns = clock_mono_ns() + row->timeout_ms * UINT64_C(1000000);
    const int rc =
        channels_request(call->app->channels, ROLE_SUPERVISOR, MSG_ADMIN, &admin, -1, deadline_ns, on_answer, call);
    if (rc < 0)
        rpc_reply_outcome(call, rc, "");
}
