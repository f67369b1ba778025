/* Finds and describes the cause of an election or a stall. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONDUCTOR_INCIDENT_STALL_AND_ELECTION_CAUSE_H
#define OC_SUPERVISOR_CONDUCTOR_INCIDENT_STALL_AND_ELECTION_CAUSE_H

#include "shared/proto/messages_common.h"
#include "shared/proto/status_report.h"

#include <stdbool.h>
#include <stddef.h>

#define CAUSE_TEXT_SIZE 224

/* What happened to a leader. All zero means that the cause is unknown. */
struct cause {
    char leader[SERVER_ID_SIZE];
    enum election_cause election; /* How it lost leadership, or ELECTION_UNKNOWN if it still led. */
    struct leader_state state;
};

/* Returns the fault in a leader's status report that keeps it from committing blocks, or all zero if there is none. A
 * stale head is the result of a stall, and a low peer count stops no block, so such faults do not count. */
struct leader_state cause_find_fault(const struct msg_status_report *report);

/* Returns the reason that corresponds to the result of a leader's attempt, or LEADER_REASON_NONE if it has none. */
enum leader_reason cause_of_attempt(enum attempt_result result);

/* Returns the stable name of the cause for programs, such as "leader_silent". */
const char *cause_name(const struct cause *cause);
/* Writes the cause for operators, such as "seq-1 transferred leadership: an operator requested it". */
void cause_describe(const struct cause *cause, char ret[CAUSE_TEXT_SIZE]);
/* Returns whether an election had this cause because the leader or one of its clients crashed or hung. */
bool cause_is_failure(const struct cause *cause);
/* Returns whether an operator or the start of the cluster was the cause, so that nothing has gone wrong. */
bool cause_is_planned(const struct cause *cause);

#endif
