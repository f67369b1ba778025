/* Watches op-node's head for the blocks of a rival: a sequencer of the same chain that no member runs. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_FENCE_FOREIGN_BLOCKS_H
#define OC_SUPERVISOR_CONDUCTOR_FENCE_FOREIGN_BLOCKS_H

#include <stdbool.h>
#include <stdint.h>

struct foreign_blocks {
    uint64_t since_ns;      /* when the watch began; 0: not yet */
    uint64_t number;        /* op-node's highest head */
    uint64_t moved_ns;      /* when `number` last rose, whoever built the block; 0: never */
    uint64_t ours_until_ns; /* until then, a member's last blocks may still arrive */
    uint64_t first_ns;      /* when foreign blocks began to arrive without a long pause */
    uint64_t last_ns;       /* when the last foreign block arrived; 0: never */
    uint64_t last_number;   /* of that block */
};

/* Notes op-node's unsafe head, and how far it has derived the chain from L1. Derived blocks have no sequencer: op-node
 * makes them by itself when the sequencing window has expired. is_ours: a member may be sequencing. */
void foreign_blocks_observe(struct foreign_blocks *b, uint64_t now_ns, uint64_t number, uint64_t derived, bool is_ours);
/* Whether they show that a rival runs. */
bool foreign_blocks_show_split_brain(const struct foreign_blocks *b, uint64_t now_ns);
/* When op-node has been watched for long enough without one. The watch begins at from_ns if it has not begun yet. */
uint64_t foreign_blocks_quiet_ns(const struct foreign_blocks *b, uint64_t from_ns);

#endif
