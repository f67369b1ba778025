/* Keeps the recovery advice (recovery_advice.h) up to date. The leader logs it. */
#ifndef OC_CONSENSUS_REQUESTS_ADVISE_H
#define OC_CONSENSUS_REQUESTS_ADVISE_H

#include "consensus/recovery/recovery_advice.h"

struct node;

struct recovery {
    struct stall_watch watch;
    struct recovery_advice advice;
    uint64_t since_ms; /* when the advice got its state and head */
    uint64_t logged_ms;
    bool has_seen_commit; /* since this node started, and with its op-node in sync */
};

/* Call it after each verdict. */
void advise_update(struct node *n, const struct head_case *heads, uint64_t now_ms);
/* Whether the advice is to rewind to this block. */
bool advise_names_head(const struct node *n, const struct block_id *head);

#endif
