/* Finds the member that a command is for, and watches the cluster through the leader's eyes. */
#include "rpcd/ctl/cluster/cluster.h"
#include "shared/base/clock.h"

#include <string.h>

bool cluster_is_leaders(const cJSON *status)
{
    return judge_leader(status)[0] != '\0' && strcmp(judge_leader(status), field_text(status, "node")) == 0;
}

/* NULL if the node asked leads itself, or cannot reach a leader. */
static cJSON *ask_leader(const struct ctl_request *req, cJSON *own)
{
    struct call call = {.rpc = req->rpc,
                        .member = judge_leader(own),
                        .method = "conductor_status",
                        .params = "[]",
                        .timeout_ms = CALL_TIMEOUT_SHORT_MS};
    if (call.member[0] == '\0' || cluster_is_leaders(own) || !judge_passes_calls_on(own))
        return NULL;
    call_all(&call, 1);
    if (cluster_is_leaders(call.result))
        return call.result;
    way_note_failure(own, &call);
    cJSON_Delete(call.result);
    return NULL;
}

cJSON *cluster_look(const struct ctl_request *req)
{
    cJSON *own = NULL;
    (void)ctl_call_within(NULL, req->rpc, "conductor_status", "[]", CALL_TIMEOUT_SHORT_MS, &own);
    cJSON *leaders = ask_leader(req, own);
    if (leaders == NULL)
        return own;
    cJSON_Delete(own);
    return leaders;
}

cJSON *cluster_wait(const struct ctl_request *req, cluster_goal_fn is_reached, const char *name, uint64_t timeout_ms)
{
    const uint64_t begin_ms = clock_mono_ms();
    for (;;) {
        /* A look at a leader that hangs takes long, and ends with old news. So the last one begins after the time. */
        const bool is_last = clock_mono_ms() - begin_ms >= timeout_ms;
        cJSON *status = cluster_look(req);
        if ((status != NULL && is_reached(status, name)) || is_last)
            return status;
        cJSON_Delete(status);
        ctl_pause_ms(CLUSTER_POLL_MS);
    }
}

bool cluster_is_settled(const cJSON *status, const char *unused)
{
    (void)unused;
    const enum way way = way_judge(status, NULL);
    if (status != NULL && !judge_passes_calls_on(status))
        return true;
    return way == WAY_OPEN ? field_is(status, "leader_ready") : way != WAY_NO_LEADER;
}

void cluster_explain_way(const char *lead_in, const cJSON *status)
{
    char text[WAY_TEXT_SIZE];
    way_explain(status, text);
    (void)fflush(stdout);
    fprintf(stderr, "conductorctl: %s%s\n", lead_in, text);
}

static int aim_at_leader(struct ctl_request *req, const cJSON *own)
{
    if (way_judge(own, NULL) == WAY_OPEN)
        return CTL_OK;
    cJSON *status = cluster_wait(req, cluster_is_settled, NULL, CLUSTER_SETTLE_MS);
    const bool is_open = way_judge(status, NULL) == WAY_OPEN;
    if (!is_open) {
        cluster_explain_way("refused: ", status);
    } else if (strcmp(judge_leader(status), field_text(own, "node")) != 0) {
        snprintf(req->leader, sizeof req->leader, "%s", judge_leader(status));
        req->node = req->leader;
    }
    cJSON_Delete(status);
    return is_open ? CTL_OK : CTL_REFUSED;
}

void ctl_hint_leader(const struct ctl_request *req)
{
    cJSON *status = NULL;
    if (req->is_for_leader)
        status = cluster_look(req);
    else if (ctl_ask(NULL, req, "conductor_status", "[]", &status) != CTL_OK)
        return;
    if (req->is_for_leader || cluster_is_leaders(status) || judge_leader(status)[0] == '\0')
        cluster_explain_way("", status);
    else
        fprintf(stderr, "conductorctl: %s leads (consensus address %s): run this there, or add --rpc URL\n",
                judge_leader(status), field_text(field_get(status, "leader"), "addr"));
    cJSON_Delete(status);
}

static int aim_at_node(struct ctl_request *req, const cJSON *own)
{
    const cJSON *member = member_find(own, req->node);
    char why[JUDGE_WHY_SIZE];
    if (strcmp(req->node, field_text(own, "node")) == 0) {
        req->node = NULL;
    } else if (member == NULL && cJSON_GetArraySize(field_get(own, "servers")) == 0) {
        fprintf(stderr, "conductorctl: cannot reach %s: %s %s\n", req->node, field_text(own, "node"),
                member_explain_no_leader(own));
        return CTL_UNREACHABLE;
    } else if (member == NULL) {
        fprintf(stderr, "conductorctl: refused: %s is not a member (see conductorctl members)\n", req->node);
        return CTL_REFUSED;
    } else if (req->run != ctl_wait_ready && judge_is_silent(own, member) &&
               !judge_target(own, req->node, false, why)) {
        fprintf(stderr, "conductorctl: cannot reach it: %s\n", why);
        return CTL_UNREACHABLE;
    }
    return CTL_OK;
}

int ctl_aim(struct ctl_request *req)
{
    cJSON *own = NULL;
    if (req->node == NULL && !req->is_for_leader)
        return CTL_OK;
    const bool can_wait = req->run == ctl_wait_ready;
    int code = ctl_call(can_wait ? NULL : stderr, req->rpc, "conductor_status", "[]", &own);
    req->is_reached = code == CTL_OK;
    if (code == CTL_OK && req->is_for_leader)
        code = aim_at_leader(req, own);
    else if (can_wait && cJSON_GetArraySize(field_get(own, "servers")) == 0) /* it may be starting */
        code = CTL_OK;
    else if (code == CTL_OK)
        code = aim_at_node(req, own);
    cJSON_Delete(own);
    return code;
}
