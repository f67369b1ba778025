/* The consensus client's unsafe head. Mostly that is the newest block of the execution client. But it may be an older
 * one, which op-reth does not show in `latest`, or a block that the execution client lacks, or none at all.
 */
#ifndef OC_SIM_HEAD_H
#define OC_SIM_HEAD_H

#include "tests/op_node_simulator/sim.h"

struct head *head_new(struct sim *s);

/* What a sequencer would build on. */
const struct block_ref *head_get(const struct head *h);
/* What its status says. NULL: zero. */
const struct block_ref *head_shown(const struct head *h);
/* It waits for the first payload that the execution client can execute. */
bool head_is_syncing(const struct head *h);
/* The execution client lacks the head. */
bool head_is_lacked(const struct head *h);
bool head_is_choked(const struct head *h);

/* A valid block from outside. Returns an enum chain_result or a negative code. */
int head_take(struct head *h, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via);
/* An invalid one. */
void head_take_invalid(struct head *h);
/* Makes a block the head, whatever is in its way. Returns as head_take does. */
int head_move(struct head *h, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via);
/* The same for the execution client alone: the consensus client does not hear of it. */
int head_move_client(struct head *h, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via);

/* The head is the execution client's again. */
void head_align(struct head *h);
/* The head is at least this block, which the execution client has. */
void head_raise(struct head *h, const struct block_ref *ref);
/* Call it before a reset. */
void head_on_reset(struct head *h);
/* It has begun a block, or derived one. */
void head_on_work(struct head *h);

#endif
