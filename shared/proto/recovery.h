/* The operations that can discard blocks, the cost of such an operation (the blocks that it would discard), the
 * recovery advice, and the messages that request an operation or its cost. */
#ifndef OC_SHARED_PROTO_RECOVERY_H
#define OC_SHARED_PROTO_RECOVERY_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"

#define COST_TEXT_SIZE 512

enum discard_operation {
    DISCARD_ADOPT_HEAD,
    DISCARD_LOG_TAIL, /* accept-loss, force-new-cluster and restore, which continue from a log that may be too short. */
    DISCARD_MEMBER,   /* Removing or demoting a member. */
};

enum cost_bound {
    COST_EXACT,
    COST_AT_LEAST, /* The new head is on another branch, and the fork point is unknown. */
    /* The count is an upper bound. Either it counts lost log entries, which need not all be blocks, or it assumes that
     * a member to be removed has the blocks, although that member has not reported its head. */
    COST_AT_MOST,
    COST_UNKNOWN,
};

struct discard_cost {
    uint64_t bound; /* An enum cost_bound, which says whether `count` is exact or a bound. */
    uint64_t first, count;
    uint64_t safe_count, finalized_count;
    /* Of the blocks that the operator's command would discard, how many have a known source if the command is not
     * run. */
    uint64_t recoverable_count;
    /* For each block source, an enum node_tristate that says whether it has some of the blocks. */
    uint64_t from_l1, from_member, from_retention;
    char text[COST_TEXT_SIZE]; /* The same information in sentences, for operators. */
};

enum recovery_state {
    RECOVERY_NONE,
    RECOVERY_CATCHING_UP, /* No op-node has the consensus head, but the missing blocks may be recoverable. */
    RECOVERY_STUCK,       /* No op-node has the consensus head, although derivation has read all of L1. */
    RECOVERY_LOST,        /* No block source has the next block. */
    RECOVERY_REFUSED,     /* A quorum's op-nodes reject a block. */
    RECOVERY_UNPROVEN,    /* L1 may have reorged, but no quorum can confirm the reorg. */
    RECOVERY_DIVERGED,    /* All voters' op-nodes are on other branches, and no evidence permits adopting one. */
    RECOVERY_STATE_COUNT
};

/* Why the op-nodes cannot follow the consensus head, and whether an operator must act. */
struct recovery_advice {
    uint64_t state;       /* An enum recovery_state. */
    struct block_id head; /* The block from which the op-nodes could continue. */
    uint64_t is_advised;  /* A rewind to `head` is advised, so adopt-head needs no --force. */
    /* `current_l1` is the L1 block that op-node is deriving from. `target_l1` is the L1 head at the time when the
     * op-nodes' highest unsafe head stopped moving. Derivation must pass it before L1 is ruled out as a block
     * source. */
    uint64_t current_l1, target_l1;
    uint64_t eta_s; /* The seconds until op-node passes `target_l1` or catches up, or 0 if unknown. */
    /* The L1 origin of the first block that a rewind to `head` would discard, or all zero if unknown. An operator can
     * look it up on L1: if this origin was reorged out, every discarded block is orphaned. A later block's origin would
     * not prove that. */
    struct block_id origin;
    struct discard_cost cost; /* The blocks that a rewind to `head` would discard. */
};

/* An operator's adopt-head. At least one member must report `head` as its unsafe head. */
struct msg_adopt_head {
    struct block_id head;
    uint64_t deadline_mono_ns;
    uint32_t is_forced; /* Adopt the head even if that discards acknowledged blocks. */
    uint32_t reserved;
};

struct msg_cost {
    uint64_t operation; /* An enum discard_operation. */
    struct block_id head;
    char member[SERVER_ID_SIZE];
};

struct msg_cost_result {
    int32_t rc; /* Nonzero if the operation would fail even with --force. `cost.text` gives the reason. */
    uint32_t needs_force;
    struct discard_cost cost;
};

#endif
