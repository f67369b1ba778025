/* Finds holes: committed blocks that no follower has received by gossip. A node without a conductor stalls at a hole
 * until it gets the block from an execution peer or from L1. The functions change only struct holes.
 *
 * No RPC shows how op-node received a block, so each member infers that from its replays. It reports the blocks that
 * arrived without a replay, and the block at which they last stopped arriving. The leader waits until every member has
 * had the time to report on that block. It is a hole if nobody has received it. Further blocks that are missed right
 * after it belong to the same hole, which ends before the next block that any member has received.
 *
 * The leader also reports a block of its own that is too old for gossip, as after a long halt. The followers cannot
 * find that hole, because they are then busy with many blocks, and a slow import looks like a missed block.
 *
 * Every member repeats which block was judged last, so that a new leader neither skips a hole nor counts it again. */
#ifndef OC_SUPERVISOR_CONDUCTOR_INCIDENT_GOSSIP_HOLES_H
#define OC_SUPERVISOR_CONDUCTOR_INCIDENT_GOSSIP_HOLES_H

#include "shared/proto/hole_report.h"

#include <stdbool.h>

struct holes {
    struct hole_report report;
    /* The blocks up to this one are accounted for: they were received, replayed or built here, or they were committed
     * while op-node did not answer. It is 0 until op-node has shown a head. */
    uint64_t seen;
    uint64_t unsure;              /* A replay that begins at or below this block shows no new hole. */
    uint64_t suspect, suspect_ns; /* The block that this node will judge next, or 0, and when it was first reported. */
    /* The lowest block from `suspect` on that a member has received, or 0. It is remembered, because a report shows
     * only the newest blocks that its member has received. */
    uint64_t received;
    uint64_t open;    /* The first block of a hole that this node has confirmed, and that has not ended yet, or 0. */
    uint64_t head;    /* The consensus head, when the age of its block was last checked. */
    uint64_t too_old; /* The last block of this node that was too old for gossip, or 0. */
};

struct hole {
    uint64_t first, last; /* `last` is 0 while the hole continues. Both are 0 if there is nothing to report. */
};

struct hole_news {
    struct hole ended; /* A hole that was confirmed earlier has ended. */
    struct hole found; /* The leader has just confirmed a hole. */
};

/* Notes op-node's unsafe head on a follower, unless a replay or derivation from L1 may have raised it. */
void holes_on_head(struct holes *h, uint64_t number);
/* Notes that the blocks up to `number` are built here, so that op-node has them without gossip. */
void holes_on_own_blocks(struct holes *h, uint64_t number);
/* Notes that op-node cannot show how the blocks up to `number` arrived, because it was down or derived them. */
void holes_on_unobserved(struct holes *h, uint64_t number);
/* Notes a replay of the blocks `first` to `last`. `is_conclusive` is false if gossip may have delivered `first` too,
 * and op-node was only slow to import it. */
void holes_on_replay(struct holes *h, uint64_t first, uint64_t last, bool is_conclusive);
/* Notes that this node has replayed the blocks `first` to `last` to start sequencing. A leader that fails can leave its
 * last block unpublished, whereas the earlier ones show only that this op-node was behind. */
void holes_on_takeover(struct holes *h, uint64_t first, uint64_t last, bool follows_failure);
/* Notes that this node has built the blocks `first` to `last`, of which the first was too old for gossip. */
void holes_on_old_blocks(struct holes *h, uint64_t first, uint64_t last);
/* Forgets everything, because the consensus head has moved to `number` without a commit, and heights may be reused. */
void holes_on_rewind(struct holes *h, uint64_t number);

/* Reads the current reports of the other members. `head` is the number of the consensus head. */
struct hole_news holes_judge(struct holes *h, const struct hole_report *others, unsigned count, uint64_t head,
                             bool leads, uint64_t now_ns);

#endif
