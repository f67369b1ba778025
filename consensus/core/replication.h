/* Reads the leader's replication report (shared/proto/replication_report.h). */
#ifndef OC_CONSENSUS_CORE_REPLICATION_H
#define OC_CONSENSUS_CORE_REPLICATION_H

#include "shared/proto/member_fault.h"

struct core;

/* Gets the current leader's last report, which is all zeros without a leader. The report counts however old it is,
 * because a link that delays the log delays the reports too. */
void replication_get_report(const struct core *core, uint64_t now_ms, struct replication_report *ret_report);
/* Returns the member's part of the report, or all zeros if there is none. */
struct member_replication replication_find_member(const struct replication_report *report, uint64_t id);
/* Returns why the member does not work. It counts as reachable if it has been in contact since `since_ms`. */
enum member_fault replication_find_fault(const struct core *core, uint64_t id, uint64_t since_ms, uint64_t now_ms);

#endif
