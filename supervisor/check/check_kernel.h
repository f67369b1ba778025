/* Looks at the start whether the kernel has what op-conductor needs, and what protects it. */
#ifndef OC_SUPERVISOR_CHECK_CHECK_KERNEL_H
#define OC_SUPERVISOR_CHECK_CHECK_KERNEL_H

#include <stddef.h>

/* Logs each protection that is missing. Returns 0, or -errno with a message in `error` if op-conductor cannot run. */
int kernel_check(char *error, size_t error_size);

#endif
