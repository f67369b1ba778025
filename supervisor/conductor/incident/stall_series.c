#include "supervisor/conductor/incident/stall_series.h"

#include "shared/base/time_limits.h"

bool stall_series_add(struct stall_series *s, struct event_record *stall, uint64_t now_ms)
{
    if (now_ms >= s->last_ms + LIMIT_STALL_REPORT_MS)
        s->listed = 0;
    s->last_ms = now_ms;
    if (s->listed < STALL_SERIES_LISTED) {
        s->listed++;
        return true;
    }
    const uint32_t held_count = s->held.repeats;
    const uint64_t first = held_count == 0 ? stall->head.number : s->held.count;
    if (held_count == 0)
        s->held_ms = now_ms;
    if (held_count == 0 || stall->duration_us > s->held.duration_us)
        s->held = *stall;
    s->held.repeats = held_count + 1;
    s->held.count = first;
    s->held.last_number = stall->head.number;
    s->held.wall_ms = stall->wall_ms;
    if (held_count == 0)
        event_copy_text(stall->subject, sizeof stall->subject, "repeating");
    return held_count == 0;
}

bool stall_series_take_sum(struct stall_series *s, uint64_t now_ms, struct event_record *ret)
{
    if (s->held.repeats == 0 || now_ms < s->held_ms + LIMIT_STALL_REPORT_MS)
        return false;
    *ret = s->held;
    s->held.repeats = 0;
    return true;
}
