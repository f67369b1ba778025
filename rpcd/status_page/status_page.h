/* The status page for browsers, which answers GET / if the client accepts text/html. Its script fetches the data as
 * JSON. Names and texts from other machines appear only in that JSON, never in the HTML. */
#ifndef OC_RPCD_STATUS_PAGE_STATUS_PAGE_H
#define OC_RPCD_STATUS_PAGE_STATUS_PAGE_H

#include "rpcd/status/status.h"
#include "rpcd/status_page/display.h"
#include "rpcd/status_page/event_stream.h"
#include "shared/http/server.h"

/* Returns whether the request is for the status page, one of its files, /status.json or the event stream. */
bool status_page_is_wanted(const struct http_request *req);
/* Answers a request for which status_page_is_wanted is true. */
void status_page_serve(const struct status *s, struct event_stream *stream, struct http_request *req);

/* Returns whether the request is for /history.json. */
bool status_page_wants_history(const struct http_request *req);

/* Opens a JSON object, which the caller closes, and writes these fields: time_ms, status (as conductor_status), level
 * ("good", "warn" or "bad"), verdict (a sentence), states and state_codes (one for each of status.servers),
 * next_step (doctor's most important finding, or null), ahead, display (display.h) and runbook_base_url. */
void status_page_put_summary(const struct status *s, struct text *out);

#endif
