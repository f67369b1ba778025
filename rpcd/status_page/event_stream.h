/* GET /events streams the contents of the status page as server-sent events. Each event carries one JSON value:
 *
 *   reset    {}. It comes first, and tells the viewer to drop the data from an earlier connection.
 *   status   The summary of status_page.h, plus `viewers`. It is sent on changes, and at least once a second.
 *   events   New events, in the format of conductor_events.
 *   commits  [[sequence, block number, time_ms, took_us, ok], …] for the commits that this node has answered.
 *
 * A viewer that does not read its stream is disconnected. No timer runs while there are no viewers. */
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
    /* The following fields describe what has already been sent to all viewers: the newest event and commit, the time of
     * the last status, and checksums of that status. */
    uint64_t event_sequence, commit_sequence, status_ms;
    uint32_t roles_crc, heads_crc;
};

void event_stream_init(struct event_stream *s, uv_loop_t *loop, const struct status *status);
/* Answers GET /events by starting a stream of server-sent events, or with status 503 if EVENT_STREAM_VIEWERS_MAX
 * streams are already open. */
void event_stream_serve(struct event_stream *s, struct http_request *req);

#endif
