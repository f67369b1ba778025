/* What a member knows about the chain and about L1, and what consensus makes of it. Members report facts and never
 * conclusions: consensus/rules/validate_head_move.h draws those. In all of these structs, zero means "not known". */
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

/* Consecutive block numbers, both inclusive. */
struct block_range {
    uint64_t first, last;
};

/* Which chain it is. */
struct chain_id {
    uint64_t l1_id, l2_id;
    uint8_t genesis[HASH_SIZE];
};

static inline bool chain_id_is_known(const struct chain_id *c)
{
    return c->l2_id != 0;
}

/* A chain that is not known differs from none. */
static inline bool chain_id_differs(const struct chain_id *a, const struct chain_id *b)
{
    return chain_id_is_known(a) && chain_id_is_known(b) && memcmp(a, b, sizeof *a) != 0;
}

/* L1 as one source shows it. An origin is an L1 block that blocks of this chain build on. */
struct l1_view {
    struct block_id head;
    uint8_t parent_hash[HASH_SIZE];      /* of the head */
    struct block_id confirmed;           /* the newest origin that it has */
    struct block_id replaced;            /* the origin after that one, if it has another block there … */
    uint8_t replacement_hash[HASH_SIZE]; /* … and that block */
};

enum l1_endpoint {
    L1_ENDPOINT_NONE,        /* the member has no --l1.rpc */
    L1_ENDPOINT_UNREACHABLE, /* no recent answer */
    L1_ENDPOINT_OTHER_CHAIN, /* its chain id is wrong, or it has none of the origins */
    L1_ENDPOINT_OK,
    L1_ENDPOINT_COUNT
};

struct chain_facts {
    struct chain_id chain;     /* that op-node follows */
    uint64_t node_id;          /* a checksum of op-node's peer id */
    struct block_id finalized; /* op-node's finalized_l2 */
    struct block_id ancestor;  /* of op-node's head, at the height that consensus has asked for */
    struct block_id invalid;   /* op-node says that the hash of this block does not match its contents */
    struct l1_view node_l1;    /* from the L1 heads that op-node has seen without a break or a skip */
    uint64_t l1_reorg_number;  /* where one of op-node's L1 heads has last contradicted an earlier one */
    uint64_t endpoint_state;   /* enum l1_endpoint */
    uint64_t endpoint_id;      /* the chain id that --l1.rpc answers */
    struct l1_view endpoint;   /* only with L1_ENDPOINT_OK */
};

/* How far an op-node has derived the chain from L1. */
struct derivation_report {
    /* local_safe_l2. With interop, safe_l2 also waits for other chains, but op-node reorgs by this head. */
    struct block_id local_safe;
    uint64_t current_l1; /* the L1 block that it is reading; 0 while it resets or its execution client syncs */
};

/* More about --l1.rpc, for operators. No decision depends on it. */
struct endpoint_report {
    uint64_t head_timestamp;
    /* If the last request exceeded a rate limit or quota: its JSON-RPC error code, or else its HTTP status. */
    int64_t quota_code;
};

/* Margins in L1 blocks are chosen for Ethereum. On a faster L1, they must last as long as this many seconds a block. */
#define L1_SLOT_S UINT64_C(12)
/* Ethereum is normally final after 96 blocks at most. */
#define L1_FINALITY_BLOCKS 128

/* How many origins a reorg may remove: the same time at four L1 blocks a second. They do not fit into one message, so
 * a question names the newest ones, and one per stride of the older ones. */
#define ORIGINS_DEPTH_MAX (L1_FINALITY_BLOCKS * L1_SLOT_S * 4)
#define ORIGINS_NEWEST_MAX L1_FINALITY_BLOCKS
#define ORIGINS_STRIDE 64
#define ORIGINS_OLDER_MAX (ORIGINS_DEPTH_MAX / ORIGINS_STRIDE + ORIGINS_STRIDE)

/* What consensus wants to know from healthd. */
struct msg_question {
    uint64_t ancestor_number;   /* see chain_facts.ancestor; 0: none */
    uint64_t l1_id;             /* of the chain */
    uint64_t l1_number;         /* the highest L1 head that any member has */
    uint64_t reorg_fingerprint; /* changes with each new sign of a reorg: then ask the endpoint again */
    uint64_t suspects_reorg;    /* a decision may be waiting for the endpoint, so the request budget does not apply */
    uint64_t first_origin, origin_count;
    uint8_t origins[ORIGINS_NEWEST_MAX][HASH_SIZE]; /* the newest ones of the chain, oldest first */
    /* Ascending. The stride of the origin that the endpoint last confirmed is complete: a deep reorg begins there. */
    uint64_t older_count;
    struct block_id older[ORIGINS_OLDER_MAX];
};

/* ---- conclusions ---- */

/* The highest blocks that the op-nodes of a quorum have reported as safe and as finalized. */
struct safe_marks {
    uint64_t safe, finalized;
};

#define QUARANTINES_MAX 16

/* Blocks that an operator has discarded. Their payloads stay on disk while the retention cap leaves room. */
struct quarantine {
    struct block_range blocks;
    uint8_t last_hash[HASH_SIZE];
    uint64_t index; /* of the log entry that discarded them; 0: the slot is unused */
};

/* These numbers are stored in the log. */
enum evidence_kind {
    EVIDENCE_NONE,
    EVIDENCE_L1_HASH,    /* a majority has `found` in place of the origin `replaced` */
    EVIDENCE_NEW_ORIGIN, /* a majority shares an L1 head, on which the sequencer builds on `found` in place of
                            `replaced` */
    EVIDENCE_REWOUND, /* a majority shares the L1 head `found`, and has left all blocks from the origin `replaced` on */
    EVIDENCE_DERIVED, /* a majority has derived `found` from L1, and it does not lead to or from the block `replaced` */
    EVIDENCE_BAD_HASH, /* a majority says that the hash of the block `replaced` does not match its contents */
    EVIDENCE_REFUSED,  /* a majority does not take the block `replaced`, and --raft.drop-refused-blocks is set */
    EVIDENCE_OPERATOR,
    EVIDENCE_DESCENDS, /* the witnesses have `found`, which builds on the head: no block goes */
    EVIDENCE_KIND_COUNT
};

/* Why the head moved without a commit. */
struct evidence {
    uint32_t kind;   /* enum evidence_kind */
    uint32_t voters; /* how many the cluster had */
    struct block_id lost, found;
    uint64_t attesting_voters[CLUSTER_SERVERS_MAX]; /* their raft ids; then zeros */
};

/* Where an op-node's head is, by the record of the chain and by what the members report. */
enum head_position {
    POSITION_ON_CHAIN, /* at the head, below it, or on a block that consensus has not heard of yet */
    POSITION_REWOUND, /* it went back to the end of an epoch, and nothing shows yet whether L1 still has the next one */
    POSITION_REWOUND_BELOW_INDEX, /* as IN_DOUBT, but below the record: a new block there would show nothing */
    POSITION_BELOW_ORPHANED,      /* it is below blocks that must go */
    POSITION_ON_ORPHANED,         /* on a block that must go, and has not gone yet */
    POSITION_ON_DISCARDED,        /* on a block that was given up because of L1 */
    POSITION_DIVERGED, /* on one that was given up for another reason, or on another block than the chain has there */
};

#endif
