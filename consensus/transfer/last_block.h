/* The last block before a planned handover. op-node begins the next block as soon as it has the answer to its commit,
 * and the builder's first flashblock follows within milliseconds. No stop is that fast. So the relay closes before the
 * answer. The supervisor asks for this before a transfer, and members.c before the leader is removed or demoted. */
#ifndef OC_CONSENSUS_TRANSFER_LAST_BLOCK_H
#define OC_CONSENSUS_TRANSFER_LAST_BLOCK_H

#include "shared/proto/message_bodies.h"

struct core;

struct last_block {
    uint64_t term;         /* in which it is wanted; 0: it is not */
    uint64_t committed_ms; /* 0: not yet */
};

/* The supervisor and membership/ make and withdraw their requests independently. */
struct last_blocks {
    struct last_block for_transfer, for_membership;
};

/* Handles LAST_BLOCK. */
void last_block_request(struct core *core, struct last_blocks *last_blocks, const struct msg_last_block *request);
/* Make and withdraw the request of a membership change. */
void last_block_request_for_membership(struct last_blocks *last_blocks, uint64_t term);
void last_block_cancel_for_membership(struct core *core, struct last_blocks *last_blocks);
/* Call it before a commit of that term is answered with success. */
void last_block_on_commit(struct core *core, struct last_blocks *last_blocks, uint64_t term);
/* See page_consensus. The relay opens again by itself, in case the supervisor hangs. */
uint64_t last_block_relay_opens_ms(const struct last_block *b, uint64_t term);

#endif
