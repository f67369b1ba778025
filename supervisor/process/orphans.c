/* Adopts, kills and reaps orphaned descendants. */
#include "supervisor/process/orphans.h"

#include "shared/base/fd.h"
#include "shared/base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define REAP_BATCH 64
#define CHILDREN_TEXT_BYTES 8192

int orphans_adopt(void)
{
    const int rc = prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) < 0 ? -errno : 0;
    if (rc != -EINVAL)
        return rc;
    /* Every kernel has it, but qemu-user 7.2 does not. */
    LOG_WARN("Processes that leave op-node's process group may outlive it, because this system cannot adopt them");
    return 0;
}

void orphans_collect(orphans_is_own_fn is_own, void *ctx)
{
    for (int i = 0; i < REAP_BATCH; i++) {
        siginfo_t info;

        memset(&info, 0, sizeof info);
        /* Only look at first: child_check_exit reaps our own children. */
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
    char path[64];
    char text[CHILDREN_TEXT_BYTES];
    unsigned count = 0;
    snprintf(path, sizeof path, "/proc/self/task/%d/children", (int)getpid());
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    ssize_t n = read(fd, text, sizeof text - 1);
    fd_close(&fd);
    /* A blank follows each pid. Drop a last one without it: it was cut off and would name another process. */
    while (n > 0 && text[n - 1] != ' ')
        n--;
    text[n > 0 ? n : 0] = '\0';
    for (char *at = text;;) {
        char *end;
        long pid = strtol(at, &end, 10);

        if (end == at || pid <= 0)
            return count;
        at = end;
        if (is_own(ctx, (pid_t)pid))
            continue;
        /* The pid cannot have been reused: we have not reaped the process. */
        (void)kill((pid_t)pid, SIGKILL);
        count++;
    }
}
