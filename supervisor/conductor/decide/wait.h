/* Chooses among several reasons to wait. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_WAIT_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_WAIT_H

#include "shared/proto/wait_reason.h"

/* Returns the first of `waits` that has not expired, or an all-zero wait if all have. */
static inline struct wait wait_find_first(const struct wait *waits, size_t count, uint64_t now_ns)
{
    for (size_t i = 0; i < count; i++)
        if (now_ns < waits[i].until_ns)
            return waits[i];
    return (struct wait){0};
}

#endif
