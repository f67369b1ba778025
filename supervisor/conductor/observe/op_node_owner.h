/* Whether op-node is this node's own, and follows this chain. One that does not say who it is counts as both. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_OWNER_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_OWNER_H

#include "shared/shm/page_contents.h"

struct ownership {
    enum ready_reason reason; /* READY_OK, READY_OTHER_CHAIN or READY_SHARED_NODE */
    bool may_command;
};

/* Nothing shows which of two conductors an op-node belongs to, except that it sequences only for its own. So a leader
 * may always try. leader_id: "" if none is known. */
struct ownership op_node_owner_find(const struct chain_facts *own, const struct page_consensus *page,
                                    const char *self_id, const char *leader_id);

#endif
