/* The part of a status report in which the leader says how well its log reaches each member. Only the leader can tell,
 * so every member takes these figures from the leader's report, including its own. They are shown to operators, decide
 * whether maintenance is safe, and order equally eligible transfer targets. Elections, leases and evidence never read
 * them. */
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

/* All zero unless the network has recently made the sender's commits slow (consensus/rules/slow_commits.h). */
struct slow_commit_report {
    uint32_t took_ms;       /* How long the last slow commit took. */
    uint32_t has_timed_out; /* One of the recent commits has failed at its deadline. */
};

struct replication_report {
    /* A former leader still reports this, because slow commits cause failovers, and their cause remains. */
    struct slow_commit_report slow_commits;
    struct member_replication members[CLUSTER_SERVERS_MAX]; /* All zero unless the sender leads. */
};

static inline bool replication_lags(uint64_t lag_ms)
{
    return lag_ms > LIMIT_LOG_LAG_MS;
}

#endif
