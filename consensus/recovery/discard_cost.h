/* Computes the cost of a destructive operation: which blocks it discards, how many of them are safe or finalized, and
 * whether they could be recovered without the operation. Confirmation prompts, --dry-run, doctor and the log all show
 * this one result. */
#ifndef OC_CONSENSUS_RECOVERY_DISCARD_COST_H
#define OC_CONSENSUS_RECOVERY_DISCARD_COST_H

#include "consensus/rules/member_reports.h"
#include "shared/proto/recovery.h"

struct discard_input {
    enum discard_operation operation;
    const struct block_index *block_index;
    const struct member_reports *members; /* NULL when the storage of a stopped node is inspected. */
    bool is_l1_exhausted;                 /* An op-node has read all of L1 and found no further batch. */
    struct block_id head;  /* The new head for DISCARD_ADOPT_HEAD, or the log's last block for DISCARD_LOG_TAIL. */
    uint64_t lost_entries; /* For DISCARD_LOG_TAIL, how many entries are lost, or UINT64_MAX if unknown. */
    uint64_t member_id;    /* For DISCARD_MEMBER, the Raft ID of the member to remove or demote. */
};

void discard_cost_find(const struct discard_input *in, struct discard_cost *ret_cost);

#endif
