/* conductorctl: the operator's command line. */
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/ctl/member.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Explains what a dangerous command does and asks for confirmation. */
static int confirm(const struct ctl_request *req)
{
    char impact[1024];
    cJSON *status = NULL;
    if (req->is_yes || !req->is_dangerous)
        return CTL_OK;
    int code = ctl_call(stderr, req->rpc, "conductor_status", "[]", &status);
    if (code == CTL_OK && ctl_describe_impact(req, status, impact, sizeof impact) &&
        !ctl_confirm(req->command, impact, req->is_twice))
        code = CTL_USAGE;
    cJSON_Delete(status);
    return code;
}

/* Refuses a transfer if another node leads, or to a wrong name or address. Like the Go op-conductor, rpcd would do
 * nothing and report success. */
static int check_transfer(const struct ctl_request *req)
{
    bool has_target = req->word_count > 0;
    cJSON *answer = NULL;
    if (strcmp(req->command, "transfer") != 0)
        return CTL_OK;
    int code =
        ctl_call(stderr, req->rpc, has_target ? "conductor_clusterMembership" : "conductor_leader", "[]", &answer);
    if (code != CTL_OK)
        return code;
    const cJSON *member = has_target ? member_find(answer, req->words[0]) : NULL;
    code = CTL_REFUSED;
    if (!has_target && cJSON_IsFalse(answer)) {
        fprintf(stderr, "conductorctl: refused: this node is not the leader\n");
        ctl_hint_leader(req);
    } else if (has_target && !member_is_voter(member)) {
        fprintf(stderr, "conductorctl: refused: %s %s (see conductorctl members)\n", req->words[0],
                member != NULL ? "has no vote" : "is not a member");
    } else if (has_target && strcmp(field_text(member, "addr"), req->words[1]) != 0) {
        fprintf(stderr, "conductorctl: refused: the address of %s is %s\n", req->words[0], field_text(member, "addr"));
    } else {
        code = CTL_OK;
    }
    cJSON_Delete(answer);
    return code;
}

static bool is_member_change(const struct ctl_request *req)
{
    static const char *const names[] = {"add-voter", "add-nonvoter", "demote", "remove"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(req->command, names[i]) == 0)
            return true;
    return false;
}

/* Like the Go op-conductor, rpcd reports success for changes of the membership that change nothing. Says so, so that
 * the operator does not read "done". `before` is the membership before the change. */
static bool explain_no_effect(const struct ctl_request *req, const cJSON *before)
{
    cJSON *now = NULL;
    FILE *out = req->is_json ? stderr : stdout;
    bool is_same = ctl_call(NULL, req->rpc, "conductor_clusterMembership", "[]", &now) == CTL_OK &&
                   field_number(now, "version") == field_number(before, "version");
    const cJSON *member = member_find(now, req->words[0]);
    if (is_same && member == NULL)
        fprintf(out, "nothing to do: no member is called %s\n", req->words[0]);
    else if (is_same && strcmp(req->command, "add-nonvoter") == 0 && member_is_voter(member))
        fprintf(out, "nothing to do: %s is a voter and stays one (to change that: conductorctl demote %s)\n",
                req->words[0], req->words[0]);
    else if (is_same)
        fprintf(out, "nothing to do: %s is a %s already\n", req->words[0], member_suffrage(member));
    cJSON_Delete(now);
    return is_same;
}

/* Without a leader, rpcd answers an empty name, like the Go op-conductor. */
static int explain_no_leader(const struct ctl_request *req, const cJSON *answer)
{
    cJSON *status = NULL;
    if (req->is_json)
        ctl_print(req, answer);
    if (ctl_call(stderr, req->rpc, "conductor_status", "[]", &status) == CTL_OK) {
        const char *why = member_explain_no_leader(status);
        fprintf(stderr, "conductorctl: %s %s\n", field_text(status, "node"),
                why != NULL ? why : "has just learned who leads: try again");
    }
    cJSON_Delete(status);
    return CTL_REFUSED;
}

static int run(const struct ctl_request *req)
{
    cJSON *before = NULL, *result = NULL;
    int code = ctl_check_head(req);
    if (code == CTL_OK)
        code = confirm(req);
    if (code == CTL_OK)
        code = check_transfer(req);
    if (code == CTL_OK && req->run != NULL)
        return req->run(req);
    if (code == CTL_OK && is_member_change(req))
        code = ctl_call(stderr, req->rpc, "conductor_clusterMembership", "[]", &before);
    if (code != CTL_OK)
        return code;
    code = ctl_call(stderr, req->rpc, req->method, req->params, &result);
    if (code == CTL_REFUSED)
        ctl_hint_leader(req);
    else if (code == CTL_OK && strcmp(req->command, "leader") == 0 && field_text(result, "id")[0] == '\0')
        code = explain_no_leader(req, result);
    else if (code == CTL_OK && (before == NULL || !explain_no_effect(req, before) || req->is_json))
        ctl_print(req, result);
    cJSON_Delete(before);
    cJSON_Delete(result);
    return code;
}

int main(int argc, char **argv)
{
    struct ctl_request req;
    char rpc_default[CTL_RPC_SIZE];
    ctl_default_rpc(rpc_default, sizeof rpc_default);
    int code = ctl_parse(argc, argv, rpc_default, &req);
    if (code != CTL_OK) {
        fprintf(stderr, "conductorctl: %s\n", req.error);
    } else if (req.is_help) {
        ctl_print_help();
    } else if (req.is_version) {
        printf("conductorctl version %s\n", OC_VERSION);
    } else {
        (void)curl_global_init(CURL_GLOBAL_DEFAULT);
        code = run(&req);
        if (code == CTL_UNREACHABLE)
            ctl_hint_unreachable(&req);
        curl_global_cleanup();
    }
    free(req.params);
    int flushed = ctl_flush(); /* a truncated answer must not look complete */
    return code == CTL_OK ? flushed : code;
}
