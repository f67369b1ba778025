/* Reads the members' status reports on the consensus page. The supervisor and rpcd share these functions, so that
 * decisions and the status rest on the same reports. */
#ifndef OC_SHARED_SHM_PAGE_MEMBERS_H
#define OC_SHARED_SHM_PAGE_MEMBERS_H

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/proto/member_fault.h"
#include "shared/shm/page_contents.h"

/* Visits every server of the consensus page, replicas included. */
#define FOR_EACH_PAGE_SERVER(s, page)                                                                                  \
    for (const struct page_server *(s) = (page)->servers; (s) < (page)->servers + (page)->server_count; (s)++)

/* Returns whether the member's status report is recent, and its op-node is not on another chain. */
static inline bool heads_are_usable(const struct page_consensus *c, const struct page_server *member)
{
    return member->report_age_ms <= LIMIT_UNREACHABLE_MS && !chain_id_differs(&member->report.facts.chain, &c->chain);
}

static inline enum member_fault page_server_find_fault(const struct page_server *s)
{
    return member_find_fault(member_counts_as_reachable(s->is_connected != 0, s->contact_age_ms),
                             status_report_disk_hangs(&s->report), s->replication.lag_ms);
}

/* Returns the newest block that the member's op-node has derived from L1. */
static inline uint64_t heads_derived_number(const struct msg_status_report *r)
{
    return max_u64(r->safe_head.number, r->derivation.local_safe.number);
}

#endif
