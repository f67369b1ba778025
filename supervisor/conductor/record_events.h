/* Writes the conductor's events to the event record. events_record_changes finds changes of the state by itself; the
 * other functions are called when something happens. */
#ifndef OC_SUPERVISOR_CONDUCTOR_RECORD_EVENTS_H
#define OC_SUPERVISOR_CONDUCTOR_RECORD_EVENTS_H

#include "shared/events/event_record.h"
#include "supervisor/conductor/decide/decide.h"
#include "supervisor/conductor/sequencer/sequencer.h"

#include <stdbool.h>
#include <stdint.h>

struct conductor;

struct event_history {
    uint64_t last_state[EVENT_KIND_COUNT]; /* the last recorded state of each kind; 0: none */
    char leader_id[SERVER_ID_SIZE];        /* as last recorded */
    bool is_clock_wrong, waits_for_turn;   /* as last logged */
};

/* Records what changed since the last call. */
void events_record_changes(struct conductor *c);
/* Records a decision and its inputs. */
void events_note_decision(struct conductor *c, const struct decide_input *in, const struct decide_output *out);
/* A start, an adoption or a stop ended. */
void events_note_sequencer(struct conductor *c, enum event_kind kind, const struct outcome *o);
void events_note_transfer(struct conductor *c, const struct outcome *o);
/* The wait for another node to sequence after a handover has ended. */
void events_note_successor(struct conductor *c, const struct outcome *o);
void events_note_order(struct conductor *c, const struct order_command *m);
void events_note_repair(struct conductor *c, const struct msg_repair *m);
void events_note_head(struct conductor *c, const struct msg_head_event *m);
/* An operator's request to the supervisor, or its refusal. */
void events_note_request(struct conductor *c, const struct msg_admin *a);
void events_note_refusal(struct conductor *c, int rc, const char *text);
/* An operator's request to consensus, with its result. */
void events_note_admin(struct conductor *c, const struct msg_note *m);

#endif
