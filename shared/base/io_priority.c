#include "shared/base/io_priority.h"

#include <stdbool.h>
#include <sys/syscall.h>
#include <unistd.h>

#define CLASS_SHIFT 13
enum { CLASS_REAL_TIME = 1, CLASS_BEST_EFFORT = 2 };
enum { LEVEL_HIGHEST = 0, LEVEL_LOWEST = 7 };

static bool set_priority(int priority)
{
    return syscall(SYS_ioprio_set, IO_PRIORITY_OF_THREAD, 0, priority) == 0;
}

void io_priority_raise(void)
{
    const long inherited = syscall(SYS_ioprio_get, IO_PRIORITY_OF_THREAD, 0);
    if (inherited >= 0 && inherited >> CLASS_SHIFT == CLASS_REAL_TIME)
        return;
    /* The lowest real-time level already comes before all ordinary I/O, and leaves the operator room above it. */
    if (!set_priority(CLASS_REAL_TIME << CLASS_SHIFT | LEVEL_LOWEST))
        (void)set_priority(CLASS_BEST_EFFORT << CLASS_SHIFT | LEVEL_HIGHEST);
}

void io_priority_reset(void)
{
    (void)set_priority(IO_PRIORITY_DEFAULT);
}
