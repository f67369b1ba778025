/* The CPU time, memory and files that a process uses. Each process publishes its own in its shared page (page.h),
 * because it cannot read those of the others (shared/worker/memory_policy.h). */
#ifndef OC_SHARED_SHM_PROCESS_USAGE_H
#define OC_SHARED_SHM_PROCESS_USAGE_H

#include <stdint.h>
#include <sys/types.h>

struct process_usage {
    uint64_t cpu_us;
    uint64_t resident_bytes;
    uint64_t virtual_bytes;
    uint64_t start_ms; /* Unix time */
    /* Only for pid 0: */
    uint64_t open_fds;
    uint64_t max_fds;
};

/* Reads /proc. pid: 0 for this process. Returns 0 or -errno. */
int process_usage_read(pid_t pid, struct process_usage *ret);

#endif
