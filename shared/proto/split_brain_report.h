/* The part of a status report that tells the other members of a sequencer or a cluster outside this cluster. The values
 * are sent to peers, so they must not change. */
#ifndef OC_SHARED_PROTO_SPLIT_BRAIN_REPORT_H
#define OC_SHARED_PROTO_SPLIT_BRAIN_REPORT_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"

#include <stdint.h>

/* Why a member objects to any start of a sequencer in its cluster (supervisor/conductor/fence/fence.h). */
enum start_veto {
    VETO_NONE,
    /* The cluster has no block, and the member's op-node has no conductor, or may have none. It can build blocks at any
     * time without asking anyone, unless it was stopped for a migration. */
    VETO_SINGLE_SEQUENCER,
    /* The cluster has committed no block of its own, and the member is in contact with a cluster that has. */
    VETO_OTHER_CLUSTER,
    VETO_COUNT
};

/* Another cluster of the same chain that has answered at a member's address. All zero if there is none. */
struct other_cluster_report {
    uint64_t id;               /* The public half of its cluster ID. */
    uint64_t height;           /* The number of its consensus head plus 1. */
    uint64_t is_forced;        /* It has committed no block since force-new-cluster. */
    char name[SERVER_ID_SIZE]; /* The server that has answered. */
};

struct split_brain_report {
    uint64_t veto;                             /* An enum start_veto. */
    struct other_cluster_report other_cluster; /* Consensus sets this field. */
};

/* The highest block that was built outside the cluster, and that a start of the sequencer would replace
 * (consensus/rules/outside_head.h). All zero if there is none. */
struct outside_head {
    struct block_id block;
    uint64_t consensus_number; /* The number of the consensus head, which is lower. */
    uint64_t is_safe;          /* The block was only seen to come from L1, and not from another sequencer. */
    uint64_t has_quorum;       /* A quorum's op-nodes follow or derive these blocks, so the cluster will adopt them. */
    char member[SERVER_ID_SIZE]; /* The member whose op-node has the block. */
};

/* An operator's decision to give up the outside blocks up to `number`, which lapses once the cluster has moved on from
 * the consensus head `consensus_number`. All zero if there is none. */
struct accepted_loss {
    uint64_t number, consensus_number;
};

struct outside_report {
    struct outside_head head; /* Consensus sets this field. The leader's counts. */
    struct accepted_loss accepted;
    uint64_t was_paused; /* The sender has been paused since the last commit that it saw. Consensus sets this field. */
};

static inline bool outside_head_exists(const struct outside_head *head)
{
    return head->block.number != 0;
}

static inline bool outside_head_shows_sequencer(const struct outside_head *head)
{
    return outside_head_exists(head) && head->is_safe == 0;
}

static inline struct accepted_loss outside_head_accept_loss(const struct outside_head *head)
{
    return (struct accepted_loss){head->block.number, head->consensus_number};
}

/* Writes the refusal of an order that would let the cluster sequence below `head`. */
void outside_head_describe_refusal(const struct outside_head *head, char ret_text[TEXT_SIZE]);

#endif
