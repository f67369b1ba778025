/* What a member observes about the chain and about L1, and the conclusions that consensus draws from those
 * observations. Members report only facts, and consensus/rules evaluates them. In all of these structs, zero means
 * unknown. */
#ifndef OC_SHARED_PROTO_CHAIN_FACTS_H
#define OC_SHARED_PROTO_CHAIN_FACTS_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define CLUSTER_SERVERS_MAX 16
#define HASH_SIZE 32

struct block_id {
    uint64_t number;
    uint8_t hash[HASH_SIZE];
};

static inline bool block_id_equal(const struct block_id *a, const struct block_id *b)
{
    return a->number == b->number && memcmp(a->hash, b->hash, HASH_SIZE) == 0;
}

static inline bool hash_is_known(const uint8_t hash[HASH_SIZE])
{
    static const uint8_t NONE[HASH_SIZE];
    return memcmp(hash, NONE, HASH_SIZE) != 0;
}

/* A range of block numbers, including both ends. */
struct block_range {
    uint64_t first, last;
};

/* Identifies a chain by its L1 and L2 chain IDs and its L2 genesis hash. */
struct chain_id {
    uint64_t l1_id, l2_id;
    uint8_t genesis[HASH_SIZE];
};

static inline bool chain_id_is_known(const struct chain_id *c)
{
    return c->l2_id != 0;
}

/* Returns true only if both chains are known and are different. */
static inline bool chain_id_differs(const struct chain_id *a, const struct chain_id *b)
{
    return chain_id_is_known(a) && chain_id_is_known(b) && memcmp(a, b, sizeof *a) != 0;
}

/* A view of L1 from one source (--l1.rpc or op-node), compared with the L1 origins of the committed chain. */
struct l1_view {
    struct block_id head;
    uint8_t parent_hash[HASH_SIZE];      /* The parent hash of `head`. */
    struct block_id confirmed;           /* The newest L1 origin of the committed chain that this view contains. */
    struct block_id replaced;            /* The listed origin after `confirmed`, if the view has another block there. */
    uint8_t replacement_hash[HASH_SIZE]; /* The hash that this view has in place of `replaced`. */
};

enum l1_endpoint {
    L1_ENDPOINT_NONE,        /* The member has no --l1.rpc. */
    L1_ENDPOINT_UNREACHABLE, /* --l1.rpc has not answered recently. */
    L1_ENDPOINT_OTHER_CHAIN, /* --l1.rpc has the wrong chain ID, or none of the committed chain's L1 origins. */
    L1_ENDPOINT_OK,
    L1_ENDPOINT_COUNT
};

/* What healthd observes about op-node's chain and about L1. Status reports carry these facts to the other members. */
struct chain_facts {
    struct chain_id chain;     /* The chain that op-node follows. */
    uint64_t node_id;          /* A checksum of op-node's peer ID, to detect members that share an op-node. */
    struct block_id finalized; /* op-node's finalized_l2. */
    struct block_id ancestor;  /* The ancestor of op-node's unsafe head at msg_evidence_query.ancestor_number. */
    struct block_id invalid;   /* A block whose hash, according to op-node, does not match its contents. */
    /* The view of L1 that follows from the L1 heads which op-node has reported. It reaches back only to the last
     * skipped head or L1 reorg. */
    struct l1_view node_l1;
    /* The height of op-node's last L1 head that contradicted an earlier one. 0 once the chain has survived that. */
    uint64_t l1_reorg_number;
    uint64_t endpoint_state; /* An enum l1_endpoint. */
    uint64_t endpoint_id;    /* The chain ID that --l1.rpc reports. */
    struct l1_view endpoint; /* The view from --l1.rpc, which is valid only with L1_ENDPOINT_OK. */
};

