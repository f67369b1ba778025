/* Decides from the members' status reports whether the consensus head must move without a commit, by a rewind or an
 * adoption, and proposes that move when it is due. rewind.h describes the whole flow. */
#ifndef OC_CONSENSUS_REWIND_MOVE_HEAD_H
#define OC_CONSENSUS_REWIND_MOVE_HEAD_H

#include "consensus/rules/validate_head_move.h"
#include "shared/proto/status_report.h"

#include <stdint.h>

struct leader_view;
struct rewind;
struct core;

/* Records what this node's own status report says about op-node: its unsafe head, and when it last rewound. */
void move_head_on_status_report(struct rewind *rewind, const struct msg_status_report *report, uint64_t now_ms);
/* Assesses the members' status reports, and updates which payloads may be pruned and what healthd should look up. The
 * leader also proposes a move of the consensus head if one is due. Call this function after each status report of this
 * node. */
void move_head_review(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms);
/* Recomputes which move of the consensus head the evidence permits (`rewind->verdict`), the position of op-node's head,
 * and the recovery advice. Proposes nothing. */
void move_head_assess(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms);
/* Records a block whose commit was rejected because it conflicts with the chain or leaves a gap. The block may complete
 * the evidence for moving the consensus head. If that move is due, it is proposed immediately, so that op-node's retry
 * of the commit can succeed. */
void move_head_on_rejected_block(struct core *core, struct rewind *rewind, const struct leader_view *v,
                                 const struct block_id *rejected, const struct rebuilt_block *block,
                                 uint64_t received_ns);
/* Proposes to move the consensus head to `verdict->head`, in the newest kind of entry that the feature level allows.
 * Returns 0 or a negative error code. */
int move_head_propose(struct core *core, struct rewind *rewind, const struct leader_view *v,
                      const struct head_verdict *verdict, uint64_t *ret_index, uint64_t *ret_term);

#endif
