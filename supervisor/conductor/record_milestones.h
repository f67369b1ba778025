/* Records the milestones of the history: changes that do no harm by themselves (shared/events/event_record.h). */
#ifndef OC_SUPERVISOR_CONDUCTOR_RECORD_MILESTONES_H
#define OC_SUPERVISOR_CONDUCTOR_RECORD_MILESTONES_H

#include "supervisor/conductor/incident/member_changes.h"
#include "supervisor/conductor/incident/milestone_repeats.h"

struct conductor;

/* The `code` of a milestone about a version. History files store these values. */
enum program { PROGRAM_CONDUCTOR, PROGRAM_CONSENSUS_CLIENT, PROGRAM_EXECUTION_CLIENT, PROGRAM_COUNT };

struct milestones {
    struct milestone_repeats repeats;
    struct member_changes members;
    uint64_t chain_time_s;                   /* The forks up to this timestamp are behind this node, or 0. */
    char versions[PROGRAM_COUNT][TEXT_SIZE]; /* The text of the newest record of each program's version, or "". */
    bool has_run_before;
};

/* Returns a milestone with a formatted text. `by` names the caller, or is "". */
struct event_record milestone_make(const char *subject, const char *by, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Records the milestone, unless it repeats so often that it would push other records out of the history. */
void milestones_put(struct conductor *c, struct event_record *r);
/* Records each change of members, hard fork and change of version since the last call. */
void milestones_record_changes(struct conductor *c);

#endif
