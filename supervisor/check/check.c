#include "supervisor/check/check.h"

#include "shared/base/log.h"
#include "supervisor/check/check_kernel.h"
#include "supervisor/process/certificate_files.h"
#include "supervisor/process/op_batcher.h"
#include "supervisor/process/op_node.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int check_op_node(struct options *opts, char *const envp[], char *error, size_t error_size)
{
    static struct op_node op_node;
    const struct role_user unchanged = {.is_dedicated = false};
    /* Do not look up --node.user if it names a user that the op-conductor package creates. That user does not exist yet
     * when the settings are checked before the first installation. */
    if (role_users_is_for_op_node(opts->node_user))
        opts->node_user[0] = '\0';
    int rc = op_node_init(&op_node, opts, &unchanged, envp, "", error, error_size);
    op_node_free(&op_node);
    return rc;
}

static int check_op_batcher(const struct options *opts, char *const envp[], char *error, size_t error_size)
{
    static struct op_batcher op_batcher;
    int rc = op_batcher_init(&op_batcher, opts, envp, "", error, error_size);
    if (rc == 0 && opts->batcher_argv != NULL)
        rc = op_batcher_find_program(&op_batcher, error, error_size);
    if (rc == 0 && opts->batcher_user[0] != '\0')
        rc = role_users_find_batcher(opts, &op_batcher.user, error, error_size);
    op_batcher_free(&op_batcher);
    return rc;
}

/* Runs the checks in the same order as a real startup. The processes' users are not checked, because they depend on who
 * starts op-conductor and not on the settings. */
static int check_setup(struct options *opts, char *const envp[], char *error, size_t error_size)
{
    static const struct role_users unchanged;
    static struct certificate_files certificates;
    static struct workers workers;
    int rc = kernel_check(error, error_size);
    if (rc == 0)
        rc = workers_init(&workers, opts, &unchanged, envp, error, error_size);
    if (rc == 0)
        rc = certificate_files_init(&certificates, opts, error, error_size);
    if (rc == 0)
        rc = certificate_files_read_rpc(opts, &workers.rpc_tls, error, error_size);
    workers.tls = &certificates.in_use;
    if (rc == 0)
        rc = check_contradictions(opts, envp, error, error_size);
    if (rc == 0)
        rc = check_ports_and_paths(opts, error, error_size);
    if (rc == 0)
        rc = check_op_node(opts, envp, error, error_size);
    if (rc == 0)
        rc = check_op_batcher(opts, envp, error, error_size);
    if (rc == 0)
        rc = check_in_worker(&workers, ROLE_CONSENSUS, error, error_size);
    if (rc == 0)
        rc = check_in_worker(&workers, ROLE_RPCD, error, error_size);
    workers_free(&workers);
    return rc;
}

int check_run(struct options *opts, const struct config_file *config, const struct options_report *report)
{
    char error[2 * CONFIG_PATH_SIZE] = "";
    log_init_plain();
    /* Log the warnings even if the options are invalid, because a warning about a misspelt variable may explain the
     * error. */
    options_log_warnings(opts);
    if (report->outcome != OPTIONS_RUN) {
        options_log_mistakes(opts, report->error);
        LOG_CRIT(options_error_cause(report));
        return EXIT_FAILURE;
    }
    const struct options_mistake *first = &opts->mistakes.items[0];
    if (opts->mistakes.count > 0 && first->kind == MISTAKE_FAILS_CHECK)
        snprintf(error, sizeof error, "%s %s", first->setting, first->problem);
    options_log_mistakes(opts, error);
    if (*error == '\0' && check_setup(opts, config->at_start.envp, error, sizeof error) == 0)
        return dprintf(STDOUT_FILENO, "The settings of %s are valid.\n", opts->server_id) > 0 ? 0 : EXIT_FAILURE;
    config_file_append_line_number(config, opts, NULL, error, sizeof error);
    if (*error != '\0')
        LOG_CRIT(error);
    return EXIT_FAILURE;
}
