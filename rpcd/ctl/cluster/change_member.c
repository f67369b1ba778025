/* conductorctl add-voter, add-nonvoter, demote and remove. */
#include "rpcd/ctl/cluster/cluster.h"

#include <stdlib.h>
#include <string.h>

/* Like the Go op-conductor, rpcd reports success for changes of the membership that change nothing. Says so, so that
 * the operator does not read "done". `before` is the membership before the change. */
static bool explain_no_effect(const struct ctl_request *req, const cJSON *before)
{
    cJSON *now = NULL;
    const char *name = req->words[0];
    bool is_same =
        ctl_ask_within(NULL, req, "conductor_clusterMembership", "[]", CALL_TIMEOUT_SHORT_MS, &now) == CTL_OK &&
        field_number(now, "version") == field_number(before, "version");
    const cJSON *member = member_find(now, name);
    if (is_same && member == NULL)
        cluster_say(req, "nothing to do: no member is called %s", name);
    else if (is_same && strcmp(req->command, "add-nonvoter") == 0 && member_is_voter(member))
        cluster_say(req, "nothing to do: %s is a voter and stays one (to change that: conductorctl demote %s)", name,
                    name);
    else if (is_same)
        cluster_say(req, "nothing to do: %s is a %s already", name, member_suffrage(member));
    cJSON_Delete(now);
    return is_same;
}

/* For a member that is known. NULL after a message. */
static char *add_address(const struct ctl_request *req, const cJSON *members)
{
    const cJSON *member = member_find(members, req->words[0]);
    if (member == NULL) {
        fprintf(stderr, "conductorctl: %s is not a member yet, so give its address: conductorctl %s %s HOST:PORT\n",
                req->words[0], req->command, req->words[0]);
        return NULL;
    }
    char *texts = cluster_make_params(req->words[0], field_text(member, "addr"), false), *params = NULL;
    if (asprintf(&params, "%.*s,0]", (int)strlen(texts) - 1, texts) < 0) {
        fprintf(stderr, "conductorctl: out of memory\n");
        params = NULL;
    }
    free(texts);
    return params;
}

/* If one end of a call is removed, the connection closes before the answer. So look whether it has worked. */
static int remove_through_other(const struct ctl_request *req)
{
    struct call call = {.rpc = req->rpc,
                        .member = req->node,
                        .method = req->method,
                        .params = req->params,
                        .timeout_ms = CALL_TIMEOUT_LONG_MS};
    call_all(&call, 1);
    cJSON_Delete(call.result);
    bool is_done = call.failure == CALL_FINE;
    if (call.failure == CALL_NOT_REACHED) {
        cJSON *status = cluster_wait(req, judge_is_removed, req->words[0], CLUSTER_SETTLE_MS);
        is_done = judge_is_removed(status, req->words[0]);
        cJSON_Delete(status);
    }
    if (is_done)
        cluster_print_done(req);
    else
        fprintf(stderr, "conductorctl: %s\n", call.problem);
    if (way_was_wrong(&call))
        ctl_hint_leader(req);
    return is_done ? CTL_OK : call.failure == CALL_NOT_REACHED ? CTL_REFUSED : call_exit_code(&call);
}

int ctl_change_member(const struct ctl_request *req)
{
    cJSON *before = NULL, *result = NULL;
    char *params = NULL;
    int code = ctl_ask(stderr, req, "conductor_clusterMembership", "[]", &before);
    if (code != CTL_OK)
        return code;
    if (req->word_count == 1 && strncmp(req->command, "add-", 4) == 0 && (params = add_address(req, before)) == NULL) {
        code = CTL_USAGE;
        goto out;
    }
    if (req->node != NULL && strcmp(req->command, "remove") == 0 && member_find(before, req->words[0]) != NULL) {
        code = remove_through_other(req);
        goto out;
    }
    code = ctl_ask(stderr, req, req->method, params != NULL ? params : req->params, &result);
    if (code == CTL_OK && (!explain_no_effect(req, before) || req->is_json))
        ctl_print(req, result);
out:
    free(params);
    cJSON_Delete(before);
    cJSON_Delete(result);
    return code;
}
