/* Builds the parts of this node's status report that the ranking (rank_candidates.h) and the failover policy use. The
 * functions have no side effects. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_STATUS_REPORT_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_STATUS_REPORT_H

#include "supervisor/conductor/decide/assessment.h"

/* Returns the rank that a leader gives itself, for comparison with a transfer target. */
struct rank status_report_own_rank(const struct situation *s, const struct assessment *a);
/* Fills in the readiness reason, the inputs of the ranking and of the failover policy, and the two fields that order
 * the candidates in an election (campaigns_later and priority). */
void status_report_fill_ranking(const struct situation *s, const struct assessment *a,
                                struct msg_status_report *report);

#endif
