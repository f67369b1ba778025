/* What healthd reports about the kind of client, and about replaying blocks to it. */
#ifndef OC_SHARED_PROTO_CLIENT_REPORT_H
#define OC_SHARED_PROTO_CLIENT_REPORT_H

#include "shared/proto/chain_facts.h"

/* What keeps op-node from going on, until it is restarted or an operator acts. */
enum client_fault {
    CLIENT_FAULT_NONE,
    CLIENT_FAULT_WEDGED,       /* it has answered neither of two stops: its sequencer holds on to a block */
    CLIENT_FAULT_NO_HEAD,      /* it has no head, and consensus has no block that would give it one */
    CLIENT_FAULT_TOO_LARGE,    /* it lacks a block that does not fit into a request */
    CLIENT_FAULT_BLOCK_UNSEEN, /* its execution client has got that block by the Engine API, but op-node does not look
                                  there */
    CLIENT_FAULT_STUCK,        /* it has got blocks, and has not moved: see QUIRK_RETRIES_FOREVER */
    CLIENT_FAULT_GAP,          /* its execution client lacks the blocks below its head, and does not get them */
    CLIENT_FAULT_COUNT
};

/* The result of the last check of --engine.rpc. */
enum engine_state { ENGINE_UNCHECKED, ENGINE_OK, ENGINE_UNREACHABLE, ENGINE_UNAUTHORIZED, ENGINE_WRONG_API };

struct hard_fork {
    char name[32];
    uint64_t time_s; /* of its activation; 0: there is no such fork */
};

struct client_report {
    uint32_t kind;  /* enum client_kind; CLIENT_AUTO: not asked yet */
    uint32_t fault; /* enum client_fault */
    /* op-node has no head, or one that its execution client lacks. Blocks from this one on would help. 0: not so. */
    uint64_t needs_from;
    struct block_id block; /* that is too large … */
    uint64_t block_bytes;  /* … and its size */
    uint64_t gas_limit;    /* of the newest block; 0: not known */
    uint64_t status_ms;    /* how long a status takes; 0: it is answered from memory */
    uint64_t silent_ms;    /* for how long healthd has seen op-node answer no call at all */
    uint32_t has_engine;
    uint32_t engine; /* enum engine_state */
    struct hard_fork unknown_fork;
};

#endif
