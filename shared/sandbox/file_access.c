/* Limits the files that this process may open, and the ports and Unix sockets that it may connect to, with Landlock. */
#include "shared/base/fd.h"
#include "shared/base/system_authorities.h"
#include "shared/sandbox/sandbox_internal.h"
#include "shared/worker/kernel_support.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/landlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* These constants of newer Landlock versions are defined here, because the build system's headers may be older than the
 * running kernel. */
#define ACCESS_TRUNCATE (UINT64_C(1) << 14)
#define ACCESS_UNIX_SOCKET (UINT64_C(1) << 16)
#define ACCESS_CONNECT (UINT64_C(1) << 1)
#define SCOPE_ABSTRACT_SOCKETS (UINT64_C(1) << 0)
#define SCOPE_SIGNALS (UINT64_C(1) << 1)
#define RULE_PORT 2

#define READ (LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR)
#define READ_AND_WRITE                                                                                                 \
    (READ | LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_MAKE_REG |             \
     LANDLOCK_ACCESS_FS_MAKE_DIR | LANDLOCK_ACCESS_FS_REMOVE_DIR)

struct ruleset {
    uint64_t files, network, scopes;
};

struct port_rule {
    uint64_t access, port;
};

/* Allows `access` to `path` and everything beneath it. A path that cannot be opened is skipped without an error. */
static int allow_path(int ruleset, const char *path, int open_flags, uint64_t access)
{
    struct landlock_path_beneath_attr rule = {.allowed_access = access};
    rule.parent_fd = open(path, O_PATH | O_CLOEXEC | open_flags);
    if (rule.parent_fd < 0)
        return 0;
    int rc = (int)syscall(SYS_landlock_add_rule, ruleset, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
    rc = rc < 0 ? -errno : 0;
    (void)close(rule.parent_fd);
    return rc;
}

static int allow_directory(int ruleset, const char *path, uint64_t access)
{
    return allow_path(ruleset, path, O_DIRECTORY, access);
}

/* Resolves the symbolic links in `file`, and allows reading the directory that holds the target. If that directory is
 * the root, only the target itself is allowed. */
static int allow_link_target(int ruleset, const char *file)
{
    char target[PATH_MAX];
    if (realpath(file, target) == NULL)
        return 0;
    if (strrchr(target, '/') == target)
        return allow_path(ruleset, target, 0, LANDLOCK_ACCESS_FS_READ_FILE);
    return allow_directory(ruleset, dirname(target), READ);
}

/* Allows reading the system files for name resolution and TLS. The rules cover whole directories, because a Landlock
 * rule is tied to an inode, and editing a file usually replaces its inode. File permissions still protect the secrets
 * in those directories, which belong to other users. /run is included because /etc/resolv.conf may link to a file there
 * that does not exist yet. The targets of symbolic links are included because SUSE keeps its CA certificates in
 * /var/lib. */
static int allow_system_files(int ruleset)
{
    const char *const directories[] = {"/etc", "/usr", "/lib", "/lib64", "/run", SYSTEM_AUTHORITY_DIRECTORIES};
    const char *const files[] = {"/etc/resolv.conf", "/etc/hosts",    "/etc/nsswitch.conf",
                                 "/etc/host.conf",   "/etc/gai.conf", SYSTEM_AUTHORITY_FILES};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < sizeof directories / sizeof directories[0]; i++)
        rc = allow_directory(ruleset, directories[i], READ);
    for (size_t i = 0; rc == 0 && i < sizeof files / sizeof files[0]; i++)
        rc = allow_link_target(ruleset, files[i]);
    return rc;
}

/* Allows connecting to all Unix sockets beneath a directory that contains `socket_path`. A Landlock rule is tied to an
 * inode, but a server recreates its socket at each start, and systemd also recreates the socket's directory. The rule
 * is therefore placed one level higher: for /run/geth/geth.ipc, on /run. A socket directly in a top-level directory
 * uses that directory. If the chosen directory does not exist yet, its nearest existing ancestor is used. */
