#include "supervisor/process/pid_fd.h"

#include "shared/base/fd.h"

#include <errno.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define WAIT_FOR_PIDFD 3 /* The value of P_PIDFD, which older glibc headers lack. */

int pid_fd_open(pid_t pid)
{
    const long fd = syscall(SYS_pidfd_open, pid, 0);
    return fd < 0 ? -errno : (int)fd;
}

int pid_fd_send_signal(int fd, int sig)
{
    return syscall(SYS_pidfd_send_signal, fd, sig, NULL, 0) < 0 ? -errno : 0;
}

int pid_fd_collect(int fd, int flags, siginfo_t *ret)
{
    memset(ret, 0, sizeof *ret);
    return waitid((idtype_t)WAIT_FOR_PIDFD, (id_t)fd, ret, WEXITED | WNOHANG | flags) < 0 ? -errno : 0;
}

int pid_fd_check_kernel(void)
{
    siginfo_t info;
    int fd = pid_fd_open(getpid());
    if (fd < 0)
        return fd;
    int rc = pid_fd_send_signal(fd, 0);
    if (rc == 0)
        rc = pid_fd_collect(fd, WNOWAIT, &info);
    fd_close(&fd);
    return rc == -ECHILD ? 0 : rc; /* ECHILD is the expected answer, because a process is not its own child. */
}
