/* Decides the colours and words that the status page shows for members, figures, processes and events, so that its
 * script needs no rule or threshold of its own. A `level` is "good", "warn", "bad", "lead" (leadership has moved), or
 * "" for no colour. */
#ifndef OC_RPCD_STATUS_PAGE_DISPLAY_H
#define OC_RPCD_STATUS_PAGE_DISPLAY_H

#include "rpcd/findings/verdict.h"
#include "rpcd/status/text_buffer.h"
#include "shared/events/event_ring.h"

#define PAGE_EVENTS_SHOWN 60

/* Writes the object `display` of /status.json. Its lists `members` and `processes` have the order of the status.
 * `events` may be NULL. */
void display_put_json(const struct conductor_status *s, const struct doctor_report *r, enum verdict_level level,
                      const struct event_reader *events, struct text *out);

#endif
