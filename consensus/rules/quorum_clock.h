/* Compares a block's timestamp with the voters' wall clocks. A sequencer whose clock is ahead immediately builds all
 * blocks up to the time on that clock. If those blocks were committed, the chain would stall until the real time has
 * caught up. */
#ifndef OC_CONSENSUS_RULES_QUORUM_CLOCK_H
#define OC_CONSENSUS_RULES_QUORUM_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

struct voter_clock {
    uint64_t wall_ms; /* The wall clock in the voter's last status report, or 0 if unknown. */
    uint64_t age_ms;  /* The time since that report arrived, without its time in transit, or UINT64_MAX if none has. */
    /* The time since this node sent the newest request that the voter has answered. Answers and status reports use the
     * same connection, so the voter's last report cannot have been in transit for longer than this. */
    uint64_t round_trip_age_ms;
    bool is_confirmed; /* The voter reports that its clock agrees with those of the members that it reaches. */
};

/* Returns the current wall-clock time according to a quorum. The quorum's clocks must agree within LIMIT_CLOCK_SKEW_MS,
 * and the latest of them is returned. Of several quorums, the earliest counts, so that one clock which is a little fast
 * admits no block that gossip drops. Returns 0 if no quorum agrees. `voters` must list all configured voters. */
uint64_t quorum_clock_find_ms(const struct voter_clock *voters, unsigned count);
bool quorum_clock_is_future(uint64_t quorum_ms, uint64_t timestamp_s);

#endif
