/* The sandbox of a worker. All workers read data from the network. Whoever takes one over finds only what that worker
 * needs: its open file descriptors, and what it has declared here. Users, memory and descriptors are separated before
 * (supervisor/process/). */
#ifndef OC_SHARED_SANDBOX_SANDBOX_H
#define OC_SHARED_SANDBOX_SANDBOX_H

#include <stdbool.h>

#define SANDBOX_URLS_MAX 8

struct sandbox_needs {
    bool serves;                        /* accepts connections */
    bool connects_anywhere;             /* to other conductors, whose addresses are not known yet */
    const char *urls[SANDBOX_URLS_MAX]; /* otherwise, it connects to these servers and sockets only; "" or NULL: none */
    const char *directory;              /* where it keeps its files; NULL: it writes no files */
};

/* From now on, this process can do only what it needs. It cannot start programs or processes. Must be called before
 * there are threads. Goes on without a part that fails, and logs that, unless the kernel lacks it: the supervisor has
 * said so. Exits if out of memory. */
void sandbox_enter(const struct sandbox_needs *needs);

#endif
