/* What healthd reports about the kind of consensus client, and about problems with replaying blocks to it. */
#ifndef OC_SHARED_PROTO_CLIENT_REPORT_H
#define OC_SHARED_PROTO_CLIENT_REPORT_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/rollup_rules.h"

/* A fault that stops op-node until it is restarted or an operator intervenes. JSON calls this `trouble`. */
enum client_fault {
    CLIENT_FAULT_NONE,
    CLIENT_FAULT_WEDGED,    /* The sequencer hangs on a block, and has left two stop calls unanswered. */
    CLIENT_FAULT_NO_HEAD,   /* op-node has no head, and consensus has no payload whose replay would give it one. */
    CLIENT_FAULT_TOO_LARGE, /* op-node lacks a block that is too large to replay in an RPC request. */
    /* A block that is too large for a request to op-node was sent to the execution client over the Engine API, but
     * op-node has not noticed that block. */
    CLIENT_FAULT_BLOCK_UNSEEN,
    CLIENT_FAULT_STUCK, /* op-node accepted replayed blocks, but its head has not moved. */
    CLIENT_FAULT_GAP,   /* The execution client lacks blocks below op-node's head that no replay can supply. */
    CLIENT_FAULT_COUNT
};

/* The result of the last check of --engine.rpc. */
enum engine_state { ENGINE_UNCHECKED, ENGINE_OK, ENGINE_UNREACHABLE, ENGINE_UNAUTHORIZED, ENGINE_WRONG_API };

/* The result of the last call of txpool_status, without which healthd cannot warn about empty blocks. */
enum txpool_state { TXPOOL_UNCHECKED, TXPOOL_OK, TXPOOL_UNREACHABLE, TXPOOL_REJECTED };

struct client_report {
    uint32_t kind;  /* An enum client_kind, which is CLIENT_AUTO until the client is identified. */
    uint32_t fault; /* An enum client_fault. */
    /* The number of the first block to replay, if op-node has no head or its execution client lacks that head.
     * Otherwise 0. */
    uint64_t needs_from;
    struct block_id block; /* The block that `fault` refers to. */
    uint64_t block_bytes;  /* The size of that block, if it is too large. */
    uint64_t gas_limit;    /* The gas limit of the newest block, or 0 if unknown. */
    uint64_t status_ms;    /* How long a sync status call takes, or 0 if op-node answers it quickly. */
    uint64_t silent_ms;    /* How long op-node has answered no call at all. */
    uint32_t has_engine;
    uint32_t engine; /* An enum engine_state. */
    uint64_t txpool; /* An enum txpool_state. */
    /* For QUIRK_RESTARTS_RESET: the client cannot sequence yet, and an admin call may still delay it. */
    uint32_t is_in_first_reset, may_restart_reset;
    uint64_t is_supernode;         /* --node.rpc names one of the chains of an op-supernode. */
    struct hard_fork unknown_fork; /* All zero if there is none. */
};

#endif
