/* Merges the event histories of several members into one timeline. */
#ifndef OC_RPCD_CONDUCTORCTL_CLUSTER_MERGE_EVENTS_H
#define OC_RPCD_CONDUCTORCTL_CLUSTER_MERGE_EVENTS_H

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>

/* Moves the events out of the JSON arrays `lists`, of which some may be NULL, into a new array that is sorted by time.
 * Each event from lists[i] gets names[i] as its field "node". The events of one node keep their order, even if that
 * node's clock was set back. */
cJSON *merge_events(cJSON *const *lists, const char *const *names, unsigned count);

struct stall_filter {
    /* The number of the consensus head, if all members have answered, and otherwise 0. A member that does not answer
     * may have recorded the end of a stall. */
    uint64_t head;
    uint64_t shown; /* The block of the ongoing stall that was shown last, or 0 once a stall has ended. */
};

/* Leaves one event for each stall in the merged `events`. Several members may report that a stall is ongoing. Only the
 * first report stays, and not even that if the stall's end follows, or if the chain has moved on without one: then the
 * member was merely cut off. */
void merge_stall_events(cJSON *events, struct stall_filter *filter);

#endif
