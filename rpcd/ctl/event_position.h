/* Pure: how far the event record of one node has been read. */
#ifndef OC_RPCD_CTL_EVENT_POSITION_H
#define OC_RPCD_CTL_EVENT_POSITION_H

#include "rpcd/fields/json_field.h"

/* rpcd's limit for one answer. */
#define EVENT_PAGE_LIMIT "1000"

struct event_position {
    bool is_known;
    uint64_t last; /* sequence number of the last event printed */
    uint64_t run;  /* which start of op-conductor it belongs to */
};

enum events_progress {
    EVENTS_COMPLETE,
    EVENTS_MORE,      /* there are newer ones */
    EVENTS_ASK_AGAIN, /* do not show this answer */
};

/* Takes a result of conductor_events. */
enum events_progress event_position_advance(struct event_position *p, const cJSON *result);

#endif
