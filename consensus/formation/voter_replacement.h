/* Chooses the non-voter that replaces a failed voter (--raft.replace-voter-after). The function is pure.
 *
 * The failed voter is demoted first, and the non-voter is promoted second. Section 4.4 of the Raft dissertation
 * recommends adding first, but that raises the quorum in between. Suppose that one of three voters has failed.
 * Promoting a fourth raises the quorum to three, so the chain would stall if the new voter failed just then.
 *
 * The entry that demotes the failed voter also marks the non-voter for promotion (MEMBER_SPARE), so that a later leader
 * can complete the promotion (repair.h). That entry needs feature level 5, below which no voter is replaced. If the
 * failed voter returns, it is a non-voter.
 *
 * The leader that demoted the voter undoes a promotion that fails (member_changes.h). A later leader does not know
 * which voter that was. It sees an even number of voters and a MEMBER_SPARE that does not catch up, and gives the
 * vacant seat to any non-voter that has caught up. That may be the demoted voter.
 */
#ifndef OC_CONSENSUS_FORMATION_VOTER_REPLACEMENT_H
#define OC_CONSENSUS_FORMATION_VOTER_REPLACEMENT_H

#include "consensus/entries/configuration.h"
#include "shared/proto/status_report.h"

/* The state of one member, as the leader sees it. */
struct member_condition {
    enum member_role role;
    bool is_optional, is_drained, is_replica;
    uint64_t out_of_sync_ms;         /* How long the member has been out of sync (start_replacement.c), or 0. */
    struct msg_status_report report; /* The member's status report. Its reason is READY_UNKNOWN if it is stale. */
};

struct replacement_input {
    uint64_t after_ms; /* The value of --raft.replace-voter-after. 0 disables replacement. */
    unsigned count;
    struct member_condition members[CLUSTER_SERVERS_MAX];
};

/* Returns the index in in->members of the non-voter that should now replace in->members[position], or -1. */
int replacement_choose(const struct replacement_input *in, unsigned position);

#endif
