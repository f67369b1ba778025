/* The part of a status report that members use to share one failover policy (docs/failover.md). Releases before 0.3.0
 * do not send it, so it is all zero for them. */
#ifndef OC_SHARED_PROTO_FAILOVER_REPORT_H
#define OC_SHARED_PROTO_FAILOVER_REPORT_H

#include "shared/proto/chain_facts.h"

/* The inputs of the cluster's progress deadline. They refer to blocks instead of times, so members can forward them to
 * each other without prolonging them. */
struct deadline_state {
    struct block_id head;          /* the consensus head that `timeouts` refers to */
    uint64_t timeouts;             /* leaders that were replaced for being late with the next block */
    uint64_t slow_ms, slow_number; /* the duration and number of the slowest recent block */
};

/* Whether a follower's op-node receives the leader's blocks over P2P. */
enum gossip_state { GOSSIP_UNKNOWN, GOSSIP_RECEIVED, GOSSIP_MISSING };

struct failover_report {
    struct deadline_state deadline;
    uint64_t gossip;         /* enum gossip_state. A leader reports the verdict of all followers on its blocks */
    uint64_t gossip_term;    /* the Raft term that `gossip` refers to */
    uint64_t suspected_term; /* the term in which this member did not publish its blocks; 0: it is not suspected */
    uint64_t sequencers;     /* the possible sequencers that it hears, as bits by position in the membership */
    uint64_t empty_blocks;   /* see msg_health */
};

#endif
