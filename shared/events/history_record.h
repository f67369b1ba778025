/* A history record is an event of one member's history, in the form in which the other members copy it. It is a struct
 * event_record whose `origin` names its author.
 *
 * Each record has a key, and names the key of its author's previous record. Each status report has the key of the
 * sender's newest record. A member can therefore prove that it has all of another's records, without trusting a clock,
 * and although a member that loses its files begins to number its records again under the same name. */
#ifndef OC_SHARED_EVENTS_HISTORY_RECORD_H
#define OC_SHARED_EVENTS_HISTORY_RECORD_H

#include "shared/events/event_ring.h"

#define HISTORY_KEY_NONE 0 /* There is no such record. */
#define HISTORY_KEY_LOST 1 /* The author no longer has that record. */
/* The records share a connection with votes and heartbeats. */
#define HISTORY_RECORDS_PER_FETCH 64

/* Returns the key of a sealed event of a history. */
uint64_t history_key_of(const struct event_record *event);
/* Returns the sealed history record of a sealed event. */
struct event_record history_record_make(const struct event_record *event, const char *author, uint64_t previous_key);
/* Returns whether a record from another process or member is safe to store and to show. */
bool history_record_is_valid(const struct event_record *r);

/* Reads at most `max` records from `sequence` on, and returns their number. `author` names this member if `ring` is its
 * history, and is NULL if `ring` has copies. */
size_t history_records_read(const struct event_reader *ring, const char *author, uint64_t sequence, size_t max,
                            struct event_record *ret);

#endif
