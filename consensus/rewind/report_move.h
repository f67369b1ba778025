/* Logs rewinds and adoptions of the consensus head with their evidence, and reports them to the supervisor. */
#ifndef OC_CONSENSUS_REWIND_REPORT_MOVE_H
#define OC_CONSENSUS_REWIND_REPORT_MOVE_H

#include "consensus/rules/validate_head_move.h"
#include "shared/proto/messages_supervisor_consensus.h"

struct core;
struct rewind;

/* Returns true and fills ret_event if applying this entry will discard blocks. Call it before the entry is applied,
 * while the block index still has those blocks. */
bool report_move_prepare(const struct core *core, struct entry *e, struct msg_head_event *ret_event);
/* Logs a rewind, counts it in the metrics, and tells the supervisor. `event` comes from report_move_prepare(). Every
 * member calls this function after it has applied the rewind's entry. */
void report_move_rewind(struct core *core, struct rewind *rewind, const struct msg_head_event *event);
/* Logs that this leader has proposed to adopt a higher head, and tells the supervisor. */
void report_move_adoption(struct core *core, const struct block_id *before, const struct head_verdict *verdict);
/* Tells the supervisor that the entry just applied has adopted a head without discarding a block. */
void report_move_advance(struct core *core);

#endif
