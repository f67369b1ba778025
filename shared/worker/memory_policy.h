/* Sets how the kernel treats this process's memory: who may read it, and whether the OOM killer prefers this
 * process. */
#ifndef OC_SHARED_WORKER_MEMORY_POLICY_H
#define OC_SHARED_WORKER_MEMORY_POLICY_H

/* Makes this process non-dumpable. Other processes of the same user then cannot read its memory or its files in /proc,
 * and no core dump can leak passwords or keys. */
void memory_forbid_dumps(void);

/* Makes this process the first choice of the OOM killer, because a worker restarts within milliseconds, whereas op-node
 * and the execution client do not. Call this before memory_forbid_dumps, which makes the setting in /proc
 * unwritable. */
void memory_raise_oom_score(void);

#endif
