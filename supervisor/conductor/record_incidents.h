/* Explains stalls and elections: passes the facts to incident/, and turns its results into events, log lines, metrics
 * and a part of the status report. */
#ifndef OC_SUPERVISOR_CONDUCTOR_RECORD_INCIDENTS_H
#define OC_SUPERVISOR_CONDUCTOR_RECORD_INCIDENTS_H

#include "supervisor/conductor/incident/sequencer_change.h"
#include "supervisor/conductor/incident/stall.h"
#include "supervisor/conductor/incident/stall_series.h"
#include "supervisor/conductor/observe/block_time.h"

struct conductor;

struct incidents {
    struct stall stall;
    struct stall_series series;
    struct builder builder;
    struct block_time block_time;     /* According to the committed blocks. */
    struct cause elected;             /* Why this node last became the leader in place of another. */
    char last_leader[SERVER_ID_SIZE]; /* The last leader, not counting this node before it has applied its log. */
    struct leader_state transfer;     /* Why this node is transferring leadership, or has just done so. */
    uint8_t cluster_id[8];            /* The cluster to which the log entries in `stall` belong. */
    enum commit_refusal refusal;      /* Why this node last turned a commit away, and when. */
    int64_t refused_ms;
    uint64_t future_blocks_total;
    int64_t following_since_ms; /* The last time at which no other member was known to lead. */
};

/* Returns why this node knows no leader, or why it was elected. Call this before incidents_record(). */
struct cause incidents_find_election_cause(const struct conductor *c);
/* Returns the age of a block's timestamp, or 0 if that is unknown. */
uint64_t incidents_find_block_age_ms(const struct conductor *c, uint64_t number);
/* Notes that rpcd has turned a commit away. `refusal` is an enum commit_refusal. */
void incidents_note_refusal(struct conductor *c, uint64_t refusal);
/* Records a change of sequencer, and a stall that has ended or is lasting. */
void incidents_record(struct conductor *c);
/* Returns this node's part of the status report, without `head` and `age_ms`. */
struct incident_report incidents_make_report(struct conductor *c);
/* Adds `head` and `age_ms` to a report that is about to be sent. They change all the time, which must not cause extra
 * reports. */
void incidents_stamp_report(const struct conductor *c, struct incident_report *r);

#endif
