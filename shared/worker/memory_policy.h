/* Protects the memory of a process, and offers it to the kernel when memory runs out. */
#ifndef OC_SHARED_WORKER_MEMORY_POLICY_H
#define OC_SHARED_WORKER_MEMORY_POLICY_H

/* Keeps other processes of the same user from this process's memory, and from its files in /proc. Also prevents core
 * dumps, which would contain passwords and keys. */
void memory_forbid_dumps(void);

/* Tells the kernel to kill this process first when memory runs out. It restarts within milliseconds, but op-node and
 * the execution client do not. Must be called before memory_forbid_dumps. */
void memory_raise_oom_score(void);

#endif
