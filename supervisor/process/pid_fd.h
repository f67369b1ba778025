/* File descriptors that stand for a child (pidfds). glibc knows them only from 2.36 on. All return 0 or -errno. */
#ifndef OC_SUPERVISOR_PROCESS_PID_FD_H
#define OC_SUPERVISOR_PROCESS_PID_FD_H

#include <signal.h>
#include <sys/types.h>

/* Returns the fd, which is close-on-exec. */
int pid_fd_open(pid_t pid);

int pid_fd_send_signal(int fd, int sig);

/* Asks whether the child has ended, without waiting: if not, ret->si_pid is 0. `flags` is 0 or WNOWAIT. */
int pid_fd_collect(int fd, int flags, siginfo_t *ret);

/* Tries all of these. They are there from Linux 5.4 on. */
int pid_fd_check_kernel(void);

#endif
