/* The bodies of the messages between rpcd and consensus: commits, membership changes, orders and payload reads. Those
 * for disaster recovery are in recovery.h, and those for forwarded calls in forwarded_calls.h. */
#ifndef OC_SHARED_PROTO_MESSAGES_RPCD_CONSENSUS_H
#define OC_SHARED_PROTO_MESSAGES_RPCD_CONSENSUS_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"
#include "shared/proto/orders.h"

#include <stdint.h>

struct msg_ring {
    uint64_t bytes;
};

/* When a commit reached each stage, in nanoseconds, or 0 if it has not. */
struct commit_stamps {
    uint64_t first_byte;
    uint64_t body_complete;
    uint64_t parsed;
    uint64_t copied;   /* Consensus has copied the payload. */
    uint64_t proposed; /* The entry was passed to Raft and sent to the followers. */
    uint64_t leader_durable;
    uint64_t quorum; /* Raft's commit index has reached the entry. */
    uint64_t applied;
};

#define COMMIT_IN_FD UINT64_MAX

struct msg_commit {
    uint64_t offset; /* The payload record's offset in the ring buffer, or COMMIT_IN_FD. */
    uint64_t len;    /* The length of the payload record. */
    uint64_t deadline_mono_ns;
    struct block_id block;
    struct commit_stamps stamps;
};

struct msg_commit_result {
    int32_t rc; /* 0 if a quorum has stored the block and this node has applied it. */
    uint32_t head_valid;
    uint64_t index;
    struct block_id head;
    struct commit_stamps stamps;
    char text[TEXT_SIZE];
};

enum member_verb { MEMBER_ADD_VOTER = 1, MEMBER_ADD_NONVOTER, MEMBER_REMOVE, MEMBER_DEMOTE };

struct msg_member_op {
    uint32_t verb;
    uint32_t is_forced; /* Make the change even if too few reachable voters would remain. */
    uint64_t version;   /* The configuration version that the caller expects, or 0 for any. */
    uint64_t deadline_mono_ns;
    char id[SERVER_ID_SIZE];
    char addr[SERVER_ADDR_SIZE];
};

struct msg_member_result {
    int32_t rc;
    uint32_t reserved;
    uint64_t version;
    char text[TEXT_SIZE];
};

/* Whether a halt keeps the unsafe blocks from op-batcher. */
enum withholding {
    WITHHOLDING_UNCHANGED, /* A halt that is in force stays as it is, and a new one withholds nothing. */
    WITHHOLDING_ON,
    WITHHOLDING_OFF,
};

struct msg_order {
    struct order_command order;
    uint64_t is_forced;   /* The caller accepts the loss for which the order would be refused. */
    uint64_t withholding; /* For ORDER_VERB_HALT, an enum withholding. */
    uint64_t deadline_mono_ns;
};

/* Identifies one payload, for rpcd's cache. Number and hash are not enough: after a block was discarded because its
 * hash did not match its contents, a correct payload with the same number and hash can follow. The time of the last
 * change of the consensus head tells the two apart. */
struct payload_identity {
    struct block_id block;
    uint64_t head_changed_ms;
};

struct msg_payload_get {
    struct block_id block;         /* The block to fetch, by number. Number 0 stands for the consensus head. */
    uint64_t is_discarded;         /* Fetch a discarded block, for which the hash in `block` is optional. */
    struct payload_identity known; /* The payload that rpcd has cached, or all zero. */
};

struct msg_payload_result {
    int32_t rc;            /* OC_EUNKNOWN if the payload is not retained. */
    uint32_t is_unchanged; /* The payload is the one that rpcd has cached, so the message has no fd. */
    struct payload_identity version;
    uint64_t bytes;
};

#endif
