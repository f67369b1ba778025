/* Finds out whether the leader's blocks arrive over P2P. Pure.
 *
 * No RPC shows how op-node got a block, and one that is still being executed looks missing. So after a replay, the
 * follower waits for longer than a block interval. Gossip is missing only if op-node's head never moved by itself.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_GOSSIP_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_GOSSIP_H

#include "supervisor/conductor/observe/cluster.h"

struct gossip {
    uint64_t term;             /* the evidence is about this term's leader */
    uint64_t accounted_number; /* blocks up to this number were replayed or counted, or are from an earlier leader */
    uint64_t works_until_ns;   /* op-node got a block by itself, which counts for commits before then */
    uint64_t probe_ns;         /* until then, blocks are replayed without waiting for gossip */
    unsigned misses;           /* consecutive replays that op-node needed */
    uint64_t missed_blocks;    /* in those replays */
};

/* Starts over after a change of leader or a rewind. */
void gossip_reset(struct gossip *g, const struct known_cluster *k);
/* op-node has this head, and no replay is in progress. */
void gossip_on_head(struct gossip *g, uint64_t number, uint64_t now_ns);
/* A replay up to block `target` has ended. is_current: neither the chain nor this op-node is catching up. */
void gossip_on_replay(struct gossip *g, const struct msg_node_result *result, uint64_t target, bool is_current,
                      uint64_t now_ns);
/* How long gossip may take for the next block. interval_ns is the time between the last two commits. */
uint64_t gossip_wait_ns(const struct gossip *g, uint64_t interval_ns, uint64_t now_ns);
/* What a follower reports. block_ns is the time of the last commit. */
enum gossip_state gossip_of_follower(const struct gossip *g, uint64_t block_ns);
/* What a leader concludes from those reports. */
enum gossip_state gossip_of_leader(const struct known_cluster *k);

#endif
