/* What this kernel has for the sandbox of the workers. The supervisor logs what is missing, once for all of them. */
#ifndef OC_SHARED_WORKER_KERNEL_SUPPORT_H
#define OC_SHARED_WORKER_KERNEL_SUPPORT_H

/* The versions of Landlock that bring something which the sandbox uses. */
#define KERNEL_LANDLOCK_TRUNCATE 3
#define KERNEL_LANDLOCK_PORTS 4
#define KERNEL_LANDLOCK_SCOPES 6
#define KERNEL_LANDLOCK_UNIX_SOCKETS 9

/* Returns the version, from 1, or -errno. */
int kernel_find_landlock(void);

/* Returns 0 if a process can filter its system calls, or -errno. */
int kernel_find_seccomp(void);

#endif
