/* Destructive operations: what they cost, when they are advised, and the messages that request them. */
#ifndef OC_SHARED_PROTO_RECOVERY_H
#define OC_SHARED_PROTO_RECOVERY_H

#include "shared/proto/message_bodies.h"

#define COST_TEXT_SIZE 512

enum discard_operation {
    DISCARD_ADOPT_HEAD,
    DISCARD_LOG_TAIL, /* accept-loss, force-new-cluster and restore all continue from a log that may be too short */
    DISCARD_MEMBER,   /* remove and demote */
};

enum cost_bound {
    COST_EXACT,
    COST_AT_LEAST, /* the new head is on another branch, and the fork point is unknown */
    COST_AT_MOST,  /* lost log entries need not all have been blocks */
    COST_UNKNOWN,
};

struct discard_cost {
    uint64_t bound; /* enum cost_bound */
    uint64_t first, count;
    uint64_t safe_count, finalized_count;
    uint64_t recoverable_count;                    /* that are known to come back without the operation */
    uint64_t from_l1, from_member, from_retention; /* enum node_tristate: whether that source has some of them */
    char text[COST_TEXT_SIZE];                     /* all of this for people */
};

enum recovery_state {
    RECOVERY_NONE,
    RECOVERY_CATCHING_UP, /* no op-node has the head, and the missing blocks may come back */
    RECOVERY_STUCK,       /* the same, but op-node has read all of L1 and makes no progress */
    RECOVERY_LOST,        /* no source has the next block */
    RECOVERY_REFUSED,     /* a quorum of the op-nodes rejects a block */
    RECOVERY_UNPROVEN,    /* L1 may have reorganised, and no quorum can confirm that */
    RECOVERY_STATE_COUNT
};

/* Why the op-nodes cannot follow consensus, and whether an operator must act. */
struct recovery_advice {
    uint64_t state;                 /* enum recovery_state */
    struct block_id head;           /* where the op-nodes could continue */
    uint64_t is_advised;            /* rewinding to it is the way out, so adopt-head needs no --force */
    uint64_t current_l1, target_l1; /* op-node's derivation must pass the target before L1 is ruled out as a source */
    uint64_t eta_s;                 /* until it has done that, or has caught up; 0: unknown */
    /* The L1 origin of the first block that the rewind discards; all zero: unknown. If L1 has lost it, every discarded
     * block is orphaned. The origin of a later block would not show that. */
    struct block_id origin;
    struct discard_cost cost; /* of rewinding to `head` */
};

/* An operator tells consensus to adopt another head. At least one member must have reported it. */
struct msg_adopt_head {
    struct block_id head;
    uint64_t deadline_mono_ns;
    uint32_t is_forced; /* even if it replaces acknowledged blocks */
    uint32_t reserved;
};

struct msg_cost {
    uint64_t operation; /* enum discard_operation */
    struct block_id head;
    char member[SERVER_ID_SIZE];
};

struct msg_cost_result {
    int32_t rc; /* the operation would fail even with --force; cost.text says why */
    uint32_t needs_force;
    struct discard_cost cost;
};

#endif
