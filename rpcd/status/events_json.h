/* The answer of conductor_events. rpcd reads the events from shared memory.
 * rpcd/methods/descriptions.toml describes the fields. */
#ifndef OC_RPCD_STATUS_EVENTS_JSON_H
#define OC_RPCD_STATUS_EVENTS_JSON_H

#include "rpcd/status/text_buffer.h"
#include "shared/events/event_ring.h"

#define EVENTS_DEFAULT 100
#define EVENTS_MAX 1000

/* since: NULL for the newest events. ring: NULL if there are no events. */
void events_put_json(const struct event_reader *ring, const char *node, const uint64_t *since, uint64_t limit,
                     struct text *out);

#endif
