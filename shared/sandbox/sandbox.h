/* The workers' sandbox. Every worker parses data from the network, so the sandbox limits what a compromised worker can
 * do. Each worker declares its needs, and sandbox_enter irreversibly denies everything else, in two layers:
 *
 * * Landlock (file_access.c) checks what a call refers to: which files the worker may open, and which TCP ports and
 *   Unix sockets it may connect to. Older kernels enforce only a part of that (shared/worker/kernel_support.h).
 * * seccomp (system_calls.c) allows a fixed list of system calls, and more for each declared need. It cannot inspect
 *   paths or addresses, but it prevents new processes, exec, and signals to other processes.
 *
 * File descriptors that are already open or arrive over a channel stay usable, which is how workers use their listening
 * sockets and shared pages. A worker must open anything else that it needs before entering the sandbox. Landlock limits
 * ports but not hosts, so an allowed port can be reached on any host.
 *
 * A layer that the kernel lacks is skipped with a warning, so that the conductor still runs on that kernel.
 * Independently of the sandbox, the supervisor gives each worker an exact set of fds and, if possible, its own user
 * (supervisor/process/). */
#ifndef OC_SHARED_SANDBOX_SANDBOX_H
#define OC_SHARED_SANDBOX_SANDBOX_H

#include <stdbool.h>

#define SANDBOX_URLS_MAX 9

struct sandbox_needs {
    bool serves; /* The worker accepts connections. */
    /* The worker may connect to any address, because the members' addresses are not known in advance. */
    bool connects_anywhere;
    /* The only URLs and IPC paths that the worker may connect to, unless connects_anywhere is set. Entries that are
     * NULL or "" are skipped. */
    const char *urls[SANDBOX_URLS_MAX];
    const char *directory; /* The only directory that the worker may write to, or NULL if it writes no files. */
};

/* Restricts this process to `needs` for the rest of its life, with Landlock and seccomp. Call this before creating any
 * thread. If either of the two cannot be set up, it is skipped. That is logged as a warning, except if the kernel lacks
 * the feature, which the supervisor has already logged. The process exits if memory runs out. */
void sandbox_enter(const struct sandbox_needs *needs);

#endif
