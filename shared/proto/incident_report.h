/* The part of a status report that explains stalls and elections. It is used only for events, logs and metrics, and no
 * decision depends on it. The values of these enums are sent to peers,
 * so add new ones only at the end. */
#ifndef OC_SHARED_PROTO_INCIDENT_REPORT_H
#define OC_SHARED_PROTO_INCIDENT_REPORT_H

#include "shared/proto/chain_facts.h"

/* Why a server needs a new leader, as far as that server can tell. */
enum election_cause {
    ELECTION_UNKNOWN,
    ELECTION_FIRST,     /* The cluster has never had a leader. */
    ELECTION_STARTUP,   /* This server has known no leader since its consensus worker started. */
    ELECTION_TRANSFER,  /* The leader asked a voter to campaign. */
    ELECTION_SILENCE,   /* The leader's messages stopped. */
    ELECTION_CLOSED,    /* The connection to the leader closed. */
    ELECTION_STEP_DOWN, /* The leader stepped down. */
    ELECTION_NO_QUORUM, /* This server led, and no quorum answered it. */
    ELECTION_CAUSE_COUNT
};

/* Why a leader commits no blocks or gives up leadership. */
enum leader_reason {
    LEADER_REASON_NONE,
    LEADER_REQUESTED,     /* An operator requested a transfer. */
    LEADER_STOPS_OP_NODE, /* An operator stops or restarts its op-node. */
    LEADER_STOPS,         /* Its conductor stops. */
    LEADER_OUTRANKED,     /* It commits blocks, but another voter ranks higher. */
    LEADER_UNPUBLISHED,   /* No follower receives its blocks by gossip. */
    LEADER_LATE,          /* It commits no blocks, and reports nothing that explains that. */
    LEADER_NOT_READY,     /* The detail is an enum ready_reason. */
    LEADER_FAILS_CHECK,   /* The detail is an enum health_reason. */
    LEADER_AT_SAFE_LAG,
    LEADER_SLOW,            /* It commits blocks, but the chain falls behind (ATTEMPT_SLOW). */
    LEADER_REJECTED,        /* op-node rejects its starts, or consensus rejects its blocks (ATTEMPT_REJECTED). */
    LEADER_DERIVING,        /* op-node builds no block while it derives a batch. */
    LEADER_REFUSES_COMMITS, /* The detail is an enum commit_refusal. */
    LEADER_REASON_COUNT
};

/* Why a conductor turns its op-node's commits away, whatever the state of the chain is. */
enum commit_refusal {
    COMMIT_REFUSAL_NONE,
    COMMIT_REFUSAL_UNREADABLE,
    COMMIT_REFUSAL_TOO_LARGE,
    COMMIT_REFUSAL_FORBIDDEN,
    COMMIT_REFUSAL_FUTURE,
    COMMIT_REFUSAL_LEVEL,
    COMMIT_REFUSAL_OVERLOAD,
    COMMIT_REFUSAL_COUNT
};

struct leader_state {
    uint32_t reason; /* An enum leader_reason. */
    uint32_t detail;
};

/* How a member knows when the last block was committed, from worst to best. */
enum stall_basis {
    STALL_BASIS_NONE,      /* It has seen no commit since it started. */
    STALL_BASIS_TIMESTAMP, /* It has only the block's timestamp. */
    STALL_BASIS_SEEN,      /* It or another member saw the commit. */
};

/* The `code` of a stall's event. A stall of unknown length has a guess, which may be shorter than two block times. */
enum stall_length { STALL_LENGTH_SEEN, STALL_LENGTH_ESTIMATED, STALL_LENGTH_UNKNOWN };

struct incident_report {
    /* The sender's struct stall (supervisor/conductor/incident/stall.h). A member that has restarted learns from it how
     * long the chain has been stalled, and why. */
    struct block_id head;
    uint64_t age_ms;
    uint32_t basis; /* An enum stall_basis. */
    uint32_t follows_halt, lacked_quorum;
    uint32_t election; /* An enum election_cause. */
    uint64_t leader;   /* The position in the membership of the leader that the cause refers to, plus 1, or 0. */
    struct leader_state state;
    /* Why the sender is transferring leadership, or did so when it last led. Its successor states this reason. */
    struct leader_state transfer;
};

#endif
