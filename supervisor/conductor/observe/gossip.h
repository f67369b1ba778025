/* Detects whether the leader's blocks reach the followers over P2P. The functions change only struct gossip.
 *
 * No RPC shows how op-node received a block, and a block that is still being executed looks missing. After a follower
 * has had to replay a block, it therefore waits for more than one block interval before the next replay. Gossip counts
 * as missing only if op-node's head never rose by itself over several such replays. Each follower sends its result in
 * its status report, and the leader combines the results. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_GOSSIP_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_GOSSIP_H

#include "supervisor/conductor/observe/cluster.h"

struct gossip {
    uint64_t term; /* The Raft term whose leader is being assessed. */
    /* Only blocks above this number test gossip. The others were already delivered, or were built by an earlier
     * leader. */
    uint64_t accounted_number;
    /* Gossip is assumed to work for commits before this time, because op-node recently received a block by gossip. */
    uint64_t works_until_ns;
    uint64_t probe_ns;      /* Until this time, blocks are replayed at once. Afterwards, gossip is tested again. */
    unsigned misses;        /* The number of consecutive replays that op-node needed. */
    uint64_t missed_blocks; /* The number of blocks in the replays that `misses` counts. */
};

/* Discards all observations. Call this after a change of leader or a rewind. */
void gossip_reset(struct gossip *g, const struct known_cluster *k);
/* Notes an unsafe head that op-node has reached without a replay. */
void gossip_on_head(struct gossip *g, uint64_t number, uint64_t now_ns);
/* Notes the result of a replay up to block `target`. Blocks that had to be replayed count as missed by gossip.
 * `is_current` says that neither the chain nor this node's op-node is catching up. */
void gossip_on_replay(struct gossip *g, const struct msg_node_result *result, uint64_t target, bool is_current,
                      uint64_t now_ns);
/* Returns how long to wait for gossip before replaying the next block. `interval_ns` is the time between the last two
 * commits. */
uint64_t gossip_wait_ns(const struct gossip *g, uint64_t interval_ns, uint64_t now_ns);
/* Returns whether this follower receives the leader's blocks by gossip, for its status report. `block_ns` is the time
 * of the last commit. */
enum gossip_state gossip_of_follower(const struct gossip *g, uint64_t block_ns);
/* Combines the followers' reports about this leader's blocks. Gossip works if any follower receives the blocks. It is
 * missing if a follower with enough peers misses them, and no ready follower is undecided. */
enum gossip_state gossip_of_leader(const struct known_cluster *k);

#endif
