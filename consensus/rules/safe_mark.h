/* How far the chain is safe and finalized on L1, and which retained payloads that makes unnecessary. Pure. */
#ifndef OC_CONSENSUS_RULES_SAFE_MARK_H
#define OC_CONSENSUS_RULES_SAFE_MARK_H

#include "consensus/rules/member_reports.h"
#include "consensus/state/pending_chain.h"

/* An L1 reorg can remove a batch again. So a payload is pruned only when its block has been safe for one Ethereum
 * epoch, both in L1 blocks and in L1 time, or is finalized. */
#define SAFE_MARGIN_L1_BLOCKS 32

/* The marks of the record, or what a quorum reports now if that is higher. */
struct safe_marks safe_marks_find(const struct block_index *record, const struct member_reports *members);
/* Lets a proposal carry them, if the cluster's feature level allows it. */
void safe_marks_attach(const struct pending_chain *chain, const struct member_reports *members, unsigned level,
                       struct proposal *p);

struct prune_mark {
    uint64_t number;        /* payloads up to this block may be deleted. It never exceeds the record's safe mark */
    uint64_t next, next_l1; /* a higher safe block, and L1's height when it became safe */
    uint64_t next_l1_s;     /* L1's timestamp then */
    /* The highest block that any one op-node has called safe. After execution-layer sync, op-node does that without
     * asking L1, so this only silences the alarm about the retention cap. */
    uint64_t claimed;
};

void prune_mark_update(struct prune_mark *mark, const struct block_index *record, const struct member_reports *members);

#endif