/* How far an op-node has derived the chain from L1. */
struct derivation_report {
    /* op-node's local_safe_l2, the newest block that it has derived from L1. With interop, safe_l2 lags behind because
     * it also waits for other chains, but op-node reorgs its unsafe chain according to local_safe_l2. */
    struct block_id local_safe;
    uint64_t current_l1; /* The L1 block being derived, or 0 while op-node resets or its execution client syncs. */
};

/* What a member knows about an op-node on another branch than the committed chain. Consensus sets all fields but the
 * first. */
struct branch_report {
    uint8_t ancestor_parent[HASH_SIZE]; /* The parent hash of chain_facts.ancestor. */
    struct block_id rederived;          /* A discarded block that op-node has derived anew (undo_rewind.h). */
    /* The index of the log entry that holds msg_status_report.unacknowledged. */
    uint64_t failed_index;
};

/* Further details about --l1.rpc: the timestamp of its head, and whether it is rate-limited. */
struct endpoint_report {
    uint64_t head_timestamp;
    /* If the last request exceeded the provider's rate limit or quota, this is the response's JSON-RPC error code or,
     * failing that, its HTTP status. Otherwise it is 0. */
    int64_t quota_code;
};

/* Ethereum's block time. Safety margins are defined as numbers of Ethereum blocks, and this constant converts them to
 * durations, which also apply to a faster L1. */
#define L1_SLOT_S UINT64_C(12)
/* An L1 head older than this is stale. The limit equals 15 slots, and Ethereum never misses that many in a row. */
#define L1_LAG_MAX_S 180
/* The number of L1 blocks after which an L1 block is assumed to be final. Ethereum normally needs at most 96. */
#define L1_FINALITY_BLOCKS 128

/* The deepest L1 reorg that the cluster can detect, in L1 blocks. It is the number of blocks that an L1 with four
 * blocks per second produces while Ethereum produces L1_FINALITY_BLOCKS. One message cannot hold that many L1 origins,
 * so struct msg_evidence_query lists the ORIGINS_NEWEST_MAX newest ones and only a sample of the rest. */
#define ORIGINS_DEPTH_MAX (L1_FINALITY_BLOCKS * L1_SLOT_S * 4)
#define ORIGINS_NEWEST_MAX L1_FINALITY_BLOCKS
#define ORIGINS_STRIDE 64
#define ORIGINS_OLDER_MAX (ORIGINS_DEPTH_MAX / ORIGINS_STRIDE + ORIGINS_STRIDE)

/* What consensus asks healthd to look up. healthd answers in the struct chain_facts of its health reports. */
struct msg_evidence_query {
    uint64_t ancestor_number; /* The height for chain_facts.ancestor, or 0 if none is needed. */
    uint64_t l1_id;           /* The chain ID of the L1 on which the cluster's L2 chain builds. */
    uint64_t l1_number;       /* The number of the highest L1 head that any member has reported. */
    /* A checksum that changes with each new sign of an L1 reorg, which makes healthd query --l1.rpc again. */
    uint64_t reorg_fingerprint;
    /* Consensus suspects an L1 reorg, and may need --l1.rpc to prove it. healthd then lifts its own limit on the rate
     * of requests to that endpoint. */
    uint64_t suspects_reorg;
    uint64_t first_origin, origin_count;
    /* The hashes of the committed chain's newest L1 origins, starting at the L1 block number `first_origin`. */
    uint8_t origins[ORIGINS_NEWEST_MAX][HASH_SIZE];
    /* A sample of older L1 origins, in ascending order: one from each group of ORIGINS_STRIDE consecutive origins. One
     * group is listed in full: the one with the newest origin that healthd has found on --l1.rpc. If a deep L1 reorg
     * has happened, it began just above that origin. */
    uint64_t older_count;
    struct block_id older[ORIGINS_OLDER_MAX];
};

/* ---- Conclusions of consensus ---- */

/* The highest blocks that the op-nodes of a quorum have reported as safe and as finalized. */
struct safe_marks {
    uint64_t safe, finalized;
};

#define QUARANTINES_MAX 16

