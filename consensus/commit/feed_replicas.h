/* Gets an acknowledged block to the replicas' op-nodes without waiting for any timer. A replica must have a block that
 * gossip has skipped before the next one is built (docs/replicas.md), but may replay only what the leader has
 * acknowledged. The leader's status report names that block. Periodically, the report would wait for both supervisors,
 * for the peer connection and for the replica's shared page, and each of these waits is as long as a fast chain's block
 * time.
 *
 * So the leader sends its status report to the replicas after each acknowledgement, and a replica wakes its supervisor
 * once it has both that report and the block's log entry. Voters get neither, because they wait for gossip anyway. */
#ifndef OC_CONSENSUS_COMMIT_FEED_REPLICAS_H
#define OC_CONSENSUS_COMMIT_FEED_REPLICAS_H

#include "consensus/commit/commit_payload.h"

struct replica_feed {
    uint64_t commits_total;     /* On a leader, the number of successful commits that the replicas know of. */
    struct block_id replayable; /* On a replica, the newest block for which the supervisor was woken. */
};

/* Call this before the event loop sleeps, so that the reply to a commit has already left. */
void replica_feed_update(struct core *core, const struct commits *commits, struct replica_feed *feed);

#endif
