#include "consensus/rules/quorum_clock.h"

#include "shared/base/time_limits.h"

/* Returns an estimate of the voter's current wall clock, or 0 if it is unknown. The voter must have answered a recent
 * request, because a recently received report may still be old. After a freeze or a partition, delayed reports arrive
 * from all voters together, and would agree on a time in the past. */
static uint64_t estimate_ms(const struct voter_clock *v)
{
    const bool is_current = v->age_ms <= LIMIT_UNREACHABLE_MS && v->round_trip_age_ms <= LIMIT_UNREACHABLE_MS;
    if (!is_current || v->wall_ms == 0 || v->wall_ms > INT64_MAX)
        return 0;
    return v->wall_ms + v->age_ms;
}

uint64_t quorum_clock_find_ms(const struct voter_clock *voters, unsigned count)
{
    uint64_t found_ms = 0;
    for (unsigned i = 0; i < count; i++) {
        const uint64_t latest_ms = estimate_ms(&voters[i]);
        unsigned agreeing = 0, unreachable = 0;
        for (unsigned j = 0; j < count; j++) {
            const uint64_t ms = estimate_ms(&voters[j]);
            if (voters[j].age_ms > LIMIT_UNREACHABLE_MS)
                unreachable++;
            else if (ms != 0 && ms <= latest_ms && latest_ms - ms <= LIMIT_CLOCK_SKEW_MS)
                agreeing++;
        }
        /* A leader with a fast clock may reach only one of two followers, which still reach each other. */
        if (agreeing == 1 && unreachable > 0 && voters[i].is_confirmed)
            agreeing++;
        if (agreeing > count / 2 && (found_ms == 0 || latest_ms < found_ms))
            found_ms = latest_ms;
    }
    return found_ms;
}

bool quorum_clock_is_future(uint64_t quorum_ms, uint64_t timestamp_s)
{
    return quorum_ms != 0 && timestamp_s > (quorum_ms + LIMIT_FUTURE_MS) / 1000;
}
