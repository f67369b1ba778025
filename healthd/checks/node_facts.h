/* Turns op-node's statuses into the facts that consensus judges: its view of L1, and when it went back. Pure. */
#ifndef OC_HEALTHD_CHECKS_NODE_FACTS_H
#define OC_HEALTHD_CHECKS_NODE_FACTS_H

#include "healthd/l1/l1_heads.h"
#include "healthd/rpc/node_status.h"

struct node_facts {
    struct msg_question query;
    struct l1_heads l1_heads;
    struct block_id head;      /* of the last status that had a head */
    bool may_have_lost_blocks; /* since that head rose, the client has lost blocks, or one of the two was silent */
};

/* Updates the facts in *health. */
void node_facts_note_status(struct node_facts *f, const struct node_status *status, struct msg_health *health);
/* op-node was given this block, and has reset before any status could show it as its head. */
void node_facts_note_posted(struct node_facts *f, const struct block_id *block);
void node_facts_set_query(struct node_facts *f, const struct msg_question *query, struct msg_health *health);

#endif
