/* Encodes the result of conductor_events or conductor_history from a ring in shared memory.
 * rpcd/methods/descriptions.toml describes the fields. */
#ifndef OC_RPCD_STATUS_EVENTS_JSON_H
#define OC_RPCD_STATUS_EVENTS_JSON_H

#include "rpcd/status/text_buffer.h"
#include "shared/events/event_ring.h"

#define EVENTS_DEFAULT 100
#define EVENTS_MAX 1000

/* Writes up to `limit` events that follow the sequence number *since, or the newest events if `since` is NULL. A NULL
 * `ring` counts as empty. */
void events_put_json(const struct event_reader *ring, const char *node, const uint64_t *since, uint64_t limit,
                     struct text *out);

#endif
