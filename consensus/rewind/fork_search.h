/* Finds the fork point after the consensus head has moved to another branch, so that the history names exactly the lost
 * blocks. The move itself proves only that one block differs, and does not wait for this search. No decision depends on
 * the result.
 *
 * The search keeps the hashes of the old branch, which the block index drops. Once op-node is on the new branch, it
 * bisects them with the ancestors that healthd looks up (evidence_query.c). The functions change only struct
 * fork_search. */
#ifndef OC_CONSENSUS_REWIND_FORK_SEARCH_H
#define OC_CONSENSUS_REWIND_FORK_SEARCH_H

#include "consensus/rules/member_reports.h"
#include "consensus/state/block_index.h"
#include "shared/proto/messages_supervisor_consensus.h"

struct fork_search {
    struct msg_head_event move;   /* Its `from_number` and `uncertain_count` narrow as the search goes on. */
    uint64_t last_acknowledged;   /* The newest block of the old branch that may have been acknowledged. */
    uint64_t first_count;         /* The `acknowledged_count` of the move before the search. */
    uint8_t (*hashes)[HASH_SIZE]; /* The old branch from `first` on, or NULL without a search. */
    uint64_t first;
    bool is_on_new_branch;
    uint64_t progress_ms; /* When the search began or last advanced. */
};

/* Begins a search if the fork point of `move` is uncertain. `index` must still have the old branch. */
void fork_search_begin(struct fork_search *s, const struct block_index *index, const struct msg_head_event *move,
                       uint64_t last_acknowledged, uint64_t now_ms);
void fork_search_end(struct fork_search *s);
/* Returns the height at which the search needs op-node's block, or 0. */
uint64_t fork_search_next(const struct fork_search *s);
/* Reads this node's own report. Returns true if the search has just ended, and s->move is its result. */
bool fork_search_update(struct fork_search *s, const struct block_index *index, const struct member_report *self,
                        uint64_t now_ms);

#endif
