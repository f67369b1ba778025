/* Judges how the chain stands on L1, from the heads that op-nodes report. Pure functions. */
#ifndef OC_RPCD_STATUS_HEADS_H
#define OC_RPCD_STATUS_HEADS_H

#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

/* All zero means that op-node has no such block, or none yet. */
bool heads_is_known(const struct block_id *block);

/* These answer 0 while op-node does not answer or lacks the head. */

/* How much older the safe head is than the unsafe head. Does not grow while no blocks are built. */
uint64_t heads_safe_lag_s(const struct msg_health *h);
/* Age of the newest L1 block that op-node knows. */
uint64_t heads_l1_lag_s(const struct msg_health *h, uint64_t wall_s);

/* Whether op-node of the member and that of the leader are on different branches: they name different blocks of one
 * height as their safe head, or as the L1 block on which their unsafe head builds. */
bool heads_are_forked(const struct page_consensus *c, const struct page_server *member);

struct endpoint_lag {
    uint64_t blocks, seconds;
};

/* How far the member's L1 endpoint is behind the newest L1 block that an endpoint or an op-node of this
 * chain reports. 0 unless it answers. */
struct endpoint_lag heads_endpoint_lag(const struct page_consensus *c, const struct page_server *member);
/* What the member reports about gossip in the current term, and about timeouts at the current consensus head. */
enum gossip_state heads_gossip(const struct page_consensus *c, const struct page_server *member);
uint64_t heads_timeouts(const struct page_consensus *c, const struct page_server *member);
/* The age of the cluster's newest block. After a restart, only op-node knows it, by the block's timestamp. */
uint64_t heads_block_age_ms(const struct page_consensus *p, const struct msg_health *h, uint64_t mono_ms,
                            uint64_t wall_ms);

#endif