static int allow_sockets_near(int ruleset, const char *socket_path)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s", socket_path);
    char *directory = dirname(path);
    if (strrchr(directory, '/') != directory)
        directory = dirname(directory);
    while (strlen(directory) > 1 && access(directory, F_OK) < 0)
        directory = dirname(directory);
    return allow_directory(ruleset, directory, ACCESS_UNIX_SOCKET);
}

/* Allows connecting to the Unix socket at `socket_path`, also if the socket or its directory is a symbolic link. */
static int allow_unix_socket(int ruleset, const char *socket_path)
{
    char path[PATH_MAX], target[PATH_MAX];
    snprintf(path, sizeof path, "%s", socket_path);
    int rc = allow_sockets_near(ruleset, socket_path);
    if (rc == 0)
        rc = allow_directory(ruleset, dirname(path), ACCESS_UNIX_SOCKET);
    if (rc == 0 && realpath(socket_path, target) != NULL)
        rc = allow_sockets_near(ruleset, target);
    return rc;
}

static int allow_port(int ruleset, uint16_t port)
{
    const struct port_rule rule = {.access = ACCESS_CONNECT, .port = port};
    return syscall(SYS_landlock_add_rule, ruleset, RULE_PORT, &rule, 0) < 0 ? -errno : 0;
}

/* Returns the kinds of access that Landlock should restrict at this ABI version. Landlock denies each "handled" kind
 * unless a rule allows it, and leaves all other kinds unrestricted. */
static struct ruleset find_handled(int abi, const struct sandbox_limits *limits)
{
    struct ruleset handled = {
        .files = READ_AND_WRITE | LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_MAKE_CHAR |
                 LANDLOCK_ACCESS_FS_MAKE_SOCK | LANDLOCK_ACCESS_FS_MAKE_FIFO | LANDLOCK_ACCESS_FS_MAKE_BLOCK |
                 LANDLOCK_ACCESS_FS_MAKE_SYM,
    };
    if (abi >= KERNEL_LANDLOCK_TRUNCATE)
        handled.files |= ACCESS_TRUNCATE;
    /* A worker that needs no Unix socket needs no Landlock restriction on them, because seccomp already forbids it to
     * create one. */
    if (abi >= KERNEL_LANDLOCK_UNIX_SOCKETS && limits->socket_count > 0)
        handled.files |= ACCESS_UNIX_SOCKET;
    if (abi >= KERNEL_LANDLOCK_PORTS && limits->port_count > 0)
        handled.network = ACCESS_CONNECT;
    if (abi >= KERNEL_LANDLOCK_SCOPES)
        handled.scopes = SCOPE_ABSTRACT_SOCKETS | SCOPE_SIGNALS;
    return handled;
}

int sandbox_limit_files_and_ports(const struct sandbox_limits *limits)
{
    const int abi = kernel_find_landlock();
    if (abi < 0)
        return abi;
    const struct ruleset handled = find_handled(abi, limits);
    /* An older kernel expects a shorter struct than `handled`, but accepts it because the fields that the kernel does
     * not know are zero. */
    int fd = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    int rc = fd < 0 ? -errno : 0;
#ifdef __SANITIZE_ADDRESS__
    if (rc == 0)
        rc = allow_directory(fd, "/proc", READ); /* The sanitizers read /proc/self. */
#endif
    if (rc == 0 && limits->reads_system)
        rc = allow_system_files(fd);
    if (rc == 0 && limits->directory != NULL)
        rc = allow_directory(fd, limits->directory, READ_AND_WRITE | (handled.files & ACCESS_TRUNCATE));
    for (size_t i = 0; rc == 0 && handled.network != 0 && i < limits->port_count; i++)
        rc = allow_port(fd, limits->ports[i]);
    for (size_t i = 0; rc == 0 && (handled.files & ACCESS_UNIX_SOCKET) != 0 && i < limits->socket_count; i++)
        rc = allow_unix_socket(fd, limits->sockets[i]);
    if (rc == 0 && syscall(SYS_landlock_restrict_self, fd, 0) < 0)
        rc = -errno;
    fd_close(&fd);
    return rc;
}
