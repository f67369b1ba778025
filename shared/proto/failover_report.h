/* The part of a status report that members use to share one failover policy (docs/reference/failover.md). */
#ifndef OC_SHARED_PROTO_FAILOVER_REPORT_H
#define OC_SHARED_PROTO_FAILOVER_REPORT_H

#include "shared/proto/chain_facts.h"

/* The inputs of the cluster's progress deadline, which members exchange. Each input (`timeouts` and `slow_ms`) is tied
 * to a block, and loses its effect as the chain grows past that block. If inputs expired by time instead, members could
 * keep one alive by forwarding it to each other. */
struct deadline_state {
    struct block_id head;          /* The consensus head that `timeouts` refers to. */
    uint64_t timeouts;             /* How many of this round's leaders were late with the block after `head`. */
    uint64_t slow_ms, slow_number; /* How long the slowest recent block took to build, and its block number. */
};

/* Whether a follower's op-node receives the leader's blocks over P2P. */
enum gossip_state { GOSSIP_UNKNOWN, GOSSIP_RECEIVED, GOSSIP_MISSING };

struct failover_report {
    struct deadline_state deadline;
    /* An enum gossip_state. A follower reports whether it receives the leader's blocks. A leader reports whether its
     * own blocks arrive, which it concludes from its followers' reports. */
    uint64_t gossip;
    uint64_t gossip_term;    /* The Raft term that `gossip` refers to. */
    uint64_t suspected_term; /* The term in which the sender is suspected of not gossiping its blocks, or 0. */
    /* The other voters that the sender can reach and that might be able to sequence, as one bit per position in the
     * Raft configuration. */
    uint64_t sequencers;
    /* The number of consecutive blocks without user transactions while the transaction pool kept growing, or 0 if that
     * justifies no warning. */
    uint64_t empty_blocks;
};

#endif
