/* What this node reports about itself for the ranking (ranking.h). Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_STATUS_REPORT_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_STATUS_REPORT_H

#include "supervisor/conductor/decide/assessment.h"

/* How a leader ranks itself. */
struct rank status_report_own_rank(const struct situation *s, const struct assessment *a);
/* Fills in the readiness, the inputs of the ranking and of the failover policy, and the turn in an election. */
void status_report_fill_ranking(const struct situation *s, const struct assessment *a,
                                struct msg_status_report *report);

#endif
