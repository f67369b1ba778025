/* Determines which symptoms are expected during a halt or a drain, while the chain catches up afterwards, and while an
 * op-node is down. The checks do not report expected symptoms as faults. */
#ifndef OC_RPCD_FINDINGS_EXPECTED_SYMPTOMS_H
#define OC_RPCD_FINDINGS_EXPECTED_SYMPTOMS_H

#include "rpcd/status_reader/conductor_status.h"

/* The health checks that fail merely because the newest block is old. They include the check of rollup-boost, because
 * rollup-boost's own health depends on the age of the newest block. */
#define HEALTH_BITS_OF_AGE                                                                                             \
    (HEALTH_BIT(HEALTH_UNSAFE_LAG) | HEALTH_BIT(HEALTH_SAFE_LAG) | HEALTH_BIT(HEALTH_BOOST_PARTIAL) |                  \
     HEALTH_BIT(HEALTH_BOOST_UNHEALTHY))

/* The numbers of voters in each state, not counting witnesses. */
struct sequencer_counts {
    unsigned drained, undrained;
    unsigned available; /* Undrained voters that send status reports, are not stopped, and have a running op-node. */
    unsigned paused;    /* Available voters that are paused. */
};

struct sequencer_counts expected_count_sequencers(const struct conductor_status *s);
/* Returns whether the chain is stalled only because every voter that could sequence is drained. */
bool expected_stall_by_drain(const struct conductor_status *s);
/* Returns whether the chain is expected to produce no blocks, because it is halted, its sequencers are drained, or its
 * genesis time has not come. */
bool expected_no_blocks(const struct conductor_status *s);
bool expected_other_conductor(const struct conductor_status *s);
/* Returns whether the consensus head has been unchanged for long enough to indicate a stall. Halts and drains are not
 * considered, so callers also check expected_no_blocks. */
bool expected_block_is_overdue(const struct conductor_status *s);
/* Returns whether the member's stale head only means that the leader is still building the blocks missed during a halt
 * or stall. */
bool expected_catch_up(const struct conductor_status *s, const struct member_status *m);
/* Returns whether the member's op-node is down or hangs, so that its reported heads are outdated. */
bool expected_outdated_heads(const struct member_status *m);
/* Returns whether the op-nodes' heads come from L1, because the sequencing window has expired. Each op-node then
 * replaces its blocks at another moment, so a head that is behind or on another branch is no fault of that member. */
bool expected_derived_heads(const struct conductor_status *s);
/* Returns whether the member is ready, or is unready only for an expected reason: a halt, a drain, an expired
 * sequencing window, or a head that is stale while the leader builds the blocks missed during a halt or stall. */
bool expected_ready(const struct conductor_status *s, const struct member_status *m);
/* Returns whether op-node has received blocks from a sequencer outside the cluster during an ordered halt. */
bool expected_blocks_despite_halt(const struct conductor_status *s);

#endif
