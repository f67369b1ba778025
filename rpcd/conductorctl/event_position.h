/* Tracks how far one node's event history has been read, also across restarts of that node. */
#ifndef OC_RPCD_CONDUCTORCTL_EVENT_POSITION_H
#define OC_RPCD_CONDUCTORCTL_EVENT_POSITION_H

#include "rpcd/status_reader/json_field.h"

/* The maximum number of events that rpcd returns in one answer. */
#define EVENT_PAGE_LIMIT "1000"

struct event_position {
    bool is_known;
    uint64_t last; /* The sequence number of the last event printed. */
    uint64_t run;  /* The run of op-conductor that sent the last answer. Each start begins a new run. */
};

enum events_progress {
    EVENTS_COMPLETE,
    EVENTS_MORE,      /* The node has newer events than those in this answer. */
    EVENTS_ASK_AGAIN, /* The node has restarted and reuses sequence numbers. Discard this answer and ask again. */
};

/* Advances the position past the events in `result`, an answer of conductor_events. */
enum events_progress event_position_advance(struct event_position *p, const cJSON *result);

#endif
