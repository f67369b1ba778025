/* What the members report about their op-nodes and about L1, and whose word counts. Pure. */
#ifndef OC_CONSENSUS_RULES_MEMBER_REPORTS_H
#define OC_CONSENSUS_RULES_MEMBER_REPORTS_H

#include "consensus/state/block_index.h"

struct member_report {
    uint64_t id;         /* for Raft */
    const char *address; /* NAME@HOST:PORT, borrowed */
    bool is_self;
    bool is_voter;
    bool is_placeholder;     /* an initial member that has never started */
    bool is_recent;          /* its report is recent */
    bool is_head_known;      /* its head is known, however old the report is */
    bool is_node_up;         /* its op-node does */
    bool is_witness;         /* it has no op-node */
    bool rejects_next_block; /* its op-node does not take the next block */
    struct block_id head, safe_head;
    struct block_id origin;                                   /* of its head */
    struct block_id rewound_to, rewound_from, unacknowledged; /* see msg_status_report */
    struct chain_facts facts;
    uint64_t l1_timestamp;       /* of its op-node's L1 head */
    uint64_t endpoint_timestamp; /* of the head of its --l1.rpc; 0: its release does not report it */
    struct derivation_report derivation;
    uint64_t retained_from; /* the oldest payload that it may retain; 0: its release reports neither of these two */
    uint64_t applied_index; /* 0: its release does not report it */
    /* Set by member_reports_evaluate: */
    struct block_id derived; /* the newest block that its op-node has derived from L1 */
    bool is_on_other_chain;  /* its op-node follows another chain */
    bool counts_for_quorum;  /* a voter that is heard, is not foreign, and has an op-node of its own or none */
};

struct member_reports {
    unsigned count; /* all configured members, this one included */
    struct member_report of[CLUSTER_SERVERS_MAX];
    /* Set by member_reports_evaluate: */
    unsigned voters;
    struct chain_id chain; /* by the record; until that names one, by the op-nodes */
    uint64_t l1_number;    /* the highest L1 head of all that count, or the newest origin if that is higher */
    uint64_t l1_timestamp; /* of the newest L1 head of all that count */
};

/* A set of members: bit i is of[i]. */
typedef uint32_t member_set;

/* Call it when all reports are filled in. */
void member_reports_evaluate(struct member_reports *m, const struct block_index *record);

/* Whether these are more than half of the configured voters, heard or not. Only members that count do. */
bool member_reports_have_quorum(const struct member_reports *m, member_set set);
/* NULL: this node is no member. */
const struct member_report *member_reports_self(const struct member_reports *m);
/* What this member's --l1.rpc shows; NULL: it has none that counts. */
const struct l1_view *member_reports_endpoint(const struct member_reports *m, const struct member_report *member);

/* Whether its op-node has just reported a head, and follows this cluster's chain. */
bool member_has_live_node(const struct member_report *member);
/* Whether its op-node has the highest known L1 head, and has derived a later L1 block than that one (0: none). */
bool member_has_derived_past(const struct member_reports *all, const struct member_report *member, uint64_t l1_number);
/* Whether its op-node stands on blocks that the cluster has discarded. */
bool member_is_on_discarded(const struct member_report *member, const struct block_index *record);
/* Whether it is live, and nothing shows that it is on another branch. */
bool member_is_on_chain(const struct member_report *member, const struct block_index *record);

#endif
