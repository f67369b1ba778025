/* Decides what op-batcher may load through this node while no sequencer runs. The functions are pure.
 *
 * With several URLs, op-batcher loads blocks only from a node that answers admin_sequencerActive with true. If nobody
 * does, the last acknowledged blocks miss their sequencing window, and op-node replaces them. So while an operator
 * keeps the chain from running, one node stands in for the sequencer until those blocks are safe.
 *
 * With a single URL, op-batcher never asks. A halt that withholds its blocks must therefore refuse to show them.
 *
 * The managed op-batcher calls only its own conductor, which serves it whether it leads or not. */
#ifndef OC_RPCD_STATUS_BATCHER_ACCESS_H
#define OC_RPCD_STATUS_BATCHER_ACCESS_H

#include "shared/shm/page_contents.h"

#include <stdbool.h>

/* Returns whether the member `self_id` stands in for the sequencer. That is the leader, unless its op-node lacks the
 * consensus head. Leadership does not move during a halt, so the first other voter that has that block then does it. */
bool batcher_access_stands_in(const struct page_consensus *c, const char *self_id);
/* Returns the newest block that the member `self_id` may show, which is UINT64_MAX unless a halt withholds blocks. */
uint64_t batcher_access_last_block(const struct page_consensus *c, const char *self_id);
/* Returns the newest block that the member `self_id` may show to its managed op-batcher. Its op-node gets blocks by
 * gossip even after the member was replaced as the holder, and its supervisor may be unable to act on that. A member
 * that hears of another holder therefore shows none, and one that hears of no sequencer stops at its consensus head. A
 * page that is not `is_fresh` hears nothing. */
uint64_t batcher_access_last_managed_block(const struct page_consensus *c, const char *self_id, bool is_fresh);

#endif
