/* Shows which blocks a destructive command would discard, before the confirmation prompt and for --dry-run. The
 * consensus worker computes this cost. */
#include "rpcd/conductorctl/call.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/status_reader/json_field.h"

#include <stdlib.h>
#include <string.h>

#define IMPACT_SIZE 1024

/* Asks the conductor which blocks the command would discard. For a command that never discards blocks, no call is made
 * and call->method stays NULL. The caller deletes call->result. */
static void ask_cost(const struct ctl_request *req, struct call *call)
{
    const bool is_head = strncmp(req->command, "adopt-head", strlen("adopt-head")) == 0;
    const bool is_member = strcmp(req->command, "remove") == 0 || strcmp(req->command, "demote") == 0;
    const char *const texts[] = {is_head ? "adopt-head" : req->command, req->words[is_head ? 1 : 0]};
    *call = (struct call){.rpc = req->rpc, .member = req->node, .timeout_ms = CALL_TIMEOUT_LONG_MS};
    if (!is_head && !is_member && strcmp(req->command, "accept-loss") != 0)
        return;
    cJSON *params = cJSON_CreateStringArray(texts, is_head || is_member ? 2 : 1);
    if (is_head)
        (void)cJSON_AddItemToArray(params, cJSON_CreateRaw(req->words[0]));
    char *text = cJSON_PrintUnformatted(params);
    call->method = "conductor_discardCost";
    call->params = text != NULL ? text : "[]";
    call_all(call, 1);
    call->params = NULL;
    free(text);
    cJSON_Delete(params);
}

/* Fetches the conductor's status, and describes in `ret_impact` how the command would affect sequencing. The text is ""
 * if the command has no such effect. Returns an exit code. */
static int ask_impact(const struct ctl_request *req, char ret_impact[IMPACT_SIZE])
{
    struct conductor_status *status = NULL;
    const int code = ctl_ask_status(stderr, req, CALL_TIMEOUT_LONG_MS, &status);
    if (code != CTL_OK || !ctl_describe_impact(req, status, ret_impact, IMPACT_SIZE))
        ret_impact[0] = '\0';
    ctl_status_free(status);
    return code;
}

int ctl_confirm_request(const struct ctl_request *req)
{
    char impact[IMPACT_SIZE] = "";
    struct call cost;
    if (!req->is_dangerous)
        return CTL_OK;
    const int code = req->is_yes ? CTL_OK : ask_impact(req, impact);
    if (code != CTL_OK)
        return code;
    ask_cost(req, &cost);
    if (!req->is_yes && impact[0] == '\0' && field_number(cost.result, "blocks") > 0 &&
        !field_is_true(cost.result, "needs_force"))
        snprintf(impact, sizeof impact, "The cluster may then be unable to recover these blocks.");
    /* With --yes, a command that discards no blocks prints nothing here, because existing scripts expect no output. */
    if (cost.result != NULL && (impact[0] != '\0' || field_number(cost.result, "blocks") > 0))
        fprintf(stderr, "%s\n", field_text(cost.result, "text"));
    else if (cost.method != NULL && impact[0] != '\0')
        fprintf(stderr, "The cost is unknown: %s\n", cost.problem);
    cJSON_Delete(cost.result);
    return impact[0] == '\0' || ctl_confirm(req->command, impact, req->must_confirm_twice) ? CTL_OK : CTL_USAGE;
}

int ctl_dry_run(const struct ctl_request *req)
{
    char impact[IMPACT_SIZE];
    struct call cost;
    const int code = ask_impact(req, impact);
    if (code != CTL_OK)
        return code;
    ask_cost(req, &cost);
    if (cost.failure != CALL_SUCCEEDED)
        fprintf(stderr, "conductorctl: nothing was changed, and the cost is unknown: %s\n", cost.problem);
    else if (req->is_json)
        ctl_print(req, cost.result);
    else
        printf("%s\n%s%s%sThis was a dry run: nothing was changed.\n", field_text(cost.result, "text"), impact,
               impact[0] != '\0' ? "\n" : "",
               field_is_true(cost.result, "needs_force") && !req->is_forced
                   ? "The leader would refuse this without --force.\n"
                   : "");
    cJSON_Delete(cost.result);
    return call_exit_code(&cost);
}
