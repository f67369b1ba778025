/* Closes the flashblocks relay at the last block before a planned change of leader.
 *
 * op-node begins the next block as soon as its commit is acknowledged, and the builder's first flashblock follows
 * within milliseconds. The sequencer cannot be stopped that fast, and clients must not receive flashblocks of a block
 * that will never be committed. Before the last commit is acknowledged, consensus therefore tells the relay through
 * its shared page to stop forwarding. The supervisor requests this before a leadership transfer. Consensus itself
 * requests it before a membership change removes or demotes the leader.
 */
#ifndef OC_CONSENSUS_TRANSFER_LAST_BLOCK_H
#define OC_CONSENSUS_TRANSFER_LAST_BLOCK_H

#include "shared/proto/messages_supervisor_consensus.h"

struct core;

struct last_block {
    uint64_t term;         /* The term whose next commit is the last block, or 0 if nothing is requested. */
    uint64_t committed_ms; /* When the last block was committed, or 0 if that has not happened yet. */
};

/* The requests to close the flashblocks relay at the next commit. A leadership transfer and a membership change can
 * each make one, independently. */
struct last_blocks {
    struct last_block for_transfer, for_membership;
};

/* Handles MSG_LAST_BLOCK, with which the supervisor asks to close the flashblocks relay at the next commit, or
 * withdraws that request. */
void last_block_request(struct core *core, struct last_blocks *last_blocks, const struct msg_last_block *request);
/* With these two functions, a membership change asks to close the flashblocks relay at the next commit in `term`, and
 * withdraws that request. */
void last_block_request_for_membership(struct last_blocks *last_blocks, uint64_t term);
void last_block_cancel_for_membership(struct core *core, struct last_blocks *last_blocks);
/* Closes the flashblocks relay if that was requested for `term`. Call it for each block that is committed in that term,
 * before the commit is acknowledged to op-node. */
void last_block_on_commit(struct core *core, struct last_blocks *last_blocks, uint64_t term);
/* Returns when the flashblocks relay may forward again, or 0 if `b` has not closed it in `term`. The relay reopens
 * after a time limit, so that a supervisor that hangs cannot keep it closed. */
uint64_t last_block_relay_opens_ms(const struct last_block *b, uint64_t term);

#endif
