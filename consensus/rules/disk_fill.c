#include "consensus/rules/disk_fill.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

uint64_t disk_fill_note(struct disk_fill *d, uint64_t free_bytes, uint64_t now_ms)
{
    const bool has_period_ended = d->began_ms != 0 && now_ms >= d->began_ms + LIMIT_DISK_FILL_PERIOD_MS;
    if (has_period_ended) {
        d->falls[1] = d->falls[0];
        d->falls[0] = saturating_sub(d->began_bytes, free_bytes) / ((now_ms - d->began_ms) / 1000) * 3600;
    }
    if (has_period_ended || d->began_ms == 0) {
        d->began_ms = now_ms;
        d->began_bytes = free_bytes;
    }
    return min_u64(d->falls[0], d->falls[1]);
}
