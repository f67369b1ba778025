#include "tests/conductor_simulator/world.h"

#include <inttypes.h>

/* Within a window, each host may have a few turns, and each new fault or order may cause a few more. The short window
 * catches a burst, and the long one a slower loop that never ends. */
static const struct {
    uint64_t length_ms, per_host, per_fault;
} WINDOWS[] = {
    {15000, 6, 2},
    {120000, 25, 2},
};

void check_rate_note(struct world *w, struct rate *rate, const char *what)
{
    const uint64_t newest = rate->count++;
    rate->events[newest % RATE_EVENTS_MAX].at_ms = w->now_ms;
    rate->events[newest % RATE_EVENTS_MAX].faults = w->truth.faults;

    for (size_t i = 0; i < sizeof WINDOWS / sizeof *WINDOWS; i++) {
        for (uint64_t count = 1; count <= earlier(rate->count, RATE_EVENTS_MAX); count++) {
            const uint64_t first = (rate->count - count) % RATE_EVENTS_MAX;
            const uint64_t faults = w->truth.faults - rate->events[first].faults;
            if (rate->events[first].at_ms + WINDOWS[i].length_ms < w->now_ms)
                break;
            if (count > WINDOWS[i].per_host * w->host_count + WINDOWS[i].per_fault * faults)
                world_fail(w, "the cluster spins, with %" PRIu64 " %s within %" PRIu64 " ms: %s", count, what,
                           w->now_ms - rate->events[first].at_ms, w->playing);
        }
    }
}
