/* What a leader bases its decisions on: the chain as it will be when the whole log is applied, and the heads that the
 * members report. */
#ifndef OC_CONSENSUS_REQUESTS_LEADER_VIEW_H
#define OC_CONSENSUS_REQUESTS_LEADER_VIEW_H

#include "consensus/head/chain.h"
#include "consensus/head/member_heads.h"

struct node;

struct leader_view {
    struct chain chain;
    struct member_heads members;
};

void leader_view_take(const struct node *n, struct leader_view *ret);

/* The newest committed block that the sequencer can no longer replace. All zero: there is none, or this node does not
 * lead, and so cannot know. */
struct block_id leader_view_find_acknowledged(const struct node *n);

/* Tells the supervisor what happens to the head because of `block`. */
void leader_view_report(struct node *n, const struct leader_view *v, enum head_event kind,
                        const struct block_id *block);

/* Proposes this block as the new head, whatever the head is now. `reason`: why newer blocks are given up, if there are
 * any. Returns 0 or a negative code. */
int leader_view_propose_head(struct node *n, const struct leader_view *v, const struct block_id *head,
                             enum rewind_reason reason, uint64_t *ret_index, uint64_t *ret_term);

/* If the chain went on without consensus, under an override: proposes the head that a majority of the voters report.
 * Only for a ready leader. */
void leader_view_adopt_head(struct node *n, const struct leader_view *v);

#endif
