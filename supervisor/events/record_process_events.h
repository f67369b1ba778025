/* Reports starts, crashes and exits of the workers and op-node to operators. */
#ifndef OC_SUPERVISOR_EVENTS_RECORD_PROCESS_EVENTS_H
#define OC_SUPERVISOR_EVENTS_RECORD_PROCESS_EVENTS_H

#include "supervisor/events/event_recorder.h"
#include "supervisor/process/child.h"

/* Call this after child `c` has changed from state `old` to c->state. Writes to the log and to `rec`, which may be
 * NULL. */
void process_events_record(struct recorder *rec, const struct child *c, enum lifecycle_state old, uint64_t now_ns);

#endif
