/* Which symptoms are expected during a halt or a drain, while the chain catches up afterwards, and while an op-node is
 * down. The checks do not report these as faults. */
#ifndef OC_RPCD_FINDINGS_EXPECTED_SYMPTOMS_H
#define OC_RPCD_FINDINGS_EXPECTED_SYMPTOMS_H

#include "rpcd/report/conductor_status.h"

/* The health checks that fail merely because the newest block is old. rollup-boost checks the age of its head, too. */
#define HEALTH_BITS_OF_AGE                                                                                             \
    (HEALTH_BIT(HEALTH_UNSAFE_LAG) | HEALTH_BIT(HEALTH_SAFE_LAG) | HEALTH_BIT(HEALTH_BOOST_PARTIAL) |                  \
     HEALTH_BIT(HEALTH_BOOST_UNHEALTHY))

/* Counts the voters other than witnesses. */
struct sequencer_counts {
    unsigned drained, undrained;
    unsigned available; /* undrained, reporting, not stopped, and with a running op-node */
    unsigned paused;    /* of those available */
};

struct sequencer_counts expected_count_sequencers(const struct conductor_status *s);
/* Whether the chain is stalled only because every available sequencer is drained. */
bool expected_stall_by_drain(const struct conductor_status *s);
/* Whether no blocks are due, because of a halt or of drains. */
bool expected_no_blocks(const struct conductor_status *s);
/* Whether the consensus head is old enough for a stall, provided that blocks are due. */
bool expected_block_is_overdue(const struct conductor_status *s);
/* Whether an old head on this member only means that the leader is still building the blocks that it missed. */
bool expected_catch_up(const struct conductor_status *s, const struct member_status *m);
/* Whether the member's op-node does not answer, so that all its heads are those of its last answer. */
bool expected_stale_heads(const struct member_status *m);
/* Whether the member is ready, or would be without a halt, a drain or a catch-up. */
bool expected_ready(const struct conductor_status *s, const struct member_status *m);

#endif
