/* Makes a single JSON-RPC call for a command, and prints the reason if it fails. */
#include "rpcd/conductorctl/call.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/leader_route.h"

#include <unistd.h>

int ctl_call(FILE *err, const char *rpc, const char *method, const char *params, cJSON **ret_result)
{
    return ctl_call_within(err, rpc, method, params, CALL_TIMEOUT_LONG_MS, ret_result);
}

int ctl_call_within(FILE *err, const char *rpc, const char *method, const char *params, long timeout_ms,
                    cJSON **ret_result)
{
    struct call call = {.rpc = rpc, .method = method, .params = params, .timeout_ms = timeout_ms};
    return call_ask(err, NULL, &call, ret_result);
}

int ctl_ask(FILE *err, const struct ctl_request *req, const char *method, const char *params, cJSON **ret_result)
{
    return ctl_ask_within(err, req, method, params, CALL_TIMEOUT_LONG_MS, ret_result);
}

int ctl_ask_within(FILE *err, const struct ctl_request *req, const char *method, const char *params, long timeout_ms,
                   cJSON **ret_result)
{
    struct call call = {.method = method, .params = params, .timeout_ms = timeout_ms};
    return ctl_ask_call(err, req, &call, ret_result);
}

int ctl_ask_call(FILE *err, const struct ctl_request *req, struct call *call, cJSON **ret_result)
{
    call->rpc = req->rpc;
    call->member = req->node;
    const int code = call_ask(err, NULL, call, ret_result);
    const bool wants_leader_hint = req->is_for_leader || req->run == NULL;
    if (err != NULL && route_was_stale(call) && wants_leader_hint)
        ctl_hint_leader(req);
    else if (err != NULL && req->run == ctl_transfer && call->reason == REASON_TIMEOUT)
        fprintf(err,
                "conductorctl: the transfer has not finished in time. If the leader or the other voter hangs, it may "
                "still finish when that node wakes up: see conductorctl doctor\n");
    else if (err != NULL && (req->run == ctl_pause || req->run == ctl_unpause || req->run == ctl_resume) &&
             call->reason == REASON_TIMEOUT)
        fprintf(err, "conductorctl: the node may still carry this out later: see conductorctl status\n");
    /* If the call was forwarded to a leader that did not answer, the exit code is CTL_REFUSED. CTL_UNREACHABLE would be
     * misleading, because the conductor that conductorctl connected to did answer. */
    return call->failure == CALL_NOT_REACHED && req->is_for_leader ? CTL_REFUSED : code;
}

int ctl_poll_call(const struct ctl_request *req, const char *params, bool can_wait, bool *is_disconnected,
                  cJSON **ret_result)
{
    bool was_disconnected = *is_disconnected;
    int code = ctl_ask(was_disconnected ? NULL : stderr, req, req->method, params, ret_result);
    *is_disconnected = code == CTL_UNREACHABLE && can_wait;
    if (*is_disconnected && !was_disconnected)
        fprintf(stderr, "conductorctl: waiting for the conductor to come back\n");
    return *is_disconnected ? CTL_OK : code;
}

void ctl_sleep_ms(unsigned ms)
{
    (void)fflush(stdout);
    (void)usleep(ms * 1000);
}
