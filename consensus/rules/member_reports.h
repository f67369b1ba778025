/* The members' status reports as the rules see them, and which members count towards a quorum.
 *
 * A quorum is more than half of the configured voters, reachable or not. A voter counts towards it only if its report
 * is recent and its op-node does not follow another chain. Voters that share one op-node count once, so that a single
 * faulty op-node cannot supply a quorum's evidence.
 */
#ifndef OC_CONSENSUS_RULES_MEMBER_REPORTS_H
#define OC_CONSENSUS_RULES_MEMBER_REPORTS_H

#include "consensus/state/block_index.h"

struct member_report {
    uint64_t id;         /* The member's Raft ID. */
    const char *address; /* NAME@HOST:PORT, borrowed from the Raft configuration. */
    bool is_self;
    bool is_voter;
    bool is_replica;
    bool is_placeholder;     /* The member is an initial member that has never started. */
    bool is_recent;          /* The report is at most LIMIT_EVIDENCE_MS old. */
    bool is_head_known;      /* The last report, however old, has an unsafe head or comes from a witness. */
    bool is_node_up;         /* The member's op-node answers health checks. */
    bool has_client_fault;   /* Its execution client is down or syncing, or has lost blocks, so it may lack `head`. */
    bool may_sequence_alone; /* The last report, however old, has VETO_SINGLE_SEQUENCER. */
    bool is_witness;         /* The member is a witness, which has no op-node. */
    bool rejects_next_block; /* The member's op-node rejects the next committed block. */
    struct block_id head, safe_head;
    struct block_id origin; /* The L1 origin of `head`. */
    /* From the status report: op-node's unsafe head after and before its last rewind, and the consensus head if the
     * member proposed that block but never acknowledged it to op-node. */
    struct block_id rewound_to, rewound_from, unacknowledged;
    struct chain_facts facts;
    uint64_t l1_timestamp; /* The timestamp of op-node's L1 head. */
    /* The timestamp of the newest L1 block at the member's --l1.rpc, or 0 if it is not reported. */
    uint64_t endpoint_timestamp;
    struct derivation_report derivation;
    struct branch_report branch;
    uint64_t retained_from; /* The oldest block whose payload the member may still retain. */
    uint64_t applied_index; /* The member's applied log index. */
    /* member_reports_evaluate() sets the remaining fields. */
    struct block_id derived; /* The newest block that op-node has derived from L1. */
    bool is_on_other_chain;  /* The member's op-node follows another chain than the cluster. */
    /* The member is a voter with a recent report, whose op-node is neither on another chain nor already counted for
     * another voter. */
    bool counts_for_quorum;
};

struct member_reports {
    unsigned count; /* The number of configured members, including this node. */
    struct member_report of[CLUSTER_SERVERS_MAX];
    /* member_reports_evaluate() sets the remaining fields. */
    unsigned voters;
    struct chain_id chain; /* The cluster's chain, from the block index or else from the op-nodes. */
    /* The highest known L1 block: the newest L1 origin in the block index, or the L1 head of a voter that counts
     * towards a quorum. */
    uint64_t l1_number;
    uint64_t l1_timestamp; /* The newest L1 head timestamp of any voter that counts towards a quorum. */
};

/* A set of members, in which bit i stands for member_reports.of[i]. */
typedef uint32_t member_set;

static inline bool member_set_has(member_set set, unsigned position)
{
    return (set & (1u << position)) != 0;
}

static inline void member_set_add(member_set *set, unsigned position)
{
    *set |= 1u << position;
}

static inline void member_set_remove(member_set *set, unsigned position)
{
    *set &= ~(1u << position);
}

/* Computes the summary fields of `m` and of each report in it, such as `counts_for_quorum`. Call this function after
 * filling in all reports, and before any other function of this header. */
void member_reports_evaluate(struct member_reports *m, const struct block_index *index);

/* Returns whether `set` holds more than half of the configured voters. Members without `counts_for_quorum` are
 * ignored. */
bool member_reports_have_quorum(const struct member_reports *m, member_set set);
/* Returns this node's report, or NULL if this node is not a member. */
const struct member_report *member_reports_self(const struct member_reports *m);
/* Returns the L1 blocks that the member's --l1.rpc has reported, or NULL if that endpoint is unset, unreachable or on
 * another chain. */
const struct l1_view *member_reports_endpoint(const struct member_reports *m, const struct member_report *member);

/* Returns whether a recent report shows that the member's op-node is up, has a head, and is not on another chain. */
bool member_has_live_node(const struct member_report *member);
/* Returns whether the member's op-node has the highest L1 head that any voter knows, and its derivation has passed L1
 * block `l1_number`. Returns false if `l1_number` is 0. */
bool member_has_derived_past(const struct member_reports *all, const struct member_report *member, uint64_t l1_number);
/* Returns whether the member's op-node is on blocks that the cluster has discarded. */
bool member_is_on_discarded(const struct member_report *member, const struct block_index *index);
/* Returns whether the member has a live op-node, and nothing shows that this op-node is on another branch. */
bool member_is_on_chain(const struct member_report *member, const struct block_index *index);
/* Returns how many of the newest committed blocks the working op-nodes of a quorum lack. If the voters with an op-node
 * are no quorum, because the others are witnesses, all of them must have a block. */
uint64_t member_reports_count_missing_blocks(const struct member_reports *all, const struct block_index *index);

#endif
