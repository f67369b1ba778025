/* Tells the log and the supervisor that the head has moved without a commit, and on what evidence. */
#ifndef OC_CONSENSUS_REWIND_REPORT_MOVE_H
#define OC_CONSENSUS_REWIND_REPORT_MOVE_H

#include "consensus/rules/validate_head_move.h"

struct core;
struct rewind;

/* Call it before an entry is applied. Returns false unless the entry gives up blocks of the present chain. */
bool report_move_prepare(const struct core *core, struct entry *e, struct msg_head_event *ret_event);
/* That entry was applied. Every member reports it. */
void report_move_rewind(struct core *core, struct rewind *rewind, const struct msg_head_event *event);
/* This leader has proposed a higher head. */
void report_move_adoption(struct core *core, const struct block_id *before, const struct head_verdict *verdict);

#endif
