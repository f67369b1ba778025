/* Chooses the standby that replaces a failed voter (--raft.replace-voter-after). Pure.
 *
 * The failed voter is demoted first, and the standby is promoted second. The other order raises the quorum in between:
 * with voters A, B and the dead C, promoting D needs three of four, so the chain would stall if D failed just then.
 * The demotion also marks the standby as a spare, so that any later leader completes the promotion (repair.h). */
#ifndef OC_CONSENSUS_FORMATION_REPLACEMENT_H
#define OC_CONSENSUS_FORMATION_REPLACEMENT_H

#include "consensus/entries/configuration.h"

/* What the leader knows about a member. */
struct member_condition {
    enum member_role role;
    bool is_optional, is_drained;
    uint64_t out_of_sync_ms;         /* how long it has been unreachable or behind the Raft log; 0: it is in sync */
    struct msg_status_report report; /* its reason is READY_UNKNOWN unless it is recent */
};

struct replacement_input {
    uint64_t after_ms; /* 0: replacement is off */
    unsigned count;
    struct member_condition members[CLUSTER_SERVERS_MAX];
};

/* Returns the position of the standby that should replace the member at `position` now, or -1. */
int replacement_choose(const struct replacement_input *in, unsigned position);

#endif
