/* Describes an event in one English sentence. */
#ifndef OC_RPCD_STATUS_EVENT_SENTENCE_H
#define OC_RPCD_STATUS_EVENT_SENTENCE_H

#include "shared/events/event_record.h"

#include <stddef.h>

#define EVENT_SENTENCE_SIZE 1200

/* Writes the sentence, which omits the event's time and duration. It is truncated if `size` is too small. */
void event_sentence_make(const struct event_record *r, char *ret, size_t size);

#endif
