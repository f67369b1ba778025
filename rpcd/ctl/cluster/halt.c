/* conductorctl halt: stops the chain, and sees that it has stopped. */
#include "rpcd/ctl/cluster/cluster.h"
#include "shared/base/clock.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define STOP_TIMEOUT_S 10
/* Leadership may move while the call is on its way. */
#define TRIES 3
#define RETRY_MS 300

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
static bool can_be_asked(const cJSON *status)
{
    return status != NULL && (!judge_passes_calls_on(status) ||
                              (way_judge(status, NULL) == WAY_OPEN && field_is(status, "leader_ready")));
}

static bool may_take_effect(const struct call *call)
{
    return call->failure == CALL_NOT_REACHED || call->failure == CALL_NO_CONDUCTOR ||
           strstr(call->problem, "may still") != NULL || strstr(call->problem, "leadership lost") != NULL;
}

/* Whether another try would end the same way. */
static bool is_final(const struct call *call)
{
    return call->failure != CALL_FINE && !may_take_effect(call) && !way_was_wrong(call) &&
           strstr(call->problem, "in progress") == NULL;
}

/* `last` is the latest call, if one was made. is_pending: one of the calls may still take effect. */
static void explain_failure(const cJSON *status, const struct call *last, bool is_pending)
{
    static const char by_pausing[] = "To halt the chain all the same, run conductorctl pause on every node, then call "
                                     "admin_stopSequencer on the leader's op-node";
    char why[WAY_TEXT_SIZE] = "";
    const enum way way = way_judge(status, why);
    const char *step = NULL;
    if (is_final(last) || (way == WAY_OPEN && last->method != NULL && can_be_asked(status))) {
        snprintf(why, sizeof why, "%s",
                 strstr(last->problem, "may still") != NULL ? "no majority has answered in time" : last->problem);
        step = !is_final(last) ? "Run halt again" : strstr(why, "token") == NULL ? by_pausing : NULL;
    } else if (way == WAY_EARLIER) {
        step = by_pausing;
    } else if (way == WAY_OPEN || way == WAY_NO_LEADER) {
        if (way == WAY_OPEN)
            snprintf(why, sizeof why, "no majority of the voters confirms that %s leads", judge_leader(status));
        step =
            "Other voters may have a majority: try halt there. If none has, the chain stands, but goes on as soon as "
            "a majority is back. To prevent that, run conductorctl pause on every node that runs, and start the "
            "others with --paused. Then run halt again";
    } else {
        way_explain(status, why);
    }
    fprintf(stderr, "conductorctl: %s\nconductorctl: %s\n",
            is_pending ? "THE HALT IS NOT CONFIRMED. It may still take effect"
                       : "THE CHAIN IS NOT HALTED. Nothing was recorded",
            why);
    if (step != NULL)
        fprintf(stderr, "conductorctl: %s\n", step);
}

/* `self` is the node that was asked. ret_leader gets the member that led. */
static bool record(const struct ctl_request *req, const char *self, const char *params, char ret_leader[CTL_NAME_SIZE])
{
    struct call call = {.rpc = req->rpc, .params = params, .timeout_ms = CALL_TIMEOUT_LONG_MS};
    bool is_pending = false;
    for (unsigned tries = 0;; tries++) {
        cJSON *status = cluster_wait(req, cluster_is_settled, NULL, CLUSTER_SETTLE_MS);
        bool is_recorded = is_ordered(status) && can_be_asked(status);
        const bool was_halted = is_recorded && !is_pending;
        const bool can_try = can_be_asked(status) && !is_final(&call) && tries < TRIES;
        snprintf(ret_leader, CTL_NAME_SIZE, "%s", judge_leader(status));
        if (can_try) {
            call.member = strcmp(field_text(status, "node"), self) != 0 ? field_text(status, "node") : NULL;
            call.method = "conductor_halt";
            call_all(&call, 1);
            cJSON_Delete(call.result);
            is_recorded = call.failure == CALL_FINE;
            is_pending |= may_take_effect(&call);
        } else if (!is_recorded) {
            explain_failure(status, &call, is_pending);
        }
        cJSON_Delete(status);
        if (is_recorded && was_halted)
            cluster_say(req, "the chain was halted before");
        if (is_recorded || !can_try)
            return is_recorded;
        if (!is_final(&call))
            ctl_pause_ms(RETRY_MS);
    }
}

