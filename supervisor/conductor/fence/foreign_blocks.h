/* Detects foreign blocks from the changes of op-node's unsafe head. A block is foreign if a sequencer outside this
 * cluster has built it. The functions change only struct foreign_blocks. */
#ifndef OC_SUPERVISOR_CONDUCTOR_FENCE_FOREIGN_BLOCKS_H
#define OC_SUPERVISOR_CONDUCTOR_FENCE_FOREIGN_BLOCKS_H

#include <stdbool.h>
#include <stdint.h>

struct foreign_blocks {
    uint64_t since_ns;      /* When op-node's head was first observed, or 0 if it has not been yet. */
    uint64_t number;        /* The highest unsafe head that op-node has had. */
    uint64_t moved_ns;      /* When any sequencer's block last raised `number`, or 0 if none has. */
    uint64_t moving_ns;     /* When the current series of such blocks began. */
    uint64_t ours_until_ns; /* Until this time, a new block may be a member's, so it is no sign of a split brain. */
    uint64_t first_ns;      /* When the current series of blocks from outside the cluster began. */
    uint64_t last_ns;       /* When the last block from outside the cluster arrived, or 0 if none has. */
    uint64_t last_number;   /* The number of the last block from outside the cluster. */
};

/* Checks whether op-node's unsafe head (`number`) has risen by a block from outside the cluster. `derived` is the
 * highest block that op-node has derived from L1. Derived blocks never count, because op-node creates them without any
 * sequencer when the sequencing window expires. `is_ours` says that a member of this cluster may be sequencing. */
void foreign_blocks_observe(struct foreign_blocks *b, uint64_t now_ns, uint64_t number, uint64_t derived, bool is_ours);
/* Returns whether a sequencer outside the cluster is running now, judging by the blocks that op-node has received. */
bool foreign_blocks_show_split_brain(const struct foreign_blocks *b, uint64_t now_ns);
/* Returns whether any sequencer is running now, in or outside the cluster. */
bool foreign_blocks_are_arriving(const struct foreign_blocks *b, uint64_t now_ns);
/* Returns the time at which op-node will have been observed for LIMIT_QUIET_MS without a block from outside the
 * cluster. If op-node has not been observed yet, the period counts from `from_ns`. */
uint64_t foreign_blocks_quiet_ns(const struct foreign_blocks *b, uint64_t from_ns);

#endif
