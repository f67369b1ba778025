/* Notices that op-nodes cannot follow consensus: a majority of them, or of their execution clients, refuse a block, so
 * nobody can take over from the leader. Or all have lost more blocks than consensus keeps, so nobody can lead. */
#ifndef OC_CONSENSUS_REQUESTS_REFUSED_BLOCK_H
#define OC_CONSENSUS_REQUESTS_REFUSED_BLOCK_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

struct leader_view;
struct node;

struct refused_block {
    struct block_id block;  /* the lowest one. All zero: none is refused */
    struct block_id parent; /* the head to go back to; all zero: no need */
    uint64_t since_ms, logged_ms;
    struct block_id highest; /* if all op-nodes are too far behind, the highest of their heads … */
    uint64_t highest_ms;     /* … and since when it has not changed */
};

/* Looks at the judge's verdict and at what the members report. The leader logs it. Call it several times a second. */
void refused_block_look(struct node *n, const struct leader_view *v, uint64_t now_ms);
/* Whether a majority has refused the block above this one long enough for --raft.drop-refused-blocks. */
bool refused_block_has_lasted(const struct node *n, const struct block_id *parent, uint64_t now_ms);
/* Whether an operator can go back to this block without giving up anything that an op-node can still use. */
bool refused_block_is_above(const struct node *n, const struct block_id *parent);

#endif
