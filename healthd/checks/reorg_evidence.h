/* Derives from op-node's statuses the facts that consensus uses as evidence of an L1 reorg: op-node's view of L1, and
 * its rewinds. This module does no I/O. */
#ifndef OC_HEALTHD_CHECKS_REORG_EVIDENCE_H
#define OC_HEALTHD_CHECKS_REORG_EVIDENCE_H

#include "healthd/l1/l1_heads.h"
#include "healthd/rpc/node_status.h"
#include "shared/proto/messages_supervisor_healthd.h"

struct node_facts {
    struct msg_evidence_query query;
    struct l1_heads l1_heads;
    struct block_id head; /* The unsafe head in the last status that had one. */
    bool is_head_posted;  /* `head` comes from node_facts_note_posted() instead. */
    /* The height of `head`'s L1 origin, and what it was when op-node last saw an L1 reorg. */
    uint64_t origin_number, origin_at_reorg;
    /* True if, since `head` last advanced, the execution client has lost blocks or either client has failed to respond.
     * A lower head may then result from a crash, and is not counted as a rewind. That covers only the first rewind
     * from a replayed block. */
    bool may_have_lost_blocks;
};

/* Updates op-node's view of L1, its rewinds and its finalized block in *health. */
void node_facts_note_status(struct node_facts *f, const struct node_status *status, struct msg_health *health);
/* Call this if a replay has sent `block` to op-node, and op-node has reset before any status showed `block` as its
 * head. The lower head in the next status then counts as a rewind from `block`. */
void node_facts_note_posted(struct node_facts *f, const struct block_id *block);
void node_facts_set_query(struct node_facts *f, const struct msg_evidence_query *query, struct msg_health *health);

#endif
