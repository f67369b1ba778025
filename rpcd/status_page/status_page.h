/* The status page for browsers: the answer to GET / when the client accepts text/html. Its script polls /status.json.
 * Names and texts from other machines are only in that JSON, never in the HTML. */
#ifndef OC_RPCD_STATUS_PAGE_STATUS_PAGE_H
#define OC_RPCD_STATUS_PAGE_STATUS_PAGE_H

#include "rpcd/status/status.h"
#include "rpcd/status_page/event_stream.h"
#include "shared/http/server.h"

/* Whether the request is for the status page, for what it loads, or for the same as a stream. */
bool page_is_wanted(const struct http_request *req);
/* Answers a request that page_is_wanted. */
void page_serve(const struct status *s, struct event_stream *stream, struct http_request *req);

#define PAGE_EVENTS_SHOWN 60
/* Begins an object with time_ms, level ("good", "warn", "bad"), verdict (a sentence), states (a few words for each of
 * status.servers), status (as conductor_status) and next_step (doctor's: {severity, check, text, fix}, or null). The
 * caller closes it. */
void page_put_summary(const struct status *s, struct text *out);

#endif
