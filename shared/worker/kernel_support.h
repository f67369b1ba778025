/* Detects the kernel's support for the workers' sandbox. The supervisor logs what is missing, so that each worker need
 * not. */
#ifndef OC_SHARED_WORKER_KERNEL_SUPPORT_H
#define OC_SHARED_WORKER_KERNEL_SUPPORT_H

/* The Landlock ABI versions that introduced the features which the sandbox uses. */
#define KERNEL_LANDLOCK_TRUNCATE 3
#define KERNEL_LANDLOCK_PORTS 4
#define KERNEL_LANDLOCK_SCOPES 6
#define KERNEL_LANDLOCK_UNIX_SOCKETS 9

/* Returns the kernel's Landlock ABI version, which is at least 1, or -errno if Landlock is unavailable. */
int kernel_find_landlock(void);

/* Returns 0 if a process can filter its system calls, or -errno. */
int kernel_find_seccomp(void);

#endif
