/* Adopts, kills and reaps orphaned descendants. */
#include "supervisor/process/orphans.h"

#include "shared/base/log.h"
#include "supervisor/process/process_tree.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#define REAP_BATCH 64

int orphans_adopt(void)
{
    const int rc = prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) < 0 ? -errno : 0;
    if (rc != -EINVAL)
        return rc;
    /* EINVAL means that subreapers are unsupported. Every supported kernel has them, but qemu-user 7.2 does not. */
    LOG_WARN("Processes that leave op-node's process group may outlive it, because this system cannot adopt them");
    return 0;
}

void orphans_reap(orphans_is_own_fn is_own, void *ctx)
{
    for (int i = 0; i < REAP_BATCH; i++) {
        siginfo_t info;

        memset(&info, 0, sizeof info);
        /* Peek with WNOWAIT first, because only orphans may be reaped here. The code that started a worker, guardian or
         * hook reaps that child itself, and needs its exit status. */
        if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) < 0 || info.si_pid == 0)
            return;
        if (is_own(ctx, info.si_pid))
            return;
        (void)waitid(P_PID, (id_t)info.si_pid, &info, WEXITED | WNOHANG);
        LOG_DEBUG("Reaped an orphaned process of op-node", LOG_I("process_id", info.si_pid));
    }
}

unsigned orphans_kill(orphans_is_own_fn is_own, void *ctx)
{
    struct process_list children;
    unsigned count = 0;
    process_tree_list_children(&children);
    for (unsigned i = 0; i < children.count; i++) {
        if (is_own(ctx, children.processes[i].pid))
            continue;
        /* The pid cannot have been reused, because this process has not reaped the child yet. */
        (void)kill(children.processes[i].pid, SIGKILL);
        count++;
    }
    return count;
}
