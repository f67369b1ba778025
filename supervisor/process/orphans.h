/* Kills and reaps the processes that op-node leaves behind if its guardian is killed. The supervisor is a subreaper
 * (PR_SET_CHILD_SUBREAPER), so op-node and its descendants then become the supervisor's children. These orphans must be
 * killed, because they could still hold op-node's ports or its database. */
#ifndef OC_SUPERVISOR_PROCESS_ORPHANS_H
#define OC_SUPERVISOR_PROCESS_ORPHANS_H

#include <stdbool.h>
#include <sys/types.h>

typedef bool (*orphans_is_own_fn)(void *ctx, pid_t pid);

/* Makes this process a subreaper, which becomes the parent of its orphaned descendants. Returns 0 or -errno. */
int orphans_adopt(void);

/* Reaps, without waiting, the exited children for which `is_own` returns false. */
void orphans_reap(orphans_is_own_fn is_own, void *ctx);

/* Sends SIGKILL to all children for which `is_own` returns false. Returns the number of those children. */
unsigned orphans_kill(orphans_is_own_fn is_own, void *ctx);

#endif
