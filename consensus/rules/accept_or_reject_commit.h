/* Decides what the leader does with a payload that op-node wants to commit. The rules read no clock and no settings.
 * They compare the payload with the pending chain, which includes the entries that are not applied yet.
 *
 * The guarantee is that no commit displaces an acknowledged block. op-node gossips a block once its commit call
 * succeeds, so displacing that block would be an unsafe reorg. Only the rules in validate_head_move.h permit that. A
 * block counts as acknowledged unless this leader proposed it in the current term, and knows that no commit call for it
 * has succeeded (acknowledgements.h).
 *
 *   the payload                                          the action
 *   is a child of the head                               EXTEND, or RETRY if is_idle is set and there is no permit
 *   is already in the chain (a retry)                    DUPLICATE
 *   competes with blocks that were never acknowledged    REPLACE, but only with a commit permit
 *   competes with a block whose commit is unanswered     RETRY
 *   competes with an acknowledged block                  CONFLICT
 *   has a parent that is not in the chain                CONFLICT, or GAP if it is more than one above the head
 *
 * A replacement is needed when a commit times out for op-node, but still reaches a quorum. op-node has not gossiped
 * that block, and may build another at the same height. A client with QUIRK_GOSSIPS_REFUSED does gossip such a block,
 * which these rules do not take into account. The supervisor grants the commit permit once it has seen op-node on the
 * consensus head. The permit must be older than the request, or else a delayed request could displace a newer block.
 * Committing a discarded block again needs such a permit too, unless the rewind's reason was REWIND_OPERATOR.
 *
 * The first block on a head that derivation has put in place of committed ones needs a permit from after that move.
 * op-node may have sealed that block before the supervisor could stop it. If the sequencing window has expired, the
 * block then lacks recover mode, and L1 would replace it too.
 *
 * Before these rules, a payload is rejected if leader_ready is not set, during a leadership transfer, during an ordered
 * halt (except for a duplicate), while the Go op-conductor is in charge, or if the cluster is new and there is no
 * permit. A halt by pausing rejects nothing.
 *
 * The first block of a cluster must lie above every member's unsafe head, so that it cannot displace blocks that those
 * op-nodes received before the cluster existed. It is rejected until all members have reported their heads. Members on
 * another chain are ignored, and for block 1 so are initial members that have never started.
 *
 * As an exception, the first block may be the one that this node's op-node already has as its head, if no member is
 * higher. Operators of the Go op-conductor commit that block by hand to give a new cluster its head. It needs no
 * permit, because no sequencer submits a block that it has already inserted.
 */
#ifndef OC_CONSENSUS_RULES_ACCEPT_OR_REJECT_COMMIT_H
#define OC_CONSENSUS_RULES_ACCEPT_OR_REJECT_COMMIT_H

#include "consensus/rules/member_reports.h"
#include "consensus/state/acknowledgements.h"
#include "consensus/state/pending_chain.h"
#include "shared/proto/shadow.h"

struct granted_permit {
    bool granted;
    uint64_t term;
    /* When the commit permit arrived. Only a commit request that arrives after that may replace blocks. */
    uint64_t granted_ns;
};

struct payload_input {
    uint64_t term;
    bool leader_ready; /* This node leads, has applied an entry of its own term, and all earlier leases have ended. */
    bool transferring;
    bool is_halted;      /* The log has an operator's `halt` (HALT_ORDERED). */
    bool is_new_cluster; /* The cluster is new, and no operator has resumed it or this node. */
    enum shadow_mode shadow;
    uint64_t go_number; /* In a takeover, the highest block that Go may have acknowledged to another op-node. */
    const struct pending_chain *chain;
    const struct acknowledgements *acknowledgements;
    const struct member_reports *members;
    struct granted_permit permit;
    struct block_id block;
    uint8_t parent_hash[HASH_SIZE];
    uint64_t received_ns; /* When the first byte of the commit request arrived. */
    uint64_t derived_ns;  /* When the head was replaced by a block from L1, or 0 if no permit is needed for that. */
    bool is_sequencing;   /* This node's last status report shows it as sequencing. */
    bool is_idle;         /* This node's last status report shows it as neither sequencing nor paused. */
};

enum payload_action {
    PAYLOAD_EXTEND,    /* Propose the block as a child of the head. */
    PAYLOAD_DUPLICATE, /* Succeed if the chain still contains the block once an empty log entry has been committed. */
    PAYLOAD_REPLACE,   /* Propose the block in place of blocks that were never acknowledged. */
    PAYLOAD_CONFLICT,  /* Reject the block: op-node has left the committed chain, and needs a replay or a rewind. */
    PAYLOAD_GAP,       /* Reject the block: it is more than one block above the consensus head. */
    PAYLOAD_RETRY,     /* Reject the block for a temporary reason, which `text` gives. */
    PAYLOAD_REJECT,    /* Reject the block for a reason that a retry does not remove. */
};

struct payload_verdict {
    enum payload_action action;
    int rc;                   /* 0 unless the payload is rejected, otherwise the error code for op-node. */
    struct proposal proposal; /* For PAYLOAD_EXTEND and PAYLOAD_REPLACE: the kind, block and expected head. */
    char text[TEXT_SIZE];     /* The error message for op-node. */
};

void validate_payload(const struct payload_input *in, struct payload_verdict *ret_verdict);

#endif
