/* Reads the leader's replication report (shared/proto/replication_report.h). */
#ifndef OC_CONSENSUS_CORE_REPLICATION_H
#define OC_CONSENSUS_CORE_REPLICATION_H

#include "shared/proto/replication_report.h"

struct core;

/* Gets the current leader's last report, which is all zeros without a leader. The report counts however old it is,
 * because a link that delays the log delays the reports too. */
void replication_get_report(const struct core *core, uint64_t now_ms, struct replication_report *ret_report);
/* Returns the member's part of the report, or all zeros if there is none. */
struct member_replication replication_find_member(const struct replication_report *report, uint64_t id);

#endif
