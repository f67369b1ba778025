/* How the managed op-node is started. child.h does the rest. */
#ifndef OC_SUPERVISOR_PROCESS_OP_NODE_H
#define OC_SUPERVISOR_PROCESS_OP_NODE_H

#include "supervisor/config/options.h"
#include "supervisor/process/role_users.h"
#include "supervisor/process/spawn.h"

#include <limits.h>

struct op_node {
    char *const *argv;           /* borrowed from the options; NULL: op-node is not managed */
    char **argv_without_el_sync; /* with an argument that turns execution-layer sync off … */
    bool disables_el_sync;       /* … for the next start only */
    char **envp;
    const char *search_path; /* borrowed from the environment */
    struct role_user user;
    char path[PATH_MAX]; /* of the newest start */
};

/* Checks the command, and finds the user if --node.user replaces `user`. `rpc_url` is the conductor's RPC, which
 * op-node calls. Returns 0, or a negative code with a message in `error`. */
int op_node_init(struct op_node *n, const struct options *opts, const struct role_user *user, char *const envp[],
                 const char *rpc_url, char *error, size_t error_size);
void op_node_free(struct op_node *n);

/* Fills `spec`, which then borrows from `n`. Returns 0, or a negative code with a message in `error`. */
int op_node_prepare(struct op_node *n, struct spawn_spec *spec, char *error, size_t error_size);

#endif
