/* Records the conductor's events, which `conductorctl events` shows. events_record_changes() detects state changes by
 * comparison with the last recorded state. Each events_note_*() function records one occurrence that its caller
 * reports. */
#ifndef OC_SUPERVISOR_CONDUCTOR_RECORD_EVENTS_H
#define OC_SUPERVISOR_CONDUCTOR_RECORD_EVENTS_H

#include "shared/events/event_record.h"
#include "supervisor/conductor/decide/decide.h"
#include "supervisor/conductor/sequencer/sequencer.h"

#include <stdbool.h>
#include <stdint.h>

struct conductor;

struct event_history {
    /* The wall clock minus the monotonic time, if a history record was made before a majority had confirmed a time. */
    int64_t assumed_lead_ms;
    /* The last recorded state for each kind of event, encoded as a number for comparison, or 0 if there is none. */
    uint64_t last_state[EVENT_KIND_COUNT];
    char leader_id[SERVER_ID_SIZE]; /* The leader named in the last leadership event. */
    uint64_t fresh_ns;              /* The last time at which COND_STALE_HEAD did not hold. */
    /* Whether the log has already reported that this machine's clock is wrong, and that the sequencer start in a new
     * cluster is delayed (WAIT_TURN). Each is cleared when that state ends. */
    bool is_clock_wrong, waits_for_turn;
};

/* Records an event in the current term. */
void events_put(struct conductor *c, struct event_record *r);
/* Records a MILESTONE_CLOCK if one is due. */
void events_correct_times(struct conductor *c);
/* Records an event for each change of leadership, membership, reachability, health, readiness, sequencer state or
 * commit permit since the last call. */
void events_record_changes(struct conductor *c);
/* Records a decision and its inputs. */
void events_note_decision(struct conductor *c, const struct decide_input *in, const struct decide_output *out);
/* Records the result of starting or stopping the sequencer, or of accepting one that was already running. */
void events_note_sequencer(struct conductor *c, enum event_kind kind, const struct outcome *o);
void events_note_transfer(struct conductor *c, const struct outcome *o);
/* Records whether another node began to sequence in time after a stopping conductor transferred leadership. */
void events_note_successor(struct conductor *c, const struct outcome *o);
void events_note_repair(struct conductor *c, const struct msg_repair *m);
void events_note_head(struct conductor *c, const struct msg_head_event *m);

#endif
