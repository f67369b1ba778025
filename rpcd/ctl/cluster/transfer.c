/* conductorctl transfer: checks the target, and asks the leader to hand over. */
#include "rpcd/ctl/cluster/cluster.h"
#include "shared/base/clock.h"

#include <stdlib.h>
#include <string.h>

/* What a member has just become, by a resume or a start, takes a moment to reach the leader. */
#define NEWS_MS 1000

static bool is_heard(const cJSON *status, const char *name)
{
    char why[JUDGE_WHY_SIZE];
    return judge_target(status, name, false, why);
}

static bool is_ready(const cJSON *status, const char *name)
{
    char why[JUDGE_WHY_SIZE];
    return judge_target(status, name, true, why);
}

/* With an address, the target need not be ready: runbooks move leadership to paused nodes that way. */
static int check_state(const struct ctl_request *req)
{
    const bool needs_ready = req->word_count == 1;
    const char *name = req->words[0];
    char why[JUDGE_WHY_SIZE];
    if (req->is_forced)
        return CTL_OK;
    cJSON *status = cluster_wait(req, needs_ready ? is_ready : is_heard, name, NEWS_MS);
    const bool is_fit = !cluster_is_leaders(status) || judge_target(status, name, needs_ready, why);
    if (!is_fit && field_is(member_find(status, name), "drained"))
        fprintf(stderr, "conductorctl: refused: %s. First run: conductorctl undrain %s\n", why, name);
    else if (!is_fit && strcmp(member_reason(member_find(status, name)), "witness") == 0)
        fprintf(stderr, "conductorctl: refused: %s is a witness, which never sequences. Name another voter\n", name);
    else if (!is_fit)
        fprintf(stderr, "conductorctl: refused: %s. To try anyway, add --force\n", why);
    cJSON_Delete(status);
    return is_fit ? CTL_OK : CTL_REFUSED;
}

/* So that the next command, to the same node, finds the new leader. */
static void wait_for_news(const struct ctl_request *req)
{
    const uint64_t begin_ms = clock_mono_ms();
    for (bool is_known = req->node == NULL; !is_known && clock_mono_ms() - begin_ms < CLUSTER_SETTLE_MS;) {
        cJSON *own = NULL;
        (void)ctl_call_within(NULL, req->rpc, "conductor_status", "[]", CALL_TIMEOUT_SHORT_MS, &own);
        is_known = judge_leader(own)[0] != '\0' && strcmp(judge_leader(own), req->node) != 0 &&
                   (!cluster_is_leaders(own) || field_is(own, "leader_ready"));
        cJSON_Delete(own);
        if (!is_known)
            ctl_pause_ms(CLUSTER_POLL_MS / 5);
    }
}

static int hand_over(const struct ctl_request *req, const char *params)
{
    cJSON *result = NULL;
    const int code = ctl_ask(stderr, req, req->method, params, &result);
    if (code == CTL_OK) {
        wait_for_news(req);
        ctl_print(req, result);
    }
    cJSON_Delete(result);
    return code;
}

static bool has_heir(const cJSON *status, const char *unused)
{
    char why[JUDGE_WHY_SIZE];
    (void)unused;
    return cluster_is_leaders(status) && judge_transfer(status, why);
}

/* A member's report may be older than a pause that was just ordered, so each is asked. */
static void refresh_reasons(const struct ctl_request *req, cJSON *status)
{
    struct survey s;
    if (!judge_passes_calls_on(status) || survey_begin(NULL, req, &s) != CTL_OK)
        return;
    survey_ask_all(&s, "conductor_status", "[]", NEWS_MS / 4);
    for (unsigned i = 0; i < s.count; i++) {
        const char *reason = field_text(s.calls[i].result, "ready_reason");
        cJSON *record = cJSON_GetObjectItemCaseSensitive(member_find(status, s.names[i]), "record");
        cJSON *reported = cJSON_GetObjectItemCaseSensitive(record, "ready_reason");
        if (reason[0] != '\0' && cJSON_IsString(reported))
            (void)cJSON_SetValuestring(reported, reason);
    }
    survey_end(&s);
}

/* Returns an exit code. ret_leader gets who leads now. */
static int check_heirs(const struct ctl_request *req, char ret_leader[CTL_NAME_SIZE])
{
    char why[JUDGE_WHY_SIZE];
    int code = CTL_REFUSED;
    cJSON *status = cluster_wait(req, has_heir, NULL, req->is_forced ? 0 : NEWS_MS);
    if (!req->is_forced)
        refresh_reasons(req, status);
    if (!cluster_is_leaders(status))
        cluster_explain_way("refused: ", status);
    else if (!req->is_forced && !judge_transfer(status, why))
        fprintf(stderr, "conductorctl: refused: %s\n", why);
    else
        code = CTL_OK;
    snprintf(ret_leader, CTL_NAME_SIZE, "%s", judge_leader(status));
    cJSON_Delete(status);
    return code;
}

static bool has_moved(const cJSON *status, const char *old)
{
    return judge_leader(status)[0] != '\0' && strcmp(judge_leader(status), old) != 0;
}

/* The answer proves nothing: like the Go op-conductor, a node that has just lost leadership reports success, too. */
static int transfer_to_best(const struct ctl_request *req)
{
    char old[CTL_NAME_SIZE];
    cJSON *result = NULL;
    int code = check_heirs(req, old);
    if (code == CTL_OK)
        code = ctl_ask(stderr, req, req->method, "[]", &result);
    if (code != CTL_OK)
        return code;
    wait_for_news(req);
    cJSON *status = cluster_wait(req, has_moved, old, CLUSTER_SETTLE_MS);
    code = has_moved(status, old) ? CTL_OK : CTL_REFUSED;
    if (code == CTL_OK)
        ctl_print(req, result);
    else if (cluster_is_leaders(status))
        fprintf(stderr, "conductorctl: %s still leads: no other voter has kept leadership (see conductorctl status)\n",
                old);
    else
        cluster_explain_way("no new leader was seen: ", status);
    cJSON_Delete(status);
    cJSON_Delete(result);
    return code;
}

static bool leads(const struct ctl_request *req, const char *name)
{
    cJSON *status = NULL;
    (void)ctl_ask(NULL, req, "conductor_status", "[]", &status);
    const bool is_leader = cluster_is_leaders(status) && strcmp(judge_leader(status), name) == 0;
    cJSON_Delete(status);
    return is_leader;
}

int ctl_transfer(const struct ctl_request *req)
{
    cJSON *members = NULL;
    if (req->word_count == 0)
        return transfer_to_best(req);
    int code = ctl_ask(stderr, req, "conductor_clusterMembership", "[]", &members);
    if (code != CTL_OK)
        return code;
    const char *name = req->words[0];
    const cJSON *member = member_find(members, name);
    code = CTL_REFUSED;
    if (!member_is_voter(member)) {
        fprintf(stderr, "conductorctl: refused: %s %s (see conductorctl members)\n", name,
                member != NULL ? "has no vote" : "is not a member");
    } else if (req->word_count == 2 && strcmp(field_text(member, "addr"), req->words[1]) != 0) {
        fprintf(stderr, "conductorctl: refused: the address of %s is %s\n", name, field_text(member, "addr"));
    } else if (req->word_count == 1 && leads(req, name)) {
        cluster_say(req, "nothing to do: %s leads already", name);
        if (req->is_json)
            cluster_print_done(req);
        code = CTL_OK;
    } else if (check_state(req) == CTL_OK) {
        char *params = cluster_make_params(name, field_text(member, "addr"), false);
        code = hand_over(req, params);
        free(params);
    }
    cJSON_Delete(members);
    return code;
}
