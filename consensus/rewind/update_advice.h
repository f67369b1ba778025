/* Keeps the recovery advice (recovery_advice.h) up to date, and logs it on the leader. */
#ifndef OC_CONSENSUS_REWIND_UPDATE_ADVICE_H
#define OC_CONSENSUS_REWIND_UPDATE_ADVICE_H

#include "consensus/recovery/recovery_advice.h"

struct core;
struct rewind;

struct advice_state {
    struct stall_watch watch;
    struct recovery_advice advice;
    uint64_t since_ms; /* When advice.state or advice.head last changed. */
    uint64_t logged_ms;
    /* True if, since startup, a new consensus head was applied while this node's op-node was in sync. Below feature
     * level 5, a restart loses the safe mark, so the recovery advice trusts that mark only once this flag is set. */
    bool has_seen_commit_in_sync;
};

/* Recomputes the recovery advice, and logs it on the leader. Call this function whenever `rewind->verdict` has been
 * recomputed. */
void advice_update(struct core *core, struct rewind *rewind, const struct head_input *heads, uint64_t now_ms);
/* Whether the current advice tells the operator to adopt this block. */
bool advice_recommends_head(const struct rewind *rewind, const struct block_id *head);
/* Notes whether this node's op-node was in sync when the consensus head changed (`has_seen_commit_in_sync`). Call this
 * function when an entry that was appended after startup has changed the consensus head. */
void advice_note_new_head(struct rewind *rewind, uint64_t previous_head_number);

#endif
