/* Explains stalls and elections: passes the facts to incident/, and turns its results into events, log lines, metrics
 * and a part of the status report. */
#ifndef OC_SUPERVISOR_CONDUCTOR_RECORD_INCIDENTS_H
#define OC_SUPERVISOR_CONDUCTOR_RECORD_INCIDENTS_H

#include "supervisor/conductor/incident/stall.h"

struct conductor;

struct incidents {
    struct stall stall;
    char last_leader[SERVER_ID_SIZE]; /* The last leader, not counting this node before it has applied its log. */
    struct leader_state transfer;     /* Why this node is transferring leadership, or has just done so. */
    bool follows_failure;             /* The last change of leader was not planned. */
    int64_t following_since_ms;       /* The last time at which no other member was known to lead. */
};

/* Returns why this node knows no leader, or why it was elected. Call this before incidents_record(). */
struct cause incidents_find_election_cause(const struct conductor *c);
/* Records a stall that has ended or is lasting. */
void incidents_record(struct conductor *c);
/* Returns this node's part of the status report, without `head` and `age_ms`. */
struct incident_report incidents_make_report(struct conductor *c);
/* Adds `head` and `age_ms` to a report that is about to be sent. They change all the time, which must not cause extra
 * reports. */
void incidents_stamp_report(const struct conductor *c, struct incident_report *r);

#endif
