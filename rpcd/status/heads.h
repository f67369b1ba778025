/* Derives lags, forks and block ages from the heads that op-nodes report, for the status and the metrics. All functions
 * are pure. */
#ifndef OC_RPCD_STATUS_HEADS_H
#define OC_RPCD_STATUS_HEADS_H

#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

/* Returns false for an all-zero block ID, with which op-node reports that it has no such block yet. */
bool heads_is_known(const struct block_id *block);

/* The two lag functions below return 0 while op-node is unreachable or lacks the head. */

/* Returns how much older the safe head is than the unsafe head. This lag does not grow while no blocks are built. */
uint64_t heads_safe_lag_s(const struct msg_health *h);
/* Returns the age of the newest L1 block that op-node knows. */
uint64_t heads_l1_lag_s(const struct msg_health *h, uint64_t wall_s);

/* Returns whether the member's op-node is on another branch than the leader's. That is so if the member says so in its
 * readiness reason, or if the two report different blocks at the same height as their safe head or as their unsafe
 * head's L1 origin. */
bool heads_are_forked(const struct page_consensus *c, const struct page_server *member);

struct endpoint_lag {
    uint64_t blocks, seconds;
};

/* Returns how far the member's L1 endpoint is behind the newest L1 block that any endpoint or op-node of this chain
 * reports. The lag is 0 if the member's endpoint does not answer or its status report is stale. */
struct endpoint_lag heads_endpoint_lag(const struct page_consensus *c, const struct page_server *member);
/* These return the gossip state that the member reports for the current term, and the missed progress deadlines that it
 * reports for the current consensus head. Reports about another term or head count as unknown and as 0. */
enum gossip_state heads_gossip(const struct page_consensus *c, const struct page_server *member);
uint64_t heads_timeouts(const struct page_consensus *c, const struct page_server *member);
/* Returns the age of the consensus head. A restart resets the time at which the head last changed, so the block's
 * timestamp is also used if op-node has the block. */
uint64_t heads_block_age_ms(const struct page_consensus *p, const struct msg_health *h, uint64_t mono_ms,
                            uint64_t wall_ms);

#endif
