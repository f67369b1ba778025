#include "supervisor/process/role_users.h"

#include "shared/base/log.h"
#include "shared/base/manual_path.h"
#include "supervisor/config/flags_and_defaults.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* packaging/systemd/op-conductor.sysusers creates these users. Consensus runs as plain "op-conductor", because that
 * user owns the Raft log of installations that predate the dedicated users. */
#define CONSENSUS_USER "op-conductor"
#define HEALTHD_USER "op-conductor-healthd"
#define RPCD_USER "op-conductor-rpcd"
#define RELAY_USER "op-conductor-relay"
#define HOOK_USER "op-conductor-hook"
#define BATCHER_USER "op-conductor-batcher"
#define OP_NODE_USER "op-conductor-node"

/* Returns whether the supervisor can run children as other users. That also requires CAP_KILL, or the supervisor could
 * not stop those children. */
static bool may_change_users(void)
{
    const uint32_t needed = 1U << CAP_SETUID | 1U << CAP_SETGID | 1U << CAP_KILL;
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {0};
    return syscall(SYS_capget, &header, data) == 0 && (data[0].effective & needed) == needed;
}

static bool find(const char *name, struct role_user *ret)
{
    ret->is_dedicated = user_find(name, &ret->user) == 0;
    return ret->is_dedicated;
}

static void find_or_note_missing(const char *name, struct role_user *ret, bool *has_all)
{
    if (!find(name, ret))
        *has_all = false;
}

static bool may_write(const char *dir)
{
    return faccessat(AT_FDCWD, dir, W_OK | X_OK, AT_EACCESS) == 0;
}

/* Returns whether `user` can execute op-conductor's programs, which fails for a checkout in root's home directory, for
 * example. The caller must be root. */
static bool may_reach_programs(const struct user *user)
{
    char path[PATH_MAX];
    ssize_t len = readlink("/proc/self/exe", path, sizeof path - 1);
    if (len < 0)
        return false;
    path[len] = '\0';
    const bool may = seteuid(user->uid) == 0 && faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) == 0;
    return seteuid(0) == 0 && may;
}

/* Returns whether `user` can write to the Raft storage directory. If the directory is missing and its parent exists, it
 * is first created and given to `user`. The owner of an existing directory is never changed. The caller must be
 * root. */
static bool may_use_storage(const struct options *opts, const struct user *user)
{
    char own[CONFIG_PATH_SIZE + SERVER_ID_SIZE];
    snprintf(own, sizeof own, "%s/%s", opts->storage_dir, opts->server_id);
    if (mkdir(opts->storage_dir, 0750) == 0)
        (void)!chown(opts->storage_dir, user->uid, user->gid);
    const bool may = setegid(user->gid) == 0 && seteuid(user->uid) == 0 && may_write(opts->storage_dir) &&
                     (may_write(own) || errno == ENOENT);
    return seteuid(0) == 0 && setegid(0) == 0 && may;
}

void role_users_find(const struct options *opts, struct role_users *ret)
{
    memset(ret, 0, sizeof *ret);
    if (!may_change_users()) {
        LOG_INFO("All processes run as one user: only root or the package's service can give each its own");
        return;
    }
    bool has_all = true;
    find_or_note_missing(CONSENSUS_USER, &ret->consensus, &has_all);
    find_or_note_missing(HEALTHD_USER, &ret->healthd, &has_all);
    find_or_note_missing(RPCD_USER, &ret->rpcd, &has_all);
    if (opts->relay_source[0] != '\0')
        find_or_note_missing(RELAY_USER, &ret->relay, &has_all);
    /* If op-conductor runs as root, op-node does too by default, because op-node's existing files may belong to
     * root. */
    if (geteuid() != 0)
        find_or_note_missing(OP_NODE_USER, &ret->op_node, &has_all);
    else if (opts->node_argv != NULL && opts->node_user[0] == '\0')
        LOG_WARN("op-node runs as root. Choose another user with --node.user");
    if (opts->node_argv != NULL && strcmp(opts->node_user, CONSENSUS_USER) == 0)
        LOG_WARN(MANUAL_TEXT("op-node runs as the owner of the Raft log. " MANUAL_DIR
                             "reference/releases.md says how to give it its own user"));
    if (!has_all)
        LOG_WARN("Some processes share the user of op-conductor, because theirs do not exist",
                 LOG_S("users", CONSENSUS_USER ", " HEALTHD_USER ", " RPCD_USER ", " RELAY_USER ", " OP_NODE_USER));
    if (ret->rpcd.is_dedicated && geteuid() == 0 && !may_reach_programs(&ret->rpcd.user)) {
        memset(ret, 0, sizeof *ret);
        LOG_WARN(
            "All processes run as root, because other users cannot reach the programs: install them, or open their "
            "directory");
        return;
    }
    if (ret->consensus.is_dedicated && geteuid() == 0 && !may_use_storage(opts, &ret->consensus.user)) {
        ret->consensus.is_dedicated = false;
        LOG_WARN("Consensus runs as root, because the user " CONSENSUS_USER
                 " cannot use its storage. To change that, stop "
                 "op-conductor and give the directory to this user (chown -R)",
                 LOG_S("dir", opts->storage_dir));
    }
}

int role_users_find_hook(struct role_user *ret, char *error, size_t error_size)
{
    ret->is_dedicated = false;
    if (!may_change_users() || find(HOOK_USER, ret) || find("nobody", ret))
        return 0;
    snprintf(error, error_size, "--hook.leader-change needs a user of its own: create the user " HOOK_USER);
    return -ENOENT;
}

int role_users_find_batcher(const struct options *opts, struct role_user *ret, char *error, size_t error_size)
{
    ret->is_dedicated = false;
    if (opts->batcher_user[0] != '\0') {
        if (find(opts->batcher_user, ret))
            return 0;
        snprintf(error, error_size, "--batcher.user: there is no user \"%s\" in /etc/passwd",
                 FLAG_SHOWN("batcher.user", opts->batcher_user));
        return -ENOENT;
    }
    if (opts->batcher_argv == NULL || !may_change_users() || find(BATCHER_USER, ret) || find("nobody", ret))
        return 0;
    snprintf(error, error_size, "--batcher.command needs a user of its own: create the user " BATCHER_USER);
    return -ENOENT;
}

bool role_users_is_for_op_node(const char *name)
{
    return strcmp(name, OP_NODE_USER) == 0 || strcmp(name, CONSENSUS_USER) == 0;
}

const struct user *role_users_of_worker(const struct role_users *users, enum proc_role role)
{
    const struct role_user *u = &users->rpcd;
    if (role == ROLE_CONSENSUS)
        u = &users->consensus;
    else if (role == ROLE_HEALTHD)
        u = &users->healthd;
    else if (role == ROLE_RELAY)
        u = &users->relay;
    return u->is_dedicated ? &u->user : NULL;
}
