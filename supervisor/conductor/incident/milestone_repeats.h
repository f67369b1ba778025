/* Keeps a milestone that repeats from filling the history, as when a script restarts op-node every minute.
 *
 * Milestones are the same if their subject, text and caller are. The first MILESTONE_REPEATS_FREE of a week are
 * recorded, and the wait before each further one doubles. Such a script therefore gets about 20 records a week, and
 * hides nobody else's order. No verdict rests on milestones. */
#ifndef OC_SUPERVISOR_CONDUCTOR_INCIDENT_MILESTONE_REPEATS_H
#define OC_SUPERVISOR_CONDUCTOR_INCIDENT_MILESTONE_REPEATS_H

#include "shared/events/event_ring.h"

#define MILESTONE_REPEATS_FREE 8

struct milestone_repeats {
    struct {
        uint64_t key, wall_ms;
    } recorded[EVENT_SLOTS];
    uint64_t count;
};

bool milestone_repeats_too_often(const struct milestone_repeats *m, const struct event_record *r, uint64_t now_ms);
void milestone_repeats_add(struct milestone_repeats *m, const struct event_record *r, uint64_t wall_ms);

#endif
