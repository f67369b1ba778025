/* conductor_halt, conductor_endHalt, conductor_drain, conductor_undrain, conductor_takeOver, conductor_handBack,
 * conductor_stopBatcher and conductor_startBatcher. Consensus commits each as a log entry that changes the cluster's
 * orders. If consensus does not answer, that entry may still be committed, so the caller is told that the outcome is
 * unconfirmed. */
#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "rpcd/status/shadow_status.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/manual_path.h"
#include "shared/events/event_record.h"

#include <stdio.h>
#include <string.h>

#define TIMEOUT_NS UINT64_C(5000000000)
/* The deadline that rpcd gives to consensus is this much earlier than rpcd's own, so that the more specific error
 * message from consensus arrives in time. */
#define MARGIN_NS UINT64_C(500000000)

/* Writes the line for the audit trail. For other commands the supervisor does so along with an event, but an order gets
 * its event when it is applied. */
static void log_request(const struct rpc_call *call, int rc, const char *reason)
{
    char text[TEXT_SIZE] = "";
    if (call->msg.params.len > 0)
        snprintf(text, sizeof text, "%.*s", (int)call->msg.params.len, call->msg.params.at);
    const struct log_attr request = LOG_S("request", call->msg.method->name), params = LOG_S("params", text),
                          by = LOG_S("by", call->who), typed = LOG_S("command", call->command);
    if (rc == 0)
        LOG_ALWAYS(LOG_INFO, "Operator request", request, params, by, typed);
    else
        LOG_ALWAYS(LOG_WARN, "Operator request refused", request, params, LOG_S("reason", reason), by, typed);
}

static void reply_failure(struct rpc_call *call, int rc)
{
    log_request(call, rc, err_text(rc));
    if (rc == OC_EDEADLINE || rc == OC_ECLOSED)
        rpc_reply_outcome(call, OC_EUNCONFIRMED,
                          "the consensus process has not answered the request. " UNCONFIRMED_TEXT);
    else
        rpc_reply_outcome(call, rc, "");
}

static void on_answer(void *ctx, int rc, const void *body, int *fd)
{
    struct msg_member_result result;
    (void)fd;
    if (rc < 0) {
        reply_failure(ctx, rc);
        return;
    }
    memcpy(&result, body, sizeof result);
    result.text[sizeof result.text - 1] = '\0';
    log_request(ctx, result.rc, result.text[0] != '\0' ? result.text : err_text(result.rc));
    rpc_reply_outcome(ctx, result.rc, result.text);
}

static enum withholding read_withholding(const struct rpc_call *call)
{
    if (call->args.count < 2 || json_span_is(call->args.value[1], "null"))
        return WITHHOLDING_UNCHANGED;
    return rpc_arg_flag(call, 1) ? WITHHOLDING_ON : WITHHOLDING_OFF;
}

void submit_order(struct rpc_call *call)
{
    static const enum order_verb verbs[METHOD_COUNT] = {
        [METHOD_HALT] = ORDER_VERB_HALT,           [METHOD_END_HALT] = ORDER_VERB_END_HALT,
        [METHOD_DRAIN] = ORDER_VERB_DRAIN,         [METHOD_UNDRAIN] = ORDER_VERB_UNDRAIN,
        [METHOD_TAKE_OVER] = ORDER_VERB_TAKE_OVER, [METHOD_HAND_BACK] = ORDER_VERB_HAND_BACK,
        [METHOD_STOP_BATCHER] = ORDER_VERB_DRAIN,  [METHOD_START_BATCHER] = ORDER_VERB_UNDRAIN};
    const uint64_t deadline_ns = clock_mono_ns() + TIMEOUT_NS;
    struct msg_order m = {.order.verb = verbs[call->msg.method->id], .deadline_mono_ns = deadline_ns - MARGIN_NS};
    if (m.order.verb == ORDER_VERB_HALT)
        m.withholding = read_withholding(call);
    else
        m.is_forced = rpc_arg_flag(call, m.order.verb == ORDER_VERB_DRAIN ? 1 : 0);
    char text[TEXT_SIZE] = "";
    const enum method_id id = call->msg.method->id;
    if (id == METHOD_STOP_BATCHER || id == METHOD_START_BATCHER)
        strcpy(text, BATCHER_DRAIN_NAME);
    if ((id == METHOD_DRAIN || id == METHOD_UNDRAIN) && !read_member_argument(call, 0, text))
        return;
    /* More callers may drain a member than stop op-batcher. */
    if ((id == METHOD_DRAIN || id == METHOD_UNDRAIN) && strcmp(text, BATCHER_DRAIN_NAME) == 0) {
        rpc_reply_outcome(call, OC_EUNKNOWN, "no member is called " BATCHER_DRAIN_NAME);
        return;
    }
    if (m.order.verb == ORDER_VERB_HALT && !rpc_arg_line(call, 0, text, sizeof text))
        return;
    event_copy_text(m.order.text, sizeof m.order.text, text);
    event_copy_text(m.order.by, sizeof m.order.by, call->who);
    int rc = channels_request(call->app->channels, ROLE_CONSENSUS, MSG_ORDER, &m, -1, deadline_ns, on_answer, call);
    if (rc < 0)
        reply_failure(call, rc);
}

/* Refuses a takeover or hand-back that the members' status reports show would not work, or would void an
 * operator's order. No block depends on these checks, because consensus cancels a switch that would lose one. */
void switch_control(struct rpc_call *call)
{
    const bool is_takeover = call->msg.method->id == METHOD_TAKE_OVER;
    struct page_consensus p;
    char text[TEXT_SIZE] = "";
    const bool leads = status_read_consensus(&call->app->status, &p) && p.state == RAFT_ROLE_LEADER;
    if (leads && (p.shadow.mode == SHADOW_OFF) != is_takeover && !shadow_find_obstacle(&p, is_takeover, text)) {
        const char *go_leader = shadow_find_go_leader(&p)->id;
        if (strcmp(go_leader, p.leader_id) != 0)
            snprintf(text, sizeof text, "Go leads on %.64s: transfer leadership there first", go_leader);
        else if (!rpc_arg_flag(call, 0))
            shadow_describe_missing_blocks(&p, text);
    }
    if (text[0] != '\0')
        rpc_reply_outcome(call, OC_ECONFLICT, MANUAL_TEXT(text));
    else
        submit_order(call);
}
