/* Checks that op-node follows the cluster's chain and is not shared with another member. The first check compares chain
 * IDs and the second peer IDs, and each passes if op-node has not reported that ID. The function has no side
 * effects. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_OWNER_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_OWNER_H

#include "shared/shm/page_contents.h"

struct ownership {
    enum ready_reason reason; /* The readiness reason: READY_OK, READY_OTHER_CHAIN or READY_SHARED_NODE. */
    bool may_command;
};

/* Checks whether op-node is on another chain or is shared with another member, and returns whether this node may send
 * it commands. An op-node on another chain gets no commands. If two conductors share an op-node, nothing shows which of
 * them is misconfigured, so the leader may send commands, and a follower that shares the leader's op-node may not.
 * `leader_id` is "" if no leader is known. */
struct ownership op_node_owner_find(const struct chain_facts *own, const struct page_consensus *page,
                                    const char *self_id, const char *leader_id);

#endif
