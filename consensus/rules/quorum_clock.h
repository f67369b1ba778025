/* Compares a block's timestamp with the voters' wall clocks. A sequencer with a fast clock builds all blocks up to its
 * own time at once. If those blocks were committed, the chain would stall until the real time has caught up. */
#ifndef OC_CONSENSUS_RULES_QUORUM_CLOCK_H
#define OC_CONSENSUS_RULES_QUORUM_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

struct voter_clock {
    uint64_t wall_ms; /* The wall clock in the voter's last status report, or 0 if unknown. */
    uint64_t age_ms;  /* The time since that report arrived, which excludes its time in transit. */
    /* The time since this node sent the newest request that the voter has answered. Status reports use the same
     * connection as the answers, so this age bounds their time in transit. */
    uint64_t round_trip_age_ms;
};

/* Returns the latest clock in any quorum whose clocks agree within LIMIT_CLOCK_SKEW_MS, or 0 if there is no such
 * quorum. `voters` must list all configured voters. */
uint64_t quorum_clock_find_ms(const struct voter_clock *voters, unsigned count);
bool quorum_clock_is_future(uint64_t quorum_ms, uint64_t timestamp_s);

#endif
