/* Classifies an op-node's unsafe head relative to the block index and to the rewind that the evidence permits. The
 * supervisor chooses between a replay, a reset and waiting from this position (enum head_position). */
#ifndef OC_CONSENSUS_RULES_HEAD_POSITION_H
#define OC_CONSENSUS_RULES_HEAD_POSITION_H

#include "consensus/rules/validate_head_move.h"

/* Returns the position of the unsafe head in `member`, which is one of the reports in `in`. `v` must be the result of
 * validate_head_move() for `in`. */
enum head_position head_position_find(const struct head_input *in, const struct head_verdict *v,
                                      const struct member_report *member);

#endif
