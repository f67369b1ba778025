/* The answer of conductor_events. rpcd reads the events from shared memory.
 *
 *   params   [since], [limit]     both may be left out or null
 *            Returns at most `limit` events (default: EVENTS_DEFAULT, at most EVENTS_MAX) in order. With `since`, they
 *            are the oldest events after that sequence, else the newest.
 *   result   node, run, run_first_sequence, next_sequence, events
 *   event    sequence, run, time_ms (wall), mono_us, kind, what (a sentence), subject, why, detail, code,
 *            term, head ({number, hash} or null), duration_us (0: none), count, repeats, evidence
 *   evidence why the head moved without a commit; null for other events, and if the log entry stores none:
 *            kind, lost, found (blocks or null; see enum evidence_kind), witnesses (names), witness_count, voters
 *
 * To follow the events, a client passes the last sequence that it saw. `run` changes when op-conductor restarts. If a
 * crash kept events from the file, their sequences are used again from run_first_sequence on. */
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
