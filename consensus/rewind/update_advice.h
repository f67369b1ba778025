/* Keeps the recovery advice (recovery_advice.h) up to date. The leader logs it. */
#ifndef OC_CONSENSUS_REWIND_UPDATE_ADVICE_H
#define OC_CONSENSUS_REWIND_UPDATE_ADVICE_H

#include "consensus/recovery/recovery_advice.h"

struct core;
struct rewind;

struct advice_state {
    struct stall_watch watch;
    struct recovery_advice advice;
    uint64_t since_ms; /* when the advice got its state and head */
    uint64_t logged_ms;
    bool has_seen_commit_in_sync; /* since this node started, and with its op-node in sync */
};

/* Call it after each verdict. */
void advice_update(struct core *core, struct rewind *rewind, const struct head_input *heads, uint64_t now_ms);
/* Whether the advice is to rewind to this block. */
bool advice_recommends_head(const struct rewind *rewind, const struct block_id *head);
/* Call it when an entry that was appended after startup has changed the consensus head. */
void advice_note_new_head(struct rewind *rewind, uint64_t previous_head_number);

#endif
