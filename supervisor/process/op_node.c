/* Prepares the start of the managed op-node: command, environment, user and process group. */
#include "supervisor/process/op_node.h"

#include "shared/base/err.h"
#include "supervisor/config/env.h"
#include "supervisor/config/flags_and_defaults.h"
#include "supervisor/output/child_line.h"
#include "supervisor/process/child_environment.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int find_program(struct op_node *n, const char *name, char *error, size_t error_size)
{
    int rc = spawn_find_program(name, n->search_path, n->path, sizeof n->path);
    if (rc < 0)
        snprintf(error, error_size,
                 "cannot run the op-node command \"%s\": %s; check --node.command or what follows '--'",
                 REDACTED(SECRET_BY_MISTAKE, name), err_text(rc));
    return rc;
}

/* Returns a copy of `argv` with `argument` appended, or NULL when out of memory. The appended flag overrides an earlier
 * one, because op-node uses the last occurrence. */
static char **add_argument(char *const *argv, char *argument)
{
    size_t count = 0;
    while (argv[count] != NULL)
        count++;
    char **longer = calloc(count + 2, sizeof *longer);
    if (longer != NULL) {
        memcpy(longer, argv, count * sizeof *longer);
        longer[count] = argument;
    }
    return longer;
}

int op_node_init(struct op_node *n, const struct options *opts, const struct role_user *user, char *const envp[],
                 const char *rpc_url, char *error, size_t error_size)
{
    memset(n, 0, sizeof *n);
    if (opts->node_argv == NULL)
        return 0;
    int rc = child_environment_check_node(envp, error, error_size);
    if (rc < 0)
        return rc;
    n->search_path = env_find(envp, "PATH");
    rc = find_program(n, opts->node_argv[0], error, error_size);
    if (rc < 0)
        return rc;
    n->user = *user;
    if (opts->node_user[0] != '\0') {
        rc = user_find(opts->node_user, &n->user.user);
        if (rc < 0) {
            snprintf(error, error_size, "--node.user: there is no user \"%s\" in /etc/passwd",
                     FLAG_SHOWN("node.user", opts->node_user));
            return rc;
        }
        n->user.is_dedicated = true;
    }
    static char own_head[] = CLIENT_SYNC_OWN_HEAD_ARGUMENT, no_engine_sync[] = "--" CLIENT_ENGINE_SYNC_FLAG "=false";
    if (private_command_make(opts, envp, &n->command) == 0) {
        n->envp = child_environment_build_node(n->command.envp, opts->raft_replica ? NULL : rpc_url,
                                               child_line_is_json(opts->log_format));
        n->argv_without_el_sync = add_argument(n->command.argv, opts->node_engine_sync ? no_engine_sync : own_head);
    }
    if (n->envp == NULL || n->argv_without_el_sync == NULL) {
        snprintf(error, error_size, "out of memory");
        return -ENOMEM;
    }
    n->argv = n->command.argv;
    return 0;
}

void op_node_free(struct op_node *n)
{
    free(n->argv_without_el_sync);
    free(n->envp);
    private_command_free(&n->command);
}

int op_node_prepare(struct op_node *n, struct spawn_spec *spec, char *error, size_t error_size)
{
    /* Search for the executable at every start, because an upgrade may have moved it. */
    int rc = find_program(n, n->argv[0], error, error_size);
    if (rc < 0)
        return rc;
    spec->path = n->path;
    spec->argv = n->disables_el_sync ? n->argv_without_el_sync : n->argv;
    n->disables_el_sync = false;
    spec->envp = n->envp;
    spec->own_group = true;
    /* op-node gets this signal when its parent, the guardian, dies. It therefore stops even if the guardian and the
     * supervisor are killed together. */
    spec->death_signal = SIGTERM;
    spec->user = n->user.is_dedicated ? &n->user.user : NULL;
    spec->no_new_privs = true;
    return 0;
}
