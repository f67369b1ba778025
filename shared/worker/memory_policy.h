/* Sets how the kernel treats this process's memory: who may read it, and which pages may be evicted. */
#ifndef OC_SHARED_WORKER_MEMORY_POLICY_H
#define OC_SHARED_WORKER_MEMORY_POLICY_H

/* Makes this process non-dumpable. Other processes of the same user then cannot read its memory or its files in /proc,
 * and no core dump can leak passwords or keys. */
void memory_forbid_dumps(void);

/* Locks this program and its loaded libraries in memory, as far as RLIMIT_MEMLOCK allows, and silently skips the rest.
 * The heap, the stacks and later mappings are not locked, and a child process inherits nothing. Call this before
 * sandbox_enter, which forbids it. */
void memory_lock_code(void);

#endif
