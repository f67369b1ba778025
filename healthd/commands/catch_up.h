/* Decides the next step to bring op-node from its unsafe head to the consensus head. A pure function. */
#ifndef OC_HEALTHD_COMMANDS_CATCH_UP_H
#define OC_HEALTHD_COMMANDS_CATCH_UP_H

#include "healthd/commands/payloads.h"
#include "healthd/rpc/node_status.h"

#define CATCH_UP_LATEST UINT64_MAX

/* The execution client, as it answered after op-node's status. All zero: it has not said. */
struct el_look {
    bool is_asked;
    struct block_id latest;
    struct block_id lower; /* the last block that it was asked for by number */
};

struct catch_up_case {
    const struct msg_node_cmd *cmd;
    const struct records *records; /* may be NULL */
    struct block_id own;           /* op-node's unsafe head; all zero: it has none */
    struct el_look el;
    bool has_engine;
    bool has_given;     /* the Engine API has taken all blocks up to the head */
    uint64_t too_large; /* op-node cannot be given this block; 0: none is known */
};

enum catch_up_act {
    CATCH_UP_ADOPTED, /* op-node is at the consensus head */
    CATCH_UP_POST,    /* op-node lacks the records [first_needed, needed_end) */
    CATCH_UP_GIVE,    /* its execution client lacks them, and only the Engine API can bring them */
    CATCH_UP_LOOK,    /* ask the execution client for block `number`, and decide again */
    CATCH_UP_WAIT,    /* op-node has no unsafe head yet */
    CATCH_UP_FAIL
};

struct catch_up_step {
    enum catch_up_act act;
    enum node_rc rc; /* for CATCH_UP_FAIL */
    size_t first_needed, needed_end;
    uint64_t number;
    char text[TEXT_SIZE]; /* for CATCH_UP_FAIL */
};

void catch_up_decide(const struct catch_up_case *c, struct catch_up_step *ret);

/* op-node's head, also if it hides that. */
struct block_id catch_up_own_head(const struct catch_up_case *c);

#endif
