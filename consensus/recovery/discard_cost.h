/* Prices a destructive operation: which blocks it discards, how many of them are safe or finalized, and whether they
 * could return without it. Prompts, --dry-run, doctor and the log all show this one answer. Pure. */
#ifndef OC_CONSENSUS_RECOVERY_DISCARD_COST_H
#define OC_CONSENSUS_RECOVERY_DISCARD_COST_H

#include "consensus/rules/member_reports.h"
#include "shared/proto/recovery.h"

struct discard_input {
    enum discard_operation operation;
    const struct block_index *block_index;
    const struct member_reports *members; /* NULL for the storage of a stopped node */
    bool is_l1_exhausted;                 /* an op-node has read all of L1 and found no further batch */
    struct block_id head;                 /* ADOPT_HEAD: the new head. LOG_TAIL: the last block of the log */
    uint64_t lost_entries;                /* LOG_TAIL; UINT64_MAX: unknown */
    uint64_t member_id;                   /* MEMBER */
};

void discard_cost_find(const struct discard_input *c, struct discard_cost *ret_cost);

#endif
