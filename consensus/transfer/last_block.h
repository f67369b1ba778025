/* The last block before a planned handover. op-node begins the next block as soon as it has the answer to its commit,
 * and the builder's first flashblock follows within milliseconds. No stop is that fast. So the relay closes before the
 * answer. The supervisor asks for this before a transfer, and members.c before the leader is removed or demoted. */
#ifndef OC_CONSENSUS_TRANSFER_LAST_BLOCK_H
#define OC_CONSENSUS_TRANSFER_LAST_BLOCK_H

#include "shared/proto/message_bodies.h"

struct node;

struct last_block {
    uint64_t term;         /* in which it is wanted; 0: it is not */
    uint64_t committed_ms; /* 0: not yet */
};

/* Handles LAST_BLOCK. */
void last_block_request(struct node *n, const struct msg_last_block *request);
/* Call it before a commit of that term is answered with success. */
void last_block_on_commit(struct node *n, uint64_t term);
/* See page_consensus. The relay opens again by itself, in case the supervisor hangs. */
uint64_t last_block_relay_opens_ms(const struct last_block *b, uint64_t term);

#endif
