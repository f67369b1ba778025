/* The bodies of the messages between the supervisor and consensus: leadership, transfers, exports and head events. The
 * status report is in status_report.h, and the evidence query for healthd in chain_facts.h. */
#ifndef OC_SHARED_PROTO_MESSAGES_SUPERVISOR_CONSENSUS_H
#define OC_SHARED_PROTO_MESSAGES_SUPERVISOR_CONSENSUS_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/incident_report.h"
#include "shared/proto/messages_common.h"
#include "shared/proto/orders.h"

#include <stdint.h>

enum raft_role { RAFT_ROLE_FOLLOWER, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, RAFT_ROLE_STOPPED };

/* Whether this node's peers belong to another cluster, as after a second bootstrap. UNREACHABLE means that such a
 * cluster may exist, but is not in contact. OLDER and NEWER mean that it is running, and that its Raft configuration is
 * older or newer than this node's. */
enum other_cluster { OTHER_CLUSTER_NONE, OTHER_CLUSTER_UNREACHABLE, OTHER_CLUSTER_OLDER, OTHER_CLUSTER_NEWER };

/* This node's leadership state. Consensus sends it to the supervisor whenever a field other than the head changes. */
struct msg_leadership {
    uint32_t state;        /* An enum raft_role. */
    uint32_t leader_ready; /* This node leads, and has applied an entry of its own term. */
    uint64_t term;
    char leader_id[SERVER_ID_SIZE]; /* The leader's name, or "" if unknown. */
    uint32_t head_valid;
    uint32_t fresh_bootstrap;    /* This node created the cluster, and no operator has resumed it yet. */
    uint32_t is_operator_choice; /* This node leads because an operator transferred leadership to it. */
    uint32_t other_cluster;      /* Whether this node's peers belong to another cluster (enum other_cluster). */
    uint32_t is_unstarted;       /* This node has --raft.initial-members, and no block in its log. */
    uint32_t has_blocks;         /* This node's log has a block, even if it has applied none since it started. */
    uint64_t is_contested;       /* The condition of VETO_OTHER_CLUSTER holds on this node. */
    uint64_t election_cause;     /* Why this node knows no leader, or why it was elected (enum election_cause). */
    struct halt_drain_state halt_drain;
    struct block_id head;
    /* This node leads, and has built a block in this term. The change wakes the supervisor, so that it records the
     * change of sequencer at once, and not only at its next look at the shared page. */
    uint64_t has_built;
};

/* Describes an automatic membership change, which the supervisor records as an event. */
struct msg_repair {
    char id[SERVER_ID_SIZE]; /* The name of the member concerned. */
    char text[TEXT_SIZE];    /* The rest of a sentence that begins with `id`. */
};

struct msg_transfer {
    char target_id[SERVER_ID_SIZE]; /* The transfer target, or "" for the most up-to-date voter. */
    char target_addr[SERVER_ADDR_SIZE];
    uint32_t timeout_ms;
    uint32_t is_operator_choice; /* An operator chose the target. */
    uint32_t steps_down;         /* Step down if the transfer fails, because this leader commits no blocks. */
    uint32_t reserved;
};

/* Announces a planned leadership transfer. The next committed block is this leader's last, so the relay stops
 * forwarding flashblocks when that block is committed. */
struct msg_last_block {
    uint64_t term;
    uint32_t is_wanted; /* 0 once the transfer has ended. If this node still leads, the relay forwards again. */
    uint32_t reserved;
};

struct msg_transfer_result {
    int32_t rc;            /* 0 if this node no longer leads, otherwise an OC_* error code. */
    uint32_t stepped_down; /* 1 if this node stepped down because the transfer failed. */
    char new_leader_id[SERVER_ID_SIZE];
    char text[TEXT_SIZE];
};

/* Asks consensus for the consensus head and every payload above `above_number`. Unless `is_local` is set, this node
 * must be the leader, and consensus answers only after a Raft barrier has confirmed that. */
struct msg_export {
    uint64_t above_number;
    /* The last block to export, which must be in the chain. Number 0 stands for the consensus head. */
    struct block_id up_to;
    uint64_t deadline_mono_ns;
    uint32_t is_local; /* Export what this node has, without a barrier, even if it does not lead. */
    uint32_t reserved;
};

#define EXPORT_BLOCKS_MAX 64 /* The most retained payloads that one export contains. */

struct msg_export_result {
    int32_t rc;
    uint32_t head_valid; /* 0 if there is no consensus head yet, in which case the message has no fd. */
    uint64_t term;
    struct block_id head;
    /* The number of payload records in the fd, or 0 without an fd. Each record is preceded by its length as a u64. */
    uint64_t record_count;
    uint64_t total_bytes;
    /* The export was cut short, so `head` is only the last block in the fd. Another export yields the rest. */
    uint64_t is_partial;
};

/* Grants or withdraws the commit permit, which lets op-node replace unacknowledged blocks. The supervisor grants the
 * permit once it has seen op-node on the consensus head in `term`. */
struct msg_permit {
    uint64_t term;
    uint32_t is_granted;
    uint32_t reserved;
};

enum head_event {
    HEAD_CONFLICT, /* A payload was rejected, because op-node has left the committed chain. */
    HEAD_AHEAD,    /* A payload was rejected, because op-node is ahead of the consensus head. */
    HEAD_ADOPTED,  /* The leader has proposed to adopt a head that a quorum reports. */
    HEAD_REWOUND,  /* Committed blocks were discarded. Every member reports this event. */
    HEAD_ADVANCED, /* An adoption, by a quorum or by an operator, has taken effect without discarding a block. */
};

/* Reports that a payload was rejected because it does not fit the committed chain, or that the consensus head was moved
 * by an adoption or a rewind. */
struct msg_head_event {
    uint64_t term;
    /* For HEAD_CONFLICT, the rejected payload's number. For a move, the lowest block that is certain to be
     * discarded, or the one after `head`. Otherwise the number of `head`. */
    uint64_t from_number;
    uint32_t kind;         /* An enum head_event. */
    uint32_t reason;       /* For HEAD_REWOUND, an enum rewind_reason. */
    struct block_id head;  /* The consensus head before the event. */
    struct block_id block; /* The rejected payload, or the new head. */
    /* For HEAD_REWOUND, the first discarded block and its L1 origin, or all zero if unknown. */
    struct block_id first, lost_l1;
    uint64_t acknowledged_count; /* For HEAD_REWOUND, how many discarded blocks may have been acknowledged. */
    uint64_t uncertain_count;    /* So many blocks below `from_number` may be discarded too (fork_search.h). */
    uint64_t log_index;          /* For HEAD_REWOUND and HEAD_ADVANCED, the entry that has moved the head. */
    uint64_t is_past;            /* The move is only to be recorded, because it has not happened just now. */
    /* For HEAD_REWOUND and HEAD_ADVANCED, the evidence. Its kind is EVIDENCE_NONE if the log entry stores none. */
    struct evidence evidence;
    char attesting_voters[TEXT_SIZE]; /* The names of the attesting voters, separated by commas. */
};

struct msg_order_applied {
    uint64_t index;       /* The index of the log entry. */
    struct block_id head; /* The consensus head at that entry. */
    struct order_command order;
};

/* Which files of --consensus.tls.* have a part that OpenSSL skips. */
struct msg_skipped_pem {
    uint8_t in_cert, in_key, in_ca;
    uint8_t reserved[5];
};

struct msg_certificates_result {
    uint32_t is_accepted; /* 0 if the new certificates were rejected, and the old ones stay in use. */
    uint32_t reserved;
};

#endif
