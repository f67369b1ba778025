/* Decides the next step of a replay, which moves op-node from its own unsafe head to the consensus head. This module
 * does no I/O. op_node_post_blocks.c performs the step, reads the heads again and asks for the next step.
 *
 * The cases are tested in this order:
 * 1. The execution client's head is needed, but has not been read yet: read it.
 * 2. op-node has no head: wait. If op-node is waiting for its first block (execution-layer sync), post the blocks that
 *    its execution client can execute next.
 * 3. op-node is at the consensus head, and its execution client has that block: done. For a start, the execution
 *    client's head is enough if op-node itself refuses a wrong head (QUIRK_CHECKS_START), because its status can lag.
 * 4. The client makes any block that it receives its head (QUIRK_ACCEPTS_ANY_BLOCK). An old block would cause an unsafe
 *    reorg, so find the last block that the execution client shares with the chain, and post only the later ones.
 * 5. The execution client has lost blocks below op-node's head. op-node ignores such blocks, so import them through
 *    the Engine API, or fail without --engine.rpc.
 * 6. Otherwise, post the blocks above op-node's head. This fails if that head is above the consensus head or on another
 *    branch, or if a payload is missing. The supervisor then decides whether to wait or to reset op-node.
 *
 * A block that is too large for op-node's RPC is imported through the Engine API instead of being posted. */
#ifndef OC_HEALTHD_COMMANDS_REPLAY_STEP_H
#define OC_HEALTHD_COMMANDS_REPLAY_STEP_H

#include "healthd/commands/payloads.h"
#include "healthd/rpc/node_status.h"
#include "shared/proto/messages_supervisor_healthd.h"

#define REPLAY_LATEST_BLOCK UINT64_MAX

/* The blocks that were read from the execution client since op-node's sync status was last read. An unknown block is
 * all zero. */
struct el_blocks {
    bool is_asked;
    struct block_id latest;
    struct block_id lower; /* The last block read while searching for an ancestor of the consensus head. */
};

struct replay_input {
    const struct msg_node_cmd *cmd;
    const struct payloads *records; /* The command's payloads, or NULL if it has none. */
    struct block_id own;            /* op-node's unsafe head, or all zero if op-node reports none. */
    struct el_blocks el;
    bool has_engine;
    bool is_start_refused; /* op-node has refused to start on the consensus head, and was sent no payload since. */
    bool has_imported;     /* All blocks up to the consensus head were imported through the Engine API. */
    uint64_t too_large;    /* The number of a block that is too large for op-node's RPC, or 0. */
};

enum replay_action {
    REPLAY_AT_HEAD,  /* op-node is at the consensus head. */
    REPLAY_POST,     /* Post the payloads [first_needed, needed_end) to op-node. */
    REPLAY_IMPORT,   /* Import the payloads [first_needed, needed_end) through the Engine API. */
    REPLAY_QUERY_EL, /* Read block `number` from the execution client, and decide again. */
    REPLAY_WAIT,     /* op-node has no unsafe head yet, so read its status again later. */
    REPLAY_FAIL
};

struct replay_step {
    enum replay_action action;
    enum node_rc rc; /* The command's result code, for REPLAY_FAIL. */
    size_t first_needed, needed_end;
    uint64_t number;
    char text[TEXT_SIZE]; /* The error message, for REPLAY_FAIL. */
};

void replay_decide(const struct replay_input *c, struct replay_step *ret);

/* Returns op-node's unsafe head. If a client with QUIRK_OMITS_HEAD reports none, returns its execution client's
 * head. */
struct block_id replay_own_head(const struct replay_input *c);

#endif
