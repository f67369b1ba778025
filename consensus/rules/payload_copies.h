/* Counts the copies of the payloads of unsafe blocks, and chooses from whom a missing one is fetched.
 *
 * Raft puts each block on a quorum once. It does not keep it there, because a member that installs a snapshot lacks the
 * older payloads, and votes long before it has fetched them. Replacing the members one by one could thus lose every
 * copy. The rule is therefore: no planned step may leave an unsafe payload with fewer than a quorum of voters, if
 * waiting would prevent that.
 *
 * Waiting helps only if a reachable member has the payload, and a reachable voter lacks it and has room for it. So a
 * dead voter, an adopted block, an evicted payload and a lost one hold nothing up. A block above a member's consensus
 * head counts as held by that member, because the Raft log delivers it, and the log lag has its own checks.
 */
#ifndef OC_CONSENSUS_RULES_PAYLOAD_COPIES_H
#define OC_CONSENSUS_RULES_PAYLOAD_COPIES_H

#include "shared/proto/payload_report.h"

#include <stdbool.h>

struct payload_holder {
    uint64_t id; /* The member's Raft ID. */
    bool is_self, is_voter;
    struct payload_holdings holdings;
};

struct payload_holders {
    unsigned voters; /* All configured voters, reachable or not. */
    unsigned count;  /* The reachable members, including this one. */
    struct payload_holder of[CLUSTER_SERVERS_MAX];
    uint64_t unsafe_from; /* The oldest block of the block index that is above the safe mark. */
    /* The oldest block of the block index. It has no payload if the cluster has adopted it. */
    uint64_t indexed_from;
};

/* Records missing payloads above all recorded ones. If no slot is left, the two neighbours that span the fewest blocks
 * become one mixed gap. Nothing waits for a mixed gap, so a large one must stay exact. */
void payload_gaps_append(struct payload_gaps *gaps, struct block_range blocks);
/* Returns the highest block up to `limit` that is in a gap, or 0 if there is none. */
uint64_t payload_gaps_last(const struct payload_gaps *gaps, uint64_t limit);

struct payload_copies payload_copies_count(const struct payload_holders *holders);
/* Returns the payloads that must be fetched before the member `id` is removed, or demoted if is_demotion is set.
 * *ret_fetcher_id receives a voter that lacks the first of them. */
struct block_tally payload_copies_find_needed(const struct payload_holders *holders, uint64_t id, bool is_demotion,
                                              uint64_t *ret_fetcher_id);
/* Returns the block up to which no member has the unsafe payloads because of retention caps, or 0. Those are the other
 * voters' caps, or this member's own if it has reached it: 0.6.0 has kept no record of what it evicted. */
uint64_t payload_copies_find_evicted(const struct payload_holders *holders, bool is_at_cap);

struct fetch_plan {
    uint64_t member_id; /* 0 if no source has a payload that this member wants. */
    struct block_range blocks;
    bool is_mixed; /* This member has some of them already. */
};
/* Returns the lowest run of blocks, from `from` on, that `own` wants and that one of the members in `source_ids` has.
 * The earlier of two sources is preferred. */
struct fetch_plan payload_copies_plan_fetch(const struct payload_holders *holders, const struct payload_holdings *own,
                                            const uint64_t *source_ids, unsigned source_count, uint64_t from);

#endif
