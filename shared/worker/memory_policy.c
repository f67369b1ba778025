#include "shared/worker/memory_policy.h"

#include "shared/base/fd.h"

#include <fcntl.h>
#include <sys/prctl.h>

void memory_forbid_dumps(void)
{
    (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

void memory_raise_oom_score(void)
{
    static const char score[] = "1000";
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    (void)fd_write_all(fd, score, sizeof score - 1);
    fd_close(&fd);
}
