/* Prepares the command, environment and user with which the managed op-node is started. child.h runs the process. */
#ifndef OC_SUPERVISOR_PROCESS_OP_NODE_H
#define OC_SUPERVISOR_PROCESS_OP_NODE_H

#include "supervisor/config/node_exposure.h"
#include "supervisor/process/role_users.h"
#include "supervisor/process/spawn.h"

#include <limits.h>

struct op_node {
    struct private_command command;
    char *const *argv;           /* The arguments in `command`, or NULL if op-node is unmanaged. */
    char **argv_without_el_sync; /* A copy of argv with an extra argument that turns execution-layer sync off. */
    bool disables_el_sync;       /* Whether the next start, and only that one, uses argv_without_el_sync. */
    char **envp;
    const char *search_path; /* The value of PATH, borrowed from the environment. */
    struct role_user user;
    char path[PATH_MAX]; /* The executable that was found for the most recent start. */
};

/* Checks that op-node's command can be run, and builds its environment. op-node runs as `user` unless --node.user is
 * set, and calls the conductor at `rpc_url`. Returns 0, or a negative code with a message in `error`. */
int op_node_init(struct op_node *n, const struct options *opts, const struct role_user *user, char *const envp[],
                 const char *rpc_url, char *error, size_t error_size);
void op_node_free(struct op_node *n);

/* Fills `spec` for the next start of op-node, with pointers into *n. Returns 0, or a negative code with a message in
 * `error`. */
int op_node_prepare(struct op_node *n, struct spawn_spec *spec, char *error, size_t error_size);

#endif
