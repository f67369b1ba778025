/* Tracks which committed blocks each member's view of L1 is new enough to condemn. Evidence against a block counts only
 * if it is newer than the block. tests/model/evidence_age.pml checks this rule.
 *
 * The age of a status report does not show that, because a hung L1 source keeps repeating its last head:
 *
 * 1. The L1 sources of a quorum hang, and L1 then abandons the fork that they show.
 * 2. The leader's source recovers. Its op-node commits a block whose L1 origin is on the canonical fork.
 * 3. The quorum's views have another block in place of that origin, which looks like a reorg. Only the leader's next
 *    health check would show that they are stuck, and if the leader fails first, nothing does.
 *
 * A member therefore attests against a block only if it has reported a new L1 head since this node applied the block.
 * A real reorg brings such a head. If the block was committed after the reorg, the next L1 block does. Each node
 * observes this for itself. */
#ifndef OC_CONSENSUS_RULES_EVIDENCE_AGE_H
#define OC_CONSENSUS_RULES_EVIDENCE_AGE_H

#include "consensus/rules/member_reports.h"

struct evidence_age {
    uint64_t id; /* The member's Raft ID. */
    /* The last L1 heads of the member's two views, and the last block that its op-node has derived. */
    struct block_id node_l1, endpoint, derived;
    /* The highest block of the committed chain that is older than the member's last new L1 head, and the highest that
     * is older than its last new derived block. */
    uint64_t before_l1, before_derived;
};

/* All zeros is the initial state. The positions are those of struct member_reports. */
struct evidence_ages {
    struct evidence_age of[CLUSTER_SERVERS_MAX];
};

/* Call this function before each use of the reports, and after each rewind. */
void evidence_ages_update(struct evidence_ages *ages, const struct block_index *index,
                          const struct member_reports *members);
/* Returns the members whose evidence of this kind is older than the committed block at height `number`. */
member_set evidence_ages_find_older(const struct evidence_ages *ages, enum evidence_kind kind, uint64_t number);

#endif
