/* Moves the consensus head without a commit: a rewind discards blocks, and an adoption skips ahead. The rules in rules/
 * decide whether a move is justified. This folder gathers their input, chooses the moment, and reports the result.
 *
 * 1. Every member tells its healthd which L1 origins and ancestors to look up (evidence_query.c). The answers reach all
 *    members in the status reports.
 * 2. After each status report of its own supervisor, a member evaluates all reports (move_head.c). The first result is
 *    a verdict, which permits a move only if a quorum reports matching evidence. The second is where the member's own
 *    op-node stands relative to the committed chain, from which the supervisor chooses a replay, a reset or waiting.
 *    The third is the recovery advice (update_advice.c).
 * 3. The leader proposes the move when it is due. After an L1 reorg, that is only when its own op-node has left the
 *    orphaned blocks. An earlier rewind would get op-node's next commit rejected, and op-node would retry that commit
 *    forever without noticing the reorg. A commit that is rejected for a conflict or a gap also triggers steps 2 and 3,
 *    because its block may complete the evidence.
 * 4. The move's log entry names the head that it replaces, and has no effect if the head has changed meanwhile. If the
 *    move discards blocks, each member logs them and tells its supervisor when it applies the entry (report_move.c),
 *    unless the entry predates the member's start or its membership. If the new head is on another branch, the member
 *    then looks for the fork point (fork_search.h).
 *
 * An operator's adopt-head (adopt_head.c) uses the same kind of entry, but needs no evidence from a quorum
 * (validate_head_move.h). cost_request.c computes what it would discard. After node_wire(), only the files of this
 * folder write struct rewind. */
#ifndef OC_CONSENSUS_REWIND_REWIND_H
#define OC_CONSENSUS_REWIND_REWIND_H

#include "consensus/core/log_wait.h"
#include "consensus/rewind/fork_search.h"
#include "consensus/rewind/update_advice.h"
#include "consensus/rules/safe_mark.h"
#include "consensus/rules/undo_rewind.h"
#include "consensus/rules/validate_head_move.h"
#include "consensus/state/acknowledgements.h"
#include "shared/proto/recovery.h"

struct rewind {
    const struct acknowledgements *acknowledgements; /* Owned by commit/. Shows which blocks were never gossiped. */

    /* The next five fields come from this node's own status reports. */
    struct block_id op_node_head;    /* op-node's unsafe head. */
    uint64_t op_node_status_ms;      /* When op-node was asked for `op_node_head`. */
    uint64_t op_node_highest_number; /* The highest unsafe head that op-node has had since startup. */
    /* When `op_node_highest_number` last rose, or 0 if op-node has since derived its head from L1. */
    uint64_t op_node_advanced_ms;
    uint64_t rewound_ns; /* When op-node last rewound, or 0 if its L1 head has since reorged or skipped blocks. */

    struct evidence_ages ages;
    struct rederivation rederivation;

    /* The last block whose commit was rejected for a conflict or a gap. */
    struct block_id rejected_block;
    struct rebuilt_block rebuilt; /* The rejected block's parent and L1 origin. */
    uint64_t rebuilt_ns;          /* When the rejected block arrived. */
    uint64_t first_rebuilt_ms;    /* When the first block with that parent and L1 origin arrived. */

    /* The last block from L1 that this node has proposed as the consensus head, and when. */
    struct block_id derived_head;
    uint64_t derived_ns;

    /* The results of the last move_head_assess(). */
    struct head_verdict verdict;
    enum head_position head_position; /* Where op-node's head lies relative to the committed chain. */
    struct block_id assessed_head;    /* The unsafe head that it describes. Zero until the stored log is applied. */
    struct block_id discarded_head;   /* The last unsafe head whose position was POSITION_ON_DISCARDED. */
    struct chain_id chain;            /* The chain IDs and the genesis hash of the cluster's chain. */
    struct advice_state recovery;
    struct prune_mark prune;
    struct fork_search fork_search;
    struct msg_evidence_query query; /* The last query sent to healthd. */

    /* An operator's adopt-head, while it is in progress. */
    struct msg_adopt_head adopt_request;
    uint64_t adopt_request_ns; /* When the request arrived. */
    struct log_wait adoption;  /* Waits for the request's log entry, or for the time to retry the request. */

    uint64_t rewinds_total, rewound_blocks_total; /* Metrics, which count only rewinds of acknowledged blocks. */
};

#endif
