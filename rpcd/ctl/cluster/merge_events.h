/* Pure: puts the events of several members into one order. */
#ifndef OC_RPCD_CTL_CLUSTER_MERGE_EVENTS_H
#define OC_RPCD_CTL_CLUSTER_MERGE_EVENTS_H

#include <cjson/cJSON.h>

/* Moves the events out of the arrays `lists`, of which some may be NULL, into a new array that is sorted by time. Each
 * gets the field "node". The events of one node keep their order, even if its clock was set back. */
cJSON *merge_events(cJSON *const *lists, const char *const *names, unsigned count);

#endif
