/* Creates processes (see spawn.h). */
#include "supervisor/process/spawn.h"

#include "shared/base/fd.h"
#include "shared/base/io_priority.h"
#include "supervisor/process/pid_fd.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- in the child between fork and exec, where only system calls are safe ---- */

/* Parses the name of an entry of /proc/self/fd. Returns -1 for "." and "..". */
static int parse_fd(const char *name)
{
    int fd = 0;
    for (; *name >= '0' && *name <= '9'; name++)
        fd = fd * 10 + (*name - '0');
    return *name == '\0' ? fd : -1;
}

/* Closes all fds from `first` upwards that /proc/self/fd lists. Closing every possible number instead could take
 * minutes, because a container may allow a billion fds. */
static int close_listed_fds(int first)
{
    _Alignas(struct dirent64) char entries[4096];
    ssize_t bytes;
    int dir = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0)
        return -1;
    while ((bytes = getdents64(dir, entries, sizeof entries)) > 0) {
        for (ssize_t at = 0; at < bytes;) {
            const struct dirent64 *entry = (const void *)(entries + at);
            const int fd = parse_fd(entry->d_name);
            if (fd >= first && fd != dir)
                (void)close(fd);
            at += entry->d_reclen;
        }
    }
    fd_close(&dir);
    return bytes < 0 ? -1 : 0;
}

/* The fds are first duplicated to numbers above the target range. Otherwise one dup2 could overwrite the source of a
 * later one, and a dup2 of an fd onto itself would leave close-on-exec set. */
int spawn_keep_only(const int *fds, unsigned count)
{
    int moved[SPAWN_FDS_MAX + 1];
    for (unsigned i = 0; i < count; i++) {
        moved[i] = fcntl(fds[i], F_DUPFD_CLOEXEC, SPAWN_FDS_MAX + 1);
        if (moved[i] < 0)
            return -1;
    }
    for (unsigned i = 0; i < count; i++) {
        if (dup2(moved[i], (int)i) < 0)
            return -1;
    }
    /* close_range needs Linux 5.9, so older kernels use the slower fallback. */
    return close_range(count, ~0U, 0) == 0 ? 0 : close_listed_fds((int)count);
}

/* Arranges the child's fds as `spec` says. *status_fd, the pipe on which the child reports a failed start, moves to the
 * first number after them. It is close-on-exec, so it stays open until exec succeeds. */
static int place_fds(const struct spawn_spec *spec, int *status_fd)
{
    int fds[SPAWN_FDS_MAX + 1];
    memcpy(fds, spec->fds, sizeof spec->fds);
    fds[spec->fd_count] = *status_fd;
    if (spawn_keep_only(fds, spec->fd_count + 1) < 0)
        return -1;
    *status_fd = (int)spec->fd_count;
    return fcntl(*status_fd, F_SETFD, FD_CLOEXEC);
}

static int become_user(const struct user *user)
{
    if (setgroups(user->group_count, user->groups) < 0 || setresgid(user->gid, user->gid, user->gid) < 0 ||
        setresuid(user->uid, user->uid, user->uid) < 0)
        return -1;
    return 0;
}

static void reset_signals(void)
{
    struct sigaction act;
    sigset_t none;
    memset(&act, 0, sizeof act);
    act.sa_handler = SIG_DFL;
    for (int sig = 1; sig < NSIG; sig++)
        (void)sigaction(sig, &act, NULL);
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
}

static _Noreturn void fail_child(int status_fd, int step)
{
    const struct spawn_failure failure = {.step = step, .err = errno};
    ssize_t n = write(status_fd, &failure, sizeof failure);
    _exit(n == (ssize_t)sizeof failure ? 127 : 126);
}

struct launch {
    const struct spawn_spec *spec;
    int status_fd;
    pid_t parent;
};

