/* Decides which user each child process runs as. If op-conductor may change users, each worker and op-node has a
 * dedicated user. A compromised process then cannot signal or trace the others, or open their files. */
#ifndef OC_SUPERVISOR_PROCESS_ROLE_USERS_H
#define OC_SUPERVISOR_PROCESS_ROLE_USERS_H

#include "shared/proto/proto.h"
#include "supervisor/config/options.h"
#include "supervisor/process/find_user.h"

#include <stdbool.h>

struct role_user {
    bool is_dedicated; /* Whether the child runs as `user`. If false, it runs as the supervisor's user. */
    struct user user;
};

struct role_users {
    struct role_user consensus, healthd, rpcd, relay, op_node;
};

/* Chooses the users of the workers and op-node. Logs which processes get no dedicated user, and why. */
void role_users_find(const struct options *opts, struct role_users *ret);

/* Chooses the user that runs --hook.leader-change. If op-conductor may change users, the hook never runs as the
 * supervisor's user. Returns 0, or -ENOENT with a message in `error`. */
int role_users_find_hook(struct role_user *ret, char *error, size_t error_size);

/* Chooses the user of the managed op-batcher in the same way, unless --batcher.user names one. */
int role_users_find_batcher(const struct options *opts, struct role_user *ret, char *error, size_t error_size);

/* Returns whether `name` is one of the users that the op-conductor package creates and that op-node may run as. */
bool role_users_is_for_op_node(const char *name);

/* Returns the user of the worker with this role, or NULL if the worker runs as the supervisor's user. */
const struct user *role_users_of_worker(const struct role_users *users, enum proc_role role);

#endif
