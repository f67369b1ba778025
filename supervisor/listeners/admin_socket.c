/* Creates, repairs and removes the admin socket (see admin_socket.h). */
#include "supervisor/listeners/admin_socket.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "supervisor/config/env.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define FLAG_NAME "--rpc.admin-socket"
#define FILE_NAME "admin.sock"
#define BACKLOG 64
#define CHECK_PERIOD_NS UINT64_C(2000000000)
/* This umask gives the socket mode 0660, so that only its user and group can connect. */
#define SOCKET_UMASK 0117

_Static_assert(OPTIONS_SOCKET_SIZE == sizeof((struct sockaddr_un *)NULL)->sun_path,
               "a path that fits the option fits the address");

static bool is_our_directory(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISDIR(st.st_mode) && st.st_uid == geteuid();
}

void admin_socket_choose_path(const struct options *opts, char *const envp[], char *ret, size_t ret_size)
{
    /* systemd may list several directories, separated by colons. The first one is used. */
    const char *dirs = env_find(envp, "RUNTIME_DIRECTORY");
    size_t len = dirs != NULL ? strcspn(dirs, ":") : 0;
    ret[0] = '\0';
    if (opts->admin_socket_given)
        snprintf(ret, ret_size, "%s", opts->admin_socket);
    else if (len > 0 && len + sizeof "/" FILE_NAME <= ret_size)
        snprintf(ret, ret_size, "%.*s/" FILE_NAME, (int)len, dirs);
    else if (len == 0 && is_our_directory("/run/op-conductor"))
        snprintf(ret, ret_size, "/run/op-conductor/" FILE_NAME);
}

/* Returns 0 if no process is bound to the socket file, -EADDRINUSE if one is, or another -errno. To find out without
 * connecting, it sends an empty datagram, which a bound stream socket rejects with EPROTOTYPE. */
static int check_unused(const struct sockaddr_un *addr)
{
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int rc = 0;
    if (fd < 0)
        return -errno;
    if (sendto(fd, "", 0, MSG_DONTWAIT | MSG_NOSIGNAL, (const struct sockaddr *)addr, sizeof *addr) == 0 ||
        errno == EPROTOTYPE) /* A stream socket is bound to the path. */
        rc = -EADDRINUSE;
    else if (errno != ECONNREFUSED)
        rc = -errno;
    fd_close(&fd);
    return rc;
}

static const char *advice(int err)
{
    switch (err) {
    case EADDRINUSE:
        return "; another process serves it: stop that process, or choose another path";
    case ENOTSOCK:
        return "; there is a file that is not a socket: remove it, or choose another path";
    case ENOENT:
    case ENOTDIR:
        return "; make its directory first";
    case EACCES:
    case EPERM:
    case EROFS:
        return "; this user must be able to write to its directory";
    default:
        return "";
    }
}

/* Unlinks a socket file that an earlier process left behind. Fails if the socket is in use or the file is not a
 * socket. */
static int clear_path(const struct sockaddr_un *addr)
{
    struct stat st;
    if (lstat(addr->sun_path, &st) < 0)
        return errno == ENOENT ? 0 : -errno;
    if (!S_ISSOCK(st.st_mode))
        return -ENOTSOCK;
    int rc = check_unused(addr);
    if (rc == 0 && unlink(addr->sun_path) < 0)
        rc = -errno;
    return rc;
}

int admin_socket_open(struct admin_socket *s, const char *path, char *error, size_t error_size)
{
    struct sockaddr_un addr = {.sun_family = AF_UNIX};
    struct stat st;
    s->fd = -1;
    snprintf(addr.sun_path, sizeof addr.sun_path, "%s", path);
    int rc = clear_path(&addr);
    if (rc < 0)
        goto out;
    s->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    mode_t old_umask = umask(SOCKET_UMASK);
    if (s->fd < 0 || bind(s->fd, (const struct sockaddr *)&addr, sizeof addr) < 0)
        rc = -errno;
    (void)umask(old_umask);
    if (rc < 0)
        goto out;
    snprintf(s->path, sizeof s->path, "%s", path);
    if (listen(s->fd, BACKLOG) < 0 || lstat(path, &st) < 0) {
        rc = -errno;
        goto out;
    }
    s->device = st.st_dev;
    s->inode = st.st_ino;
out:
    if (rc < 0) {
        fd_close(&s->fd);
        snprintf(error, error_size, "cannot listen on %s (" FLAG_NAME "): %s%s", path, err_text(rc), advice(-rc));
    }
    return rc;
}

static bool has_own_file(const struct admin_socket *s)
{
    struct stat st;
    return lstat(s->path, &st) == 0 && st.st_dev == s->device && st.st_ino == s->inode;
}

bool admin_socket_repair(struct admin_socket *s, uint64_t now_ns)
{
    struct admin_socket fresh = {.fd = -1};
    char error[512];
    if (s->fd < 0 || now_ns < s->next_check_ns)
        return false;
    s->next_check_ns = now_ns + CHECK_PERIOD_NS;
    if (has_own_file(s))
        return false;
    if (admin_socket_open(&fresh, s->path, error, sizeof error) < 0) {
        if (log_repeat_should_log(&s->repair_log, 0, now_ns))
            LOG_WARN("The admin socket's file is gone, and cannot be created again", LOG_S("reason", error));
        return false;
    }
    LOG_WARN("The admin socket's file was gone, and was created again", LOG_S("path", s->path));
    fd_close(&s->fd);
    *s = fresh;
    return true;
}

void admin_socket_close(struct admin_socket *s)
{
    if (s->fd < 0)
        return;
    fd_close(&s->fd);
    if (has_own_file(s))
        (void)unlink(s->path);
}
