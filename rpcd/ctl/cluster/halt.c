/* conductorctl halt: stops the chain, and sees that it has stopped. */
#include "rpcd/ctl/cluster/cluster.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define STOP_TIMEOUT_S 10
/* Leadership may move while the call is on its way. */
#define TRIES 2

static bool is_ordered(const cJSON *status)
{
    return strcmp(field_text(field_get(status, "halt"), "kind"), "ordered") == 0;
}

static bool has_stopped(const cJSON *status, const char *unused)
{
    (void)unused;
    return is_ordered(status) && judge_find_sequencer(status) == NULL;
}

static bool is_decided(const cJSON *status, const char *unused)
{
    (void)unused;
    return is_ordered(status) || cluster_is_leaders(status);
}

static void explain_no_majority(const cJSON *status, bool was_sent)
{
    const char *why = member_explain_no_leader(status);
    fprintf(stderr, "conductorctl: THE CHAIN IS NOT HALTED: %s %s, and a halt needs a majority of the voters. %s\n",
            field_text(status, "node"), why != NULL ? why : "cannot reach the leader",
            was_sent ? "No majority has recorded it, but it may take effect when one is back."
                     : "Nothing was recorded.");
    fprintf(stderr,
            "conductorctl: other voters may have a majority: try halt there. If not, no block is committed now, "
            "but the chain goes on when a majority is back. To prevent that, run conductorctl stop on every "
            "node that runs, or stop its op-node. Then bring the voters back, and run halt again\n");
}

/* `status` is from before. */
static int record(struct ctl_request *req, const char *params, const cJSON *status)
{
    if (judge_passes_calls_on(status) && !cluster_is_leaders(status) && judge_leader(status)[0] == '\0') {
        explain_no_majority(status, false);
        return CTL_REFUSED;
    }
    for (unsigned tries = 1;; tries++) {
        struct call call = {.rpc = req->rpc,
                            .member = req->node,
                            .method = "conductor_halt",
                            .params = params,
                            .timeout_ms = CALL_TIMEOUT_LONG_MS};
        call_all(&call, 1);
        cJSON_Delete(call.result);
        if (call.failure == CALL_FINE)
            return CTL_OK;
        cJSON *now = cluster_wait(req, is_decided, NULL, judge_passes_calls_on(status) ? CLUSTER_SETTLE_MS : 0);
        const bool is_recorded = is_ordered(now), is_led = cluster_is_leaders(now);
        const bool has_moved = is_led && field_number(now, "term") != field_number(status, "term");
        const bool is_over = is_recorded || !has_moved || tries == TRIES;
        if (is_over && !is_recorded)
            fprintf(stderr, "conductorctl: %s\n", call.problem);
        if (is_over && !is_recorded && now != NULL && judge_leader(now)[0] == '\0')
            explain_no_majority(now, true);
        else if (is_over && !is_recorded)
            fprintf(stderr, "conductorctl: THE CHAIN IS NOT HALTED. To stop it without a halt, pause every node, and "
                            "call admin_stopSequencer on the leader's op-node\n");
        snprintf(req->leader, sizeof req->leader, "%s", judge_leader(now));
        req->node = req->leader;
        cJSON_Delete(now);
        if (is_over)
            return is_recorded ? CTL_OK : CTL_REFUSED;
    }
}

static void print_outcome(const struct ctl_request *req, const cJSON *status)
{
    const cJSON *head = field_get(status, "unsafe_head");
    if (req->is_json) {
        cJSON *root = cJSON_CreateObject();
        (void)cJSON_AddItemToObject(root, "halt", cJSON_Duplicate(field_get(status, "halt"), true));
        (void)cJSON_AddItemToObject(root, "unsafe_head", cJSON_Duplicate(head, true));
        (void)cJSON_AddBoolToObject(root, "sequencing", judge_find_sequencer(status) != NULL);
        ctl_print_json_line(root);
        cJSON_Delete(root);
        return;
    }
    char halt[CTL_HALT_SIZE];
    ctl_describe_halt(field_get(status, "halt"), halt, sizeof halt);
    printf("the chain is halted: %s\n", halt);
    if (judge_find_sequencer(status) == NULL)
        printf("the sequencer has stopped\n");
    if (cJSON_IsObject(head))
        printf("the last block is %" PRIu64 " %s\n", field_number(head, "number"), field_text(head, "hash"));
    printf("to go on: conductorctl resume\n");
}

int ctl_halt(const struct ctl_request *req)
{
    struct ctl_request aimed = *req;
    /* Somebody may have taken long to confirm. */
    aimed.node = NULL;
    int code = req->is_yes ? CTL_OK : ctl_aim(&aimed);
    if (req->is_yes)
        aimed.node = req->node;
    cJSON *status = NULL;
    if (code == CTL_OK)
        code = ctl_ask(stderr, &aimed, "conductor_status", "[]", &status);
    if (code != CTL_OK) {
        fprintf(stderr, "conductorctl: THE CHAIN IS NOT HALTED: nothing was recorded. Try again, or on another node\n");
        return code;
    }
    char *params = cluster_make_params(req->reason != NULL ? req->reason : "", NULL, false);
    if (is_ordered(status))
        cluster_say(req, "the chain was halted before");
    code = record(&aimed, params, status);
    free(params);
    cJSON_Delete(status);
    if (code != CTL_OK)
        return code;
    status = cluster_wait(req, has_stopped, NULL, cluster_read_seconds_ms(req->timeout, STOP_TIMEOUT_S));
    if (is_ordered(status))
        print_outcome(req, status);
    const char *sequencer = judge_find_sequencer(status);
    (void)fflush(stdout);
    if (!is_ordered(status))
        fprintf(stderr, "conductorctl: the halt was recorded, but it does not show now: see conductorctl status\n");
    else if (sequencer != NULL)
        fprintf(stderr,
                "conductorctl: no block is committed any more, but the sequencer of %s has not stopped: call "
                "admin_stopSequencer on its op-node, or stop that\n",
                sequencer);
    code = has_stopped(status, NULL) ? CTL_OK : CTL_REFUSED;
    cJSON_Delete(status);
    return code;
}
