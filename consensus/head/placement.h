/* Where an op-node stands, by the record of the chain and the judge's verdict. Pure. */
#ifndef OC_CONSENSUS_HEAD_PLACEMENT_H
#define OC_CONSENSUS_HEAD_PLACEMENT_H

#include "consensus/head/judge_head.h"

/* member: one of c->members. */
enum head_position head_position_find(const struct head_input *c, const struct head_verdict *v,
                                      const struct member_report *member);

#endif
