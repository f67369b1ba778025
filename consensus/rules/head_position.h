/* Where an op-node stands, by the record of the chain and the judge's verdict. Pure. */
#ifndef OC_CONSENSUS_RULES_HEAD_POSITION_H
#define OC_CONSENSUS_RULES_HEAD_POSITION_H

#include "consensus/rules/validate_head_move.h"

/* member: one of c->members. */
enum head_position head_position_find(const struct head_input *c, const struct head_verdict *v,
                                      const struct member_report *member);

#endif
