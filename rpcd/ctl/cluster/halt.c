/* conductorctl halt: stops the chain, and sees that it has stopped. */
#include "rpcd/ctl/cluster/cluster.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define STOP_TIMEOUT_S 10
/* Leadership may move while the call is on its way. */
#define TRIES 3

static bool is_ordered(const cJSON *status)
{
    return strcmp(field_text(field_get(status, "halt"), "kind"), "ordered") == 0;
}

static bool has_stopped(const cJSON *status, const char *unused)
{
    (void)unused;
    return is_ordered(status) && judge_find_sequencer(status) == NULL;
}

/* An earlier release is asked at once, and says that it lacks the method. */
static bool can_be_asked(const cJSON *status, const char *unused)
{
    (void)unused;
    return (cluster_is_leaders(status) && field_is(status, "leader_ready")) || !judge_passes_calls_on(status);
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

/* `last` is the latest call, if one was made. */
static void explain_failure(const cJSON *status, const struct call *last)
{
    if (last->method != NULL)
        fprintf(stderr, "conductorctl: %s\n", last->problem);
    if (status != NULL && judge_passes_calls_on(status) && judge_leader(status)[0] == '\0')
        explain_no_majority(status, last->method != NULL);
    else
        fprintf(stderr,
                "conductorctl: THE CHAIN IS NOT HALTED%s. Try again on the leader, or pause every node and call "
                "admin_stopSequencer on the leader's op-node\n",
                last->method != NULL ? "" : ": no leader was reached, and nothing was recorded");
}

/* Tries again with each new leader. `self` is the node that was asked. */
static bool record(const struct ctl_request *req, const char *self, const char *params)
{
    struct call call = {.rpc = req->rpc, .params = params, .timeout_ms = CALL_TIMEOUT_LONG_MS};
    uint64_t term = UINT64_MAX;
    for (unsigned tries = 0;; tries++) {
        cJSON *status = cluster_wait(req, can_be_asked, NULL, CLUSTER_SETTLE_MS);
        bool is_recorded = is_ordered(status) && cluster_is_leaders(status);
        const bool can_try =
            status != NULL && can_be_asked(status, NULL) && field_number(status, "term") != term && tries < TRIES;
        if (is_recorded && tries == 0)
            cluster_say(req, "the chain was halted before");
        if (can_try) {
            term = field_number(status, "term");
            call.member = strcmp(field_text(status, "node"), self) != 0 ? field_text(status, "node") : NULL;
            call.method = "conductor_halt";
            call_all(&call, 1);
            cJSON_Delete(call.result);
            is_recorded = call.failure == CALL_FINE;
        } else if (!is_recorded) {
            explain_failure(status, &call);
        }
        cJSON_Delete(status);
        if (is_recorded || !can_try)
            return is_recorded;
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
    cJSON *status = NULL;
    int code = ctl_call(stderr, req->rpc, "conductor_status", "[]", &status);
    if (code != CTL_OK) {
        fprintf(stderr, "conductorctl: THE CHAIN IS NOT HALTED: nothing was recorded\n");
        return code;
    }
    char *params = cluster_make_params(req->reason != NULL ? req->reason : "", NULL, false);
    const bool is_recorded = record(req, field_text(status, "node"), params);
    free(params);
    cJSON_Delete(status);
    if (!is_recorded)
        return CTL_REFUSED;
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
