/* A member with --raft.replica, in the runs that have one. Its host follows those that `host_count` covers. The
 * scenarios, the operator and the checks of progress therefore do not know it, so none of their bounds allows for it.
 */
#ifndef OC_TESTS_CONDUCTOR_SIMULATOR_REPLICA_MEMBER_H
#define OC_TESTS_CONDUCTOR_SIMULATOR_REPLICA_MEMBER_H

#include <stdint.h>

struct host;
struct world;

struct replica_member {
    struct host *host; /* NULL if this run has no replica. */
    uint64_t fault_ms; /* When its next fault begins, or NEVER. */
};

/* Gives the role to this host, before its conductor starts. */
void replica_member_init(struct host *h);
/* Begins the fault that is due, which ends the previous one. */
void replica_member_step(struct world *w);
/* Ends its faults, and expects it to follow the chain without any gossip. */
void replica_member_expect_following(struct world *w);

#endif