/* Only a member's own status tells an op-node that has stopped from one that does not answer. */
static bool is_in_doubt(const struct ctl_request *req, const char *self, const char *name, uint64_t end_ms)
{
    struct ctl_request aimed = *req;
    aimed.node = strcmp(name, self) != 0 ? name : NULL;
    for (;;) {
        cJSON *own = NULL;
        (void)ctl_ask_within(NULL, &aimed, "conductor_status", "[]", CALL_TIMEOUT_SHORT_MS, &own);
        const bool is_unknown = cJSON_IsNull(field_get(own, "sequencer_active"));
        cJSON_Delete(own);
        if (!is_unknown || clock_mono_ms() >= end_ms)
            return is_unknown;
        ctl_pause_ms(CLUSTER_POLL_MS);
    }
}

/* Returns how many there are. */
static unsigned name_unseen(const struct ctl_request *req, const cJSON *status)
{
    const cJSON *member;
    unsigned count = 0;
    cJSON_ArrayForEach(member, field_get(status, "servers"))
    {
        char why[JUDGE_WHY_SIZE];
        if (judge_target(status, field_text(member, "id"), false, why))
            continue;
        cluster_say(req, "not seen: %s. Stop its op-node, if that still sequences", why);
        count++;
    }
    return count;
}

static void print_outcome(const struct ctl_request *req, const cJSON *status, bool has_doubt)
{
    const cJSON *head = field_get(status, "unsafe_head");
    if (req->is_json) {
        cJSON *root = cJSON_CreateObject();
        (void)cJSON_AddItemToObject(root, "halt", cJSON_Duplicate(field_get(status, "halt"), true));
        (void)cJSON_AddItemToObject(root, "unsafe_head", cJSON_Duplicate(head, true));
        (void)cJSON_AddBoolToObject(root, "sequencing", judge_find_sequencer(status) != NULL);
        ctl_print_json_line(root);
        cJSON_Delete(root);
        (void)name_unseen(req, status);
        return;
    }
    char halt[CTL_HALT_SIZE];
    ctl_describe_halt(field_get(status, "halt"), halt, sizeof halt);
    printf("the chain is halted: %s\n", halt);
    const unsigned unseen = name_unseen(req, status);
    if (judge_find_sequencer(status) == NULL && judge_find_lost_sequencer(status) == NULL && !has_doubt)
        printf("the sequencer has stopped%s\n", unseen > 0 ? " on the members that were seen" : "");
    if (cJSON_IsObject(head))
        printf("the last block is %" PRIu64 " %s\n", field_number(head, "number"), field_text(head, "hash"));
    printf("to go on: conductorctl resume\n");
}

int ctl_halt(const struct ctl_request *req)
{
    char self[CTL_NAME_SIZE], leader[CTL_NAME_SIZE];
    cJSON *status = NULL;
    int code = ctl_call(stderr, req->rpc, "conductor_status", "[]", &status);
    if (code != CTL_OK) {
        fprintf(stderr, "conductorctl: THE CHAIN IS NOT HALTED: nothing was recorded\n");
        return code;
    }
    char *params = cluster_make_params(req->reason != NULL ? req->reason : "", NULL, false);
    snprintf(self, sizeof self, "%s", field_text(status, "node"));
    const bool is_recorded = record(req, self, params, leader);
    free(params);
    cJSON_Delete(status);
    if (!is_recorded)
        return CTL_REFUSED;
    const uint64_t timeout_ms = cluster_read_seconds_ms(req->timeout, STOP_TIMEOUT_S);
    const uint64_t end_ms = clock_mono_ms() + timeout_ms;
    status = cluster_wait(req, has_stopped, NULL, timeout_ms);
    const bool has_doubt = has_stopped(status, NULL) && is_in_doubt(req, self, leader, end_ms);
    if (is_ordered(status))
        print_outcome(req, status, has_doubt);
    const char *sequencer = judge_find_sequencer(status), *lost = judge_find_lost_sequencer(status);
    (void)fflush(stdout);
    if (!is_ordered(status))
        fprintf(stderr, "conductorctl: the halt was recorded, but it does not show now: see conductorctl status\n");
    else if (lost != NULL)
        fprintf(stderr,
                "conductorctl: the halt is recorded, but %s sequenced when it was last heard. Make sure that its "
                "op-node has stopped: some clients go on without their conductor\n",
                lost);
    if (is_ordered(status) && sequencer != NULL && (lost == NULL || strcmp(lost, sequencer) != 0))
        fprintf(stderr,
                "conductorctl: no block is committed any more, but the sequencer of %s has not stopped: call "
                "admin_stopSequencer on its op-node, or stop that\n",
                sequencer);
    if (has_doubt)
        fprintf(
            stderr,
            "conductorctl: no block is committed any more, but the op-node of %s does not answer. Make sure that it "
            "has stopped: conductorctl node stop --node %s, if it is managed\n",
            leader, leader);
    code = has_stopped(status, NULL) && lost == NULL && !has_doubt ? CTL_OK : CTL_REFUSED;
    cJSON_Delete(status);
    return code;
}
