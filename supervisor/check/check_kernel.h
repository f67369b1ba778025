/* Checks at startup that the kernel has pidfds, which op-conductor requires, and Landlock and seccomp, which sandbox
 * the workers. */
#ifndef OC_SUPERVISOR_CHECK_CHECK_KERNEL_H
#define OC_SUPERVISOR_CHECK_CHECK_KERNEL_H

#include <stddef.h>

/* Logs each missing sandbox feature. Returns 0, or -errno with a message in `error` if op-conductor cannot run on this
 * kernel. */
int kernel_check(char *error, size_t error_size);

#endif
