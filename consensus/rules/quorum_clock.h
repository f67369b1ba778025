/* Compares a block's timestamp with the voters' wall clocks. A sequencer with a fast clock builds all blocks up to its
 * own time at once. If they were committed, the chain would stall until that time has come. Pure. */
#ifndef OC_CONSENSUS_RULES_QUORUM_CLOCK_H
#define OC_CONSENSUS_RULES_QUORUM_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

struct voter_clock {
    uint64_t wall_ms; /* from its last status report; 0: unknown */
    uint64_t age_ms;  /* of that report, without the time that it spent in transit */
    /* How long ago the newest request that the voter has answered was sent. Reports use the same connection as the
     * answers, so this limits their time in transit. */
    uint64_t round_trip_age_ms;
};

/* `voters` lists all configured voters. Returns the latest clock of any quorum whose clocks agree, or 0 if there is no
 * such quorum. */
uint64_t quorum_clock_find_ms(const struct voter_clock *voters, unsigned count);
bool quorum_clock_is_future(uint64_t quorum_ms, uint64_t timestamp_s);

#endif
