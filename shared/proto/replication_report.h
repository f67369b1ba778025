/* The part of a status report in which the leader says how well its log reaches each member. Only the leader can tell,
 * so every member takes these figures from the leader's report, including its own. They are shown to operators and
 * decide whether maintenance is safe. Elections, leases, ranking and evidence never read them. */
#ifndef OC_SHARED_PROTO_REPLICATION_REPORT_H
#define OC_SHARED_PROTO_REPLICATION_REPORT_H

#include "shared/base/time_limits.h"
#include "shared/proto/chain_facts.h"

#include <stdbool.h>
#include <stdint.h>

/* What TCP has measured on the way from the leader to one member. */
struct link_quality {
    uint16_t round_trip_ms;
    uint16_t loss_per_10000; /* How many of the recently sent packets had to be sent again. */
};

struct member_replication {
    uint64_t id;     /* The member's Raft ID, or 0 in an unused slot. */
    uint32_t lag_ms; /* The log lag: how long ago the oldest entry that the member lacks was committed. */
    struct link_quality link;
};

/* All zero unless the sender leads. */
struct replication_report {
    uint64_t slow_commit_ms; /* While commits are slow (rules/slow_commits.h), how long the last slow one took. */
    struct member_replication members[CLUSTER_SERVERS_MAX];
};

static inline bool replication_lags(uint64_t lag_ms)
{
    return lag_ms > LIMIT_LOG_LAG_MS;
}

#endif
