/* The entry point of conductorctl, the operator's command-line tool. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/arguments.h"
#include "rpcd/conductorctl/call.h"
#include "rpcd/conductorctl/command_help.h"
#include "rpcd/status_reader/json_field.h"
#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/manual_path.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Tells the operator why no leader is known. In that case rpcd, like the Go op-conductor, answers with an empty leader
 * name instead of an error. */
static int explain_no_leader(const struct ctl_request *req, const cJSON *answer)
{
    struct conductor_status *status = NULL;
    if (req->is_json)
        ctl_print(req, answer);
    if (ctl_ask_status(stderr, req, CALL_TIMEOUT_LONG_MS, &status) == CTL_OK) {
        const char *why = conductor_status_explain_no_leader(status);
        fprintf(stderr, "conductorctl: %s %s\n", status->node,
                why != NULL ? why : "has just learned who leads: try again");
    }
    ctl_status_free(status);
    return CTL_REFUSED;
}

static int run(struct ctl_request *req)
{
    cJSON *result = NULL;
    req->is_node_given = req->node != NULL;
    int code = ctl_resolve_target(req);
    arguments_warn(req);
    if (code == CTL_OK)
        code = ctl_resolve_head(req);
    if (code == CTL_OK && req->is_dry_run && req->run != ctl_run_offline_tool)
        return ctl_dry_run(req);
    if (code == CTL_OK)
        code = ctl_check_head(req);
    if (code == CTL_OK)
        code = ctl_confirm_request(req);
    if (code != CTL_OK)
        return code;
    req->sent_ms = clock_mono_ms();
    if (req->run != NULL)
        return req->run(req);
    code = ctl_ask(stderr, req, req->method, req->params, &result);
    if (code == CTL_OK && strcmp(req->command, "leader") == 0 && field_text(result, "id")[0] == '\0')
        code = explain_no_leader(req, result);
    else if (code == CTL_OK)
        ctl_print(req, result);
    cJSON_Delete(result);
    return code;
}

int main(int argc, char **argv)
{
    struct ctl_request req;
    char rpc_default[CTL_RPC_SIZE];
    /* Open /dev/null in place of any closed standard descriptor, so that no socket gets its number. It is opened
     * read-only, so that writing to a closed stdout still fails. */
    (void)fd_fill_standard(O_RDONLY);
    manual_locate();
    ctl_default_rpc(rpc_default, sizeof rpc_default);
    int code = ctl_parse(argc, argv, rpc_default, &req);
    if (code != CTL_OK) {
        fprintf(stderr, "conductorctl: %s\n", req.error);
    } else if (req.is_help) {
        command_print_help(stdout, req.command);
    } else if (req.is_version) {
        printf("conductorctl version %s\n", OC_VERSION);
    } else {
        req.version = OC_VERSION;
        ctl_warn_of_bad_line();
        ctl_set_ca_file(req.ca);
        ctl_set_command(&req);
        code = run(&req);
        if (code == CTL_UNREACHABLE && !req.is_reached)
            ctl_hint_unreachable(&req);
        if (arguments_explain_failure(&req, code))
            code = CTL_USAGE;
    }
    free(req.params);
    int flushed = ctl_flush(); /* Lost output fails the command, so that a truncated answer does not look complete. */
    return code == CTL_OK ? flushed : code;
}
