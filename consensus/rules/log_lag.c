#include "consensus/rules/log_lag.h"

#include "shared/base/time_limits.h"

#include <stddef.h>

_Static_assert(COMMIT_TIMES_MAX / 2 * LIMIT_REPORT_INTERVAL_MS > 2 * LIMIT_LOG_LAG_MS,
               "no sample near the limit is dropped");

/* Drops every second sample of the older half. */
static void make_room(struct commit_times *t)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < t->count; i++)
        if (i % 2 == 0 || i >= t->count / 2)
            t->samples[kept++] = t->samples[i];
    t->count = kept;
}

void log_lag_note_commit(struct commit_times *t, uint64_t commit_index, uint64_t now_ms)
{
    const struct commit_time *last = t->count > 0 ? &t->samples[t->count - 1] : NULL;
    if (last != NULL && (commit_index <= last->index || now_ms < last->at_ms + LIMIT_REPORT_INTERVAL_MS))
        return;
    if (t->count == COMMIT_TIMES_MAX)
        make_room(t);
    t->samples[t->count++] = (struct commit_time){.index = commit_index, .at_ms = now_ms};
}

uint64_t log_lag_find_ms(const struct commit_times *t, uint64_t stored_index, uint64_t now_ms)
{
    for (unsigned i = 0; i < t->count; i++)
        if (t->samples[i].index > stored_index)
            return now_ms - t->samples[i].at_ms;
    return 0;
}
