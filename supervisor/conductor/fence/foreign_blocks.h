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
    uint64_t ours_until_ns; /* Until this time, a new block may be a member's, and is not counted as foreign. */
    uint64_t first_ns;      /* When the current uninterrupted series of foreign blocks began. */
    uint64_t last_ns;       /* When the last foreign block arrived, or 0 if none has. */
    uint64_t last_number;   /* The number of the last foreign block. */
};

/* Notes op-node's unsafe head (`number`) and the highest block that op-node has derived from L1 (`derived`). Derived
 * blocks are never foreign, because op-node creates them without any sequencer when the sequencing window expires.
 * `is_ours` says that a member may be sequencing. */
void foreign_blocks_observe(struct foreign_blocks *b, uint64_t now_ns, uint64_t number, uint64_t derived, bool is_ours);
/* Returns whether the foreign blocks show that a sequencer outside the cluster is running now. */
bool foreign_blocks_show_split_brain(const struct foreign_blocks *b, uint64_t now_ns);
/* Returns the time at which op-node will have been observed for LIMIT_QUIET_MS without a foreign block. If op-node has
 * not been observed yet, the period counts from `from_ns`. */
uint64_t foreign_blocks_quiet_ns(const struct foreign_blocks *b, uint64_t from_ns);

#endif