static _Noreturn void run_child(void *ctx)
{
    const struct launch *launch = ctx;
    const struct spawn_spec *spec = launch->spec;
    int status_fd = launch->status_fd;
    if (spec->own_group && setpgid(0, 0) < 0)
        fail_child(status_fd, SPAWN_STEP_GROUP);
    if (spec->directory_fd != 0 && fchdir(spec->directory_fd) < 0)
        fail_child(status_fd, SPAWN_STEP_FDS);
    if (place_fds(spec, &status_fd) < 0)
        fail_child(status_fd, SPAWN_STEP_FDS);
    if (spec->has_io_priority) /* This comes before the change of user, which can drop the capability for it. */
        io_priority_raise();
    if (spec->user != NULL && become_user(spec->user) < 0)
        fail_child(status_fd, SPAWN_STEP_USER);
    /* Fall back to the home directory if the new user may not enter the inherited working directory. */
    if (spec->user != NULL && spec->directory_fd == 0 && chdir(".") < 0)
        (void)chdir(spec->user->home);
    /* Drop the ambient capabilities that the service manager may have given the supervisor, because they would survive
     * exec. */
    if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0) < 0)
        fail_child(status_fd, SPAWN_STEP_PRCTL);
    if (spec->no_new_privs && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
        fail_child(status_fd, SPAWN_STEP_PRCTL);
    if (spec->death_signal != 0) {
        /* The death signal is set after the change of user, which would clear it. The getppid check covers a parent
         * that died before the signal was set. */
        if (prctl(PR_SET_PDEATHSIG, spec->death_signal, 0, 0, 0) < 0)
            fail_child(status_fd, SPAWN_STEP_PRCTL);
        if (getppid() != launch->parent)
            _exit(0);
    }
    reset_signals();
    (void)execve(spec->path, spec->argv, spec->envp);
    fail_child(status_fd, SPAWN_STEP_EXEC);
}

/* ---- in the parent ---- */

int spawn_fork(void (*run)(void *ctx), void *ctx, struct spawned *ret)
{
    sigset_t all, old;
    *ret = (struct spawned){.pid = 0, .pidfd = -1, .status_fd = -1};
    sigfillset(&all);
    (void)sigprocmask(SIG_SETMASK, &all, &old);
    const pid_t pid = fork();
    if (pid == 0)
        run(ctx);
    const int rc = pid < 0 ? -errno : 0;
    (void)sigprocmask(SIG_SETMASK, &old, NULL);
    if (rc < 0)
        return rc;
    /* The pid cannot have been reused, because the child has not been reaped yet. */
    const int pidfd = pid_fd_open(pid);
    if (pidfd < 0) {
        (void)kill(pid, SIGKILL);
        return pidfd;
    }
    ret->pid = pid;
    ret->pidfd = pidfd;
    return 0;
}

int spawn_process(const struct spawn_spec *spec, struct spawned *ret)
{
    int status[2];
    *ret = (struct spawned){.pid = 0, .pidfd = -1, .status_fd = -1};
    if (pipe2(status, O_CLOEXEC) < 0)
        return -errno;
    (void)fd_set_nonblocking(status[0]);
    const int rc = spawn_fork(run_child, &(struct launch){spec, status[1], getpid()}, ret);
    fd_close(&status[1]);
    if (rc < 0)
        fd_close(&status[0]);
    ret->status_fd = status[0];
    return rc;
}

const char *spawn_step_text(int step)
{
    switch (step) {
    case SPAWN_STEP_FDS:
        return "cannot prepare its file descriptors";
    case SPAWN_STEP_GROUP:
        return "cannot make its process group";
    case SPAWN_STEP_USER:
        return "cannot change to its user (that needs root, or CAP_SETUID and CAP_SETGID)";
    case SPAWN_STEP_PRCTL:
        return "cannot set its process attributes";
    case SPAWN_STEP_GUARDIAN:
        return "its guardian did not start it";
    default:
        return "cannot execute it";
    }
}

static int check_program(const char *path)
{
    struct stat st;
    if (stat(path, &st) < 0)
        return -errno;
    if (!S_ISREG(st.st_mode) || access(path, X_OK) < 0)
        return -EACCES;
    return 0;
}

int spawn_find_program(const char *name, const char *path_list, char *ret, size_t ret_size)
{
    const char *dir = path_list != NULL ? path_list : "/usr/local/bin:/usr/bin:/bin";
    int best = -ENOENT;
    if (strchr(name, '/') != NULL) {
        int n = snprintf(ret, ret_size, "%s", name);
        return n < 0 || (size_t)n >= ret_size ? -ENAMETOOLONG : check_program(ret);
    }
    for (;;) {
        size_t len = strcspn(dir, ":");
        int n = snprintf(ret, ret_size, "%.*s/%s", len ? (int)len : 1, len ? dir : ".", name);

        if (n >= 0 && (size_t)n < ret_size) {
            int rc = check_program(ret);
            if (rc == 0)
                return 0;
            if (rc == -EACCES)
                best = rc;
        }
        if (dir[len] == '\0')
            return best;
        dir += len + 1;
    }
}
