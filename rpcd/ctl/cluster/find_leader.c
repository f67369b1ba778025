/* Finds the member that a command is for, and watches the cluster through the leader's eyes. */
#include "rpcd/ctl/cluster/cluster.h"
#include "shared/base/clock.h"

#include <string.h>

bool cluster_is_leaders(const cJSON *status)
{
    return judge_leader(status)[0] != '\0' && strcmp(judge_leader(status), field_text(status, "node")) == 0;
}

/* NULL if the node asked leads itself, or cannot reach a leader. */
static cJSON *ask_leader(const struct ctl_request *req, const cJSON *own)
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

static bool has_leader(const cJSON *status, const char *unused)
{
    (void)unused;
    return cluster_is_leaders(status) && field_is(status, "leader_ready");
}

/* If no leader is reached, the command goes to the node asked, which says why it refuses. */
static void aim_at_leader(struct ctl_request *req, const cJSON *own)
{
    if (cluster_is_leaders(own) || !judge_passes_calls_on(own) || member_find(own, field_text(own, "node")) == NULL)
        return;
    cJSON *status = cluster_wait(req, has_leader, NULL, CLUSTER_SETTLE_MS);
    if (cluster_is_leaders(status) && strcmp(judge_leader(status), field_text(own, "node")) != 0) {
        snprintf(req->leader, sizeof req->leader, "%s", judge_leader(status));
        req->node = req->leader;
    }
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
        aim_at_leader(req, own);
    else if (can_wait && cJSON_GetArraySize(field_get(own, "servers")) == 0) /* it may be starting */
        code = CTL_OK;
    else if (code == CTL_OK)
        code = aim_at_node(req, own);
    cJSON_Delete(own);
    return code;
}
