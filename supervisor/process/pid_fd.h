/* Wrappers for pidfds, the file descriptors that refer to a process. glibc has its own only from 2.36 on. All functions
 * return -errno on failure. */
#ifndef OC_SUPERVISOR_PROCESS_PID_FD_H
#define OC_SUPERVISOR_PROCESS_PID_FD_H

#include <signal.h>
#include <sys/types.h>

/* Returns a close-on-exec pidfd for the process `pid`. */
int pid_fd_open(pid_t pid);

int pid_fd_send_signal(int fd, int sig);

/* Reaps the child if it has exited, without waiting. ret->si_pid is 0 if the child still runs. `flags` is 0, or WNOWAIT
 * to leave the child unreaped. */
int pid_fd_collect(int fd, int flags, siginfo_t *ret);

/* Returns 0 if the kernel supports all pidfd operations above, as Linux does from 5.4 on. */
int pid_fd_check_kernel(void);

#endif
