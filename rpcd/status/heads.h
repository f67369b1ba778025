/* Derives lags, forks and block ages from the heads that op-nodes report, for the status and the metrics. All functions
 * are pure. */
#ifndef OC_RPCD_STATUS_HEADS_H
#define OC_RPCD_STATUS_HEADS_H

#include "shared/shm/page_members.h"

#include <stdbool.h>
#include <stdint.h>

/* Returns false for an all-zero block ID, with which op-node reports that it has no such block yet. */
bool heads_is_known(const struct block_id *block);

/* heads_safe_lag_s and heads_l1_lag_s return 0 while op-node is unreachable or has not reported the block in
 * question. */

/* Returns how much older the safe head is than the unsafe head. This lag does not grow while no blocks are built. */
uint64_t heads_safe_lag_s(const struct msg_health *h);
/* Returns the age of the newest L1 block that op-node knows. */
uint64_t heads_l1_lag_s(const struct msg_health *h, uint64_t wall_s);

/* Returns whether the member's op-node is on another branch than the leader's op-node. That is the case if the member's
 * readiness reason says so. It is also the case if the two op-nodes have different blocks at the same height, either as
 * their safe heads or as the L1 origins of their unsafe heads. */
bool heads_are_forked(const struct page_consensus *c, const struct page_server *member);

/* Returns whether an op-node that has run for `uptime_ms` is still reading the L1 blocks that another member has
 * passed. It builds no block while it derives their batches, and its first blob also makes it load the KZG setup for
 * seconds. It should therefore not be handed leadership yet. Those batches come first, so the answer is soon false in
 * any case. */
bool heads_reread_l1(const struct page_consensus *c, const struct msg_health *h, uint64_t uptime_ms);

struct endpoint_lag {
    uint64_t blocks, seconds;
};

/* Returns how far the member's L1 endpoint is behind the newest L1 block that any endpoint or op-node of this chain
 * reports. The lag is 0 if the member's endpoint does not answer or its status report is stale. */
struct endpoint_lag heads_endpoint_lag(const struct page_consensus *c, const struct page_server *member);
/* heads_gossip returns whether the leader's blocks arrive over P2P, according to the member's status report. It returns
 * GOSSIP_UNKNOWN if the report is about another term. heads_timeouts returns how many leaders have been replaced for
 * missing the progress deadline on the current consensus head, or 0 if the report is about another head. */
enum gossip_state heads_gossip(const struct page_consensus *c, const struct page_server *member);
uint64_t heads_timeouts(const struct page_consensus *c, const struct page_server *member);
/* Returns the result of the member's attempt in the newest round of failover that any member reports. */
enum attempt_result heads_attempt(const struct page_consensus *c, const struct page_server *member);
/* Returns the age of the consensus head. This is the time since the head last changed, which a restart of consensus
 * resets. If the block is also op-node's unsafe head and its timestamp gives a greater age, that age is returned
 * instead. */
uint64_t heads_block_age_ms(const struct page_consensus *p, const struct msg_health *h, uint64_t mono_ms,
                            uint64_t wall_ms);

#endif
