/* Puts the members' reports before the judge (validate_head_move.h), and carries out its verdict at a moment that
 * strands no op-node. Every member judges, so that it knows where its own op-node stands. Only the leader proposes. */
#ifndef OC_CONSENSUS_REWIND_MOVE_HEAD_H
#define OC_CONSENSUS_REWIND_MOVE_HEAD_H

#include "consensus/rules/validate_head_move.h"

#include <stdint.h>

struct leader_view;
struct rewind;
struct core;

/* What this node's supervisor says of op-node. */
void move_head_on_status_report(struct rewind *rewind, const struct msg_status_report *report, uint64_t now_ms);
/* Judges, and does what follows. Call it several times a second. */
void move_head_review(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms);
/* Only judges. Call it when the head has moved without a commit. */
void move_head_assess(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms);
/* A block was refused, because it does not fit the head. If the verdict lets the head move, op-node's next try
 * succeeds. */
void move_head_on_rejected_block(struct core *core, struct rewind *rewind, const struct leader_view *v,
                                 const struct block_id *rejected, const struct rebuilt_block *block,
                                 uint64_t received_ns);
/* Proposes the verdict's head, in the entry that the cluster's level allows. Returns 0 or a negative code. */
int move_head_propose(struct core *core, struct rewind *rewind, const struct leader_view *v,
                      const struct head_verdict *verdict, uint64_t *ret_index, uint64_t *ret_term);

#endif
