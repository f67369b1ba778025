/* Decides which user each child runs as. If op-conductor may change users, the workers and op-node get users of their
 * own. Whoever takes one of them over then cannot signal or trace the others, or open their files. */
#ifndef OC_SUPERVISOR_PROCESS_ROLE_USERS_H
#define OC_SUPERVISOR_PROCESS_ROLE_USERS_H

#include "shared/proto/proto.h"
#include "supervisor/config/options.h"
#include "supervisor/process/find_user.h"

#include <stdbool.h>

struct role_user {
    bool is_dedicated; /* false: the supervisor's user */
    struct user user;
};

struct role_users {
    struct role_user consensus, healthd, rpcd, relay, op_node;
};

/* Logs which processes do not get their own user, and why. */
void role_users_find(const struct options *opts, struct role_users *ret);

/* The user of --hook.leader-change. If users can be changed, it is never the supervisor's. Returns 0, or -ENOENT with a
 * message in `error`. */
int role_users_find_hook(struct role_user *ret, char *error, size_t error_size);

/* Whether the package creates this user for op-node. */
bool role_users_is_for_op_node(const char *name);

/* NULL: the supervisor's user. */
const struct user *role_users_of_worker(const struct role_users *users, enum proc_role role);

#endif