/* A range of blocks that were discarded by an operator or by --raft.drop-refused-blocks. Their payloads stay on disk as
 * long as the retention cap allows. */
struct quarantine {
    struct block_range blocks;
    uint8_t last_hash[HASH_SIZE];
    uint64_t index; /* The index of the log entry that discarded the blocks, or 0 in an unused slot. */
};

/* Why committed blocks were discarded. The values are stored in the log. */
enum rewind_reason {
    REWIND_NONE,
    REWIND_L1_REORG, /* The blocks' L1 origins were reorged out. */
    REWIND_BAD_HASH, /* The hash of the first discarded block does not match its contents. */
    REWIND_INVALID,  /* A quorum's clients reject the first discarded block. */
    REWIND_MAJORITY, /* A quorum's op-nodes have other blocks in place of the discarded ones. */
    REWIND_OPERATOR, /* An operator ran adopt-head. */
    REWIND_REASON_COUNT
};

/* What justified a move of the consensus head. `lost` and `found` are the fields of struct evidence. The values are
 * stored in the log. */
enum evidence_kind {
    EVIDENCE_NONE,
    EVIDENCE_L1_HASH, /* A quorum has the L1 block `found` in place of the origin `lost`. */
    /* A quorum shares the sequencer's L1 head, and the sequencer builds on the L1 block `found` in place of the origin
     * `lost`. */
    EVIDENCE_NEW_ORIGIN,
    EVIDENCE_REWOUND,  /* A quorum shares the L1 head `found`, and rewound to before the origin `lost`. */
    EVIDENCE_DERIVED,  /* A quorum has derived `found` from L1, on another branch than the block `lost`. */
    EVIDENCE_BAD_HASH, /* A quorum reports that the hash of the block `lost` does not match its contents. */
    EVIDENCE_REFUSED,  /* A quorum rejects the block `lost`, and --raft.drop-refused-blocks is set. */
    EVIDENCE_OPERATOR,
    EVIDENCE_DESCENDS, /* The block `found` descends from the consensus head, so nothing is discarded. */
    /* The commit of the block `lost` failed, and a quorum has the block `found` in its place. No feature level has this
     * kind, so the log stores such a rewind without one (move_head_propose()). */
    EVIDENCE_FAILED_COMMIT,
    EVIDENCE_KIND_COUNT
};

/* Why the consensus head moved without a commit. The log entry of the move stores this struct. */
struct evidence {
    uint32_t kind;   /* An enum evidence_kind. */
    uint32_t voters; /* The number of configured voters at the time. */
    struct block_id lost, found;
    /* The Raft IDs of the voters that reported the evidence, followed by zeros. JSON calls these voters `witnesses`. */
    uint64_t attesting_voters[CLUSTER_SERVERS_MAX];
};

/* The position of an op-node's unsafe head relative to the committed chain (consensus/rules/head_position.h). */
enum head_position {
    POSITION_ON_CHAIN, /* op-node is on the committed chain or ahead of it, or its position is unknown. */
    /* op-node rewound to the last block of an epoch, and it is not yet known whether the L1 origin of the next
     * committed block was reorged out. */
    POSITION_REWOUND,
    /* op-node rewound, and the block index lacks the L1 origin of the next block, so that origin cannot be checked. */
    POSITION_REWOUND_BELOW_INDEX,
    POSITION_BELOW_ORPHANED, /* op-node has left the orphaned blocks, but consensus has not discarded them yet. */
    POSITION_ON_ORPHANED,    /* op-node is on an orphaned block that consensus has not discarded yet. */
    /* op-node is on a discarded block that L1 may contradict. The block was discarded because of an L1 reorg, because a
     * quorum's op-nodes have other blocks, or by an operator if the committed chain lacks the block's L1 origin. */
    POSITION_ON_DISCARDED,
    /* op-node is on another branch, or on any other discarded block. */
    POSITION_DIVERGED,
};

#endif
