/* Decides the next step to bring op-node from its unsafe head to the consensus head. A pure function. */
#ifndef OC_HEALTHD_COMMANDS_REPLAY_STEP_H
#define OC_HEALTHD_COMMANDS_REPLAY_STEP_H

#include "healthd/commands/payloads.h"
#include "healthd/rpc/node_status.h"

#define REPLAY_LATEST_BLOCK UINT64_MAX

/* The execution client, as it answered after op-node's status. All zero: it has not said. */
struct el_blocks {
    bool is_asked;
    struct block_id latest;
    struct block_id lower; /* the last block that it was asked for by number */
};

struct replay_input {
    const struct msg_node_cmd *cmd;
    const struct payloads *records; /* may be NULL */
    struct block_id own;            /* op-node's unsafe head; all zero: it has none */
    struct el_blocks el;
    bool has_engine;
    bool has_imported;  /* the Engine API has taken all blocks up to the head */
    uint64_t too_large; /* op-node cannot be given this block; 0: none is known */
};

enum replay_action {
    REPLAY_AT_HEAD,  /* op-node is at the consensus head */
    REPLAY_POST,     /* op-node lacks the records [first_needed, needed_end) */
    REPLAY_IMPORT,   /* its execution client lacks them, and only the Engine API can bring them */
    REPLAY_QUERY_EL, /* ask the execution client for block `number`, and decide again */
    REPLAY_WAIT,     /* op-node has no unsafe head yet */
    REPLAY_FAIL
};

struct replay_step {
    enum replay_action action;
    enum node_rc rc; /* for REPLAY_FAIL */
    size_t first_needed, needed_end;
    uint64_t number;
    char text[TEXT_SIZE]; /* for REPLAY_FAIL */
};

void replay_decide(const struct replay_input *c, struct replay_step *ret);

/* op-node's head, also if it hides that. */
struct block_id replay_own_head(const struct replay_input *c);

#endif
