/* Keeps a slow chain, on which every block ends a stall, from filling the history within an hour. Stalls form a series
 * while they are less than LIMIT_STALL_REPORT_MS apart. The first STALL_SERIES_LISTED of a series are recorded one by
 * one. After that, one record sums up the stalls of each LIMIT_STALL_REPORT_MS, so that none goes uncounted. The first
 * stall of a sum is also recorded at once, with the subject "repeating", so that the time until the sum never looks
 * harmless. The functions change only struct stall_series. */
#ifndef OC_SUPERVISOR_CONDUCTOR_INCIDENT_STALL_SERIES_H
#define OC_SUPERVISOR_CONDUCTOR_INCIDENT_STALL_SERIES_H

#include "shared/events/event_record.h"

#define STALL_SERIES_LISTED 20

struct stall_series {
    uint64_t listed, last_ms, held_ms;
    /* The longest of the stalls that wait to be recorded. `repeats` is their number, and they followed the blocks from
     * `count` to `last_number`. `wall_ms` is the end of the last one. */
    struct event_record held;
};

/* Adds the record of a stall. Returns true if it is to be recorded now, and false if it is only held for a sum. */
bool stall_series_add(struct stall_series *s, struct event_record *stall, uint64_t now_ms);
/* Returns whether a sum is due, and then moves it to `ret`. */
bool stall_series_take_sum(struct stall_series *s, uint64_t now_ms, struct event_record *ret);

#endif
