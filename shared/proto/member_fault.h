/* Decides whether a member works, that is, whether its vote would help to commit a block now. This is the only
 * definition. Consensus guards drains and membership changes with it, and the status carries its result to
 * conductorctl, the status page and deploy. A member works even if it could not sequence. */
#ifndef OC_SHARED_PROTO_MEMBER_FAULT_H
#define OC_SHARED_PROTO_MEMBER_FAULT_H

#include "shared/proto/replication_report.h"

#include <stdbool.h>
#include <stdint.h>

/* Each fault causes the later ones, so only the first counts. */
enum member_fault { MEMBER_WORKS, MEMBER_UNREACHABLE, MEMBER_DISK_HANGS, MEMBER_LOG_LAGS, MEMBER_FAULT_COUNT };

static inline bool member_counts_as_reachable(bool is_connected, uint64_t contact_age_ms)
{
    return is_connected && contact_age_ms <= LIMIT_UNREACHABLE_MS;
}

/* `has_hung_disk` is from the member's last status report, and `log_lag_ms` from the leader. */
static inline enum member_fault member_find_fault(bool is_reachable, bool has_hung_disk, uint64_t log_lag_ms)
{
    if (!is_reachable)
        return MEMBER_UNREACHABLE;
    if (has_hung_disk)
        return MEMBER_DISK_HANGS;
    return replication_lags(log_lag_ms) ? MEMBER_LOG_LAGS : MEMBER_WORKS;
}

/* Returns a phrase that follows the member's name, or NULL if the member works. */
static inline const char *member_describe_fault(enum member_fault fault)
{
    static const char *const phrases[MEMBER_FAULT_COUNT] = {[MEMBER_UNREACHABLE] = "is unreachable",
                                                            [MEMBER_DISK_HANGS] = "has a disk that hangs",
                                                            [MEMBER_LOG_LAGS] = "lags behind the Raft log"};
    return phrases[fault];
}

#endif
