/* GET /events: what the status page shows, as server-sent events. Each has one JSON value:
 *
 *   reset    {}; comes first: forget what an earlier connection has brought
 *   status   the summary of status_page.h, and `viewers`; when leadership or readiness change, and once a second
 *   events   as conductor_events
 *   commits  [[sequence, block number, time_ms, took_us, ok], …] that this node has answered
 *
 * A viewer that does not read is cut off. Nothing runs while there is none. */
#ifndef OC_RPCD_STATUS_PAGE_EVENT_STREAM_H
#define OC_RPCD_STATUS_PAGE_EVENT_STREAM_H

#include "rpcd/status/status.h"
#include "shared/http/server.h"

#define EVENT_STREAM_PATH "/events"
#define EVENT_STREAM_TYPE "text/event-stream"
#define EVENT_STREAM_VIEWERS_MAX 16

struct event_stream {
    const struct status *status;
    uv_timer_t timer;
    struct http_request *viewers[EVENT_STREAM_VIEWERS_MAX];
    unsigned viewer_count;
    /* what all viewers have got: */
    uint64_t event_sequence, commit_sequence, status_ms;
    uint32_t roles_crc, heads_crc;
};

void event_stream_init(struct event_stream *s, uv_loop_t *loop, const struct status *status);
/* Answers with the stream, or with 503 if there are too many viewers. */
void event_stream_serve(struct event_stream *s, struct http_request *req);

#endif
