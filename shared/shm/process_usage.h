/* Measures the CPU time, memory and open files of a process. Each process publishes its own usage in its shared page
 * (page.h), because no other process may read its files in /proc (shared/worker/memory_policy.h). */
#ifndef OC_SHARED_SHM_PROCESS_USAGE_H
#define OC_SHARED_SHM_PROCESS_USAGE_H

#include <stdint.h>
#include <sys/types.h>

struct process_usage {
    uint64_t cpu_us;
    uint64_t resident_bytes;
    uint64_t virtual_bytes;
    uint64_t start_ms; /* When the process started, in Unix time. */
    /* The following fields are set only when a process measures itself. */
    uint64_t open_fds;
    uint64_t max_fds;
};

/* Reads the usage of process `pid`, or of this process if `pid` is 0, from /proc. Returns 0 or -errno. */
int process_usage_read(pid_t pid, struct process_usage *ret);

#endif
