/* Decides what to tell an operator when the op-nodes cannot follow consensus: wait, or rewind. A rewind is advised only
 * when every source of the next block has been ruled out, or when a quorum rejects that block, and never below the
 * safe mark. A stall alone proves nothing: op-node's head stands still while it reads L1 between two batches. Pure. */
#ifndef OC_CONSENSUS_RECOVERY_RECOVERY_ADVICE_H
#define OC_CONSENSUS_RECOVERY_RECOVERY_ADVICE_H

#include "consensus/recovery/discard_cost.h"
#include "consensus/rules/validate_head_move.h"

/* A counter's value at some time, from which its speed follows. */
struct progress_sample {
    uint64_t number, at_ms;
};

/* What is remembered of one stall. All zero: blocks are being committed. */
struct stall_watch {
    struct block_id highest;                            /* the best head of any op-node on the chain … */
    uint64_t highest_ms, target_l1;                     /* … when it was reached, and L1's height at that time */
    uint64_t stall_l1;                                  /* the highest L1 head of an op-node when the stall began */
    uint64_t stall_l1_s;                                /* its timestamp */
    struct progress_sample first_block, first_l1, peak; /* peak: the greatest value of `highest` */
    bool is_l1_exhausted;                               /* see struct discard_input */
};

struct recovery_input {
    const struct head_input *head_input;
    const struct head_verdict *verdict;
    uint64_t now_ms, head_changed_ms, applied_index;
    bool are_marks_known; /* below level 5, a restart forgets which blocks were safe */
};

void recovery_advise(const struct recovery_input *c, struct stall_watch *watch, struct recovery_advice *ret_advice);

#endif
