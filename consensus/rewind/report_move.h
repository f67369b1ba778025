/* Logs rewinds and adoptions of the consensus head with their evidence, and reports them to the supervisor. */
#ifndef OC_CONSENSUS_REWIND_REPORT_MOVE_H
#define OC_CONSENSUS_REWIND_REPORT_MOVE_H

#include "consensus/rules/validate_head_move.h"
#include "shared/proto/messages_supervisor_consensus.h"

struct core;
struct rewind;

struct move_report {
    bool is_move; /* The entry moves an existing head without a commit. If not, the other fields are not set. */
    struct msg_head_event event;
    uint64_t last_acknowledged; /* The newest block before the move that may have been acknowledged. */
};

/* Describes what applying this entry will do, and returns whether it is certain to discard blocks. Call it before the
 * entry is applied, while the block index still has those blocks. */
bool report_move_prepare(const struct core *core, struct entry *e, struct move_report *ret_report);
/* Tells the supervisor of a move. A rewind is also logged, and counted in the metrics. Every member calls this function
 * after it has applied the move's entry. */
void report_move_applied(struct core *core, struct rewind *rewind, const struct msg_head_event *event);
/* Does the same with the result of the search for a fork point, which has just ended. */
void report_move_fork_point(struct core *core, struct rewind *rewind);
/* Logs that this leader has proposed to adopt a higher head, and tells the supervisor. */
void report_move_adoption(struct core *core, const struct block_id *before, const struct head_verdict *verdict);

#endif
