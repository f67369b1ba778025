/* The conductorctl commands that change the membership: add-voter, add-nonvoter, demote and remove. */
#include "rpcd/conductorctl/cluster/cluster.h"

#include <stdlib.h>
#include <string.h>

/* Prints "nothing to do" and returns true if the membership is the same as `before` the command. Like the Go
 * op-conductor, rpcd reports success for a membership change that has no effect, which would mislead the operator. */
static bool explain_no_effect(const struct ctl_request *req, const struct conductor_status *before)
{
    struct conductor_status *now = NULL;
    const char *name = req->words[0];
    bool is_same = ctl_ask_membership(NULL, req, CALL_TIMEOUT_SHORT_MS, &now) == CTL_OK &&
                   now->membership_version == before->membership_version;
    const struct member_status *member = member_find(now, name);
    if (is_same && !member->exists)
        cluster_print_line(req, "nothing to do: no member is called %s", name);
    else if (is_same && strcmp(req->command, "add-nonvoter") == 0 && member->is_voter)
        cluster_print_line(req, "nothing to do: %s is a voter and stays one (to change that: conductorctl demote %s)",
                           name, name);
    else if (is_same)
        cluster_print_line(req, "nothing to do: %s is a %s already", name, member_suffrage(member));
    ctl_status_free(now);
    return is_same;
}

/* Builds the params for add-voter or add-nonvoter when the operator gave no address, using the address of the existing
 * member. On failure, prints a message and returns NULL. */
static char *add_address(const struct ctl_request *req, const struct conductor_status *members)
{
    const struct member_status *member = member_find(members, req->words[0]);
    if (!member->exists) {
        fprintf(stderr, "conductorctl: %s is not a member yet, so give its address: conductorctl %s %s HOST:PORT\n",
                req->words[0], req->command, req->words[0]);
        return NULL;
    }
    char *texts = cluster_make_params(req->words[0], member->addr, false), *params = NULL;
    if (asprintf(&params, "%.*s,0]", (int)strlen(texts) - 1, texts) < 0) {
        fprintf(stderr, "conductorctl: out of memory\n");
        params = NULL;
    }
    free(texts);
    return params;
}

/* Returns the predicate that confirms from a status that the membership change has taken effect. Returns NULL if no
 * status could confirm the change, for example because the predicate was already true before. */
static cluster_goal_fn find_goal(const struct ctl_request *req, const struct conductor_status *before)
{
    const struct member_status *member = member_find(before, req->words[0]);
    if (strcmp(req->command, "remove") == 0)
        return member->exists ? confirmed_removed : NULL;
    if (strcmp(req->command, "add-voter") == 0)
        return !member->is_voter ? confirmed_voter : NULL;
    if (strcmp(req->command, "demote") == 0)
        return member->is_voter ? confirmed_nonvoter : NULL;
    return !member->exists ? confirmed_nonvoter : NULL;
}

/* Requests the membership change. The answer is lost if leadership moves, or if the leader or the forwarding node is
 * the one removed. In that case the status is polled to see whether the change has taken effect. */
static int change(const struct ctl_request *req, const char *params, const struct conductor_status *before)
{
    struct call call = {.rpc = req->rpc,
                        .member = req->node,
                        .method = req->method,
                        .params = params,
                        .timeout_ms = CALL_TIMEOUT_LONG_MS};
    const cluster_goal_fn has_worked = find_goal(req, before);
    call_all(&call, 1);
    cJSON_Delete(call.result);
    const bool is_unconfirmed = call.failure == CALL_NOT_REACHED || call.reason == REASON_LEADERSHIP_LOST;
    bool is_done = call.failure == CALL_SUCCEEDED;
    if (is_unconfirmed && has_worked != NULL) {
        struct conductor_status *status = cluster_wait(req, has_worked, req->words[0], CLUSTER_SETTLE_MS);
        is_done = has_worked(status, req->words[0]);
        ctl_status_free(status);
    }
    if (is_done) {
        const bool had_no_effect = !is_unconfirmed && explain_no_effect(req, before);
        if (!had_no_effect || req->is_json)
            cluster_print_done(req);
        return CTL_OK;
    }
    /* A change that has timed out was not refused, and may still take effect. */
    const bool is_unfinished = call.failure == CALL_REFUSED && call.reason == REASON_TIMEOUT;
    fprintf(stderr, "conductorctl: %s%s%s\n", is_unfinished ? "not finished: " : "",
            is_unfinished ? call_cause(&call) : call.problem,
            is_unconfirmed ? ". The change may still take effect: see conductorctl members" : "");
    if (call.needs_token)
        ctl_hint_secret(stderr);
    if (route_was_stale(&call))
        ctl_hint_leader(req);
    return is_unconfirmed ? CTL_REFUSED : call_exit_code(&call);
}

int ctl_change_member(const struct ctl_request *req)
{
    struct conductor_status *before = NULL;
    char *params = NULL;
    int code = ctl_ask_membership(stderr, req, CALL_TIMEOUT_LONG_MS, &before);
    if (code != CTL_OK)
        return code;
    if (req->word_count == 1 && strncmp(req->command, "add-", 4) == 0 && (params = add_address(req, before)) == NULL)
        code = CTL_USAGE;
    else
        code = change(req, params != NULL ? params : req->params, before);
    free(params);
    ctl_status_free(before);
    return code;
}
