/* Merges the event histories of several members into one timeline. */
#ifndef OC_RPCD_CTL_CLUSTER_MERGE_EVENTS_H
#define OC_RPCD_CTL_CLUSTER_MERGE_EVENTS_H

#include <cjson/cJSON.h>

/* Moves the events out of the JSON arrays `lists`, of which some may be NULL, into a new array that is sorted by time.
 * Each event from lists[i] gets names[i] as its field "node". The events of one node keep their order, even if that
 * node's clock was set back. */
cJSON *merge_events(cJSON *const *lists, const char *const *names, unsigned count);

#endif
