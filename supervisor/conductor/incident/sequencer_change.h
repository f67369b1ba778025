/* Follows which member builds the blocks, to find a change of sequencer. An election is not yet such a change, because
 * a leader may transfer leadership again before it has built a block. The functions change only struct builder.
 *
 * A block is built by the leader of the term in which it entered the Raft log. That holds even if the next leader
 * commits the block. */
#ifndef OC_SUPERVISOR_CONDUCTOR_INCIDENT_SEQUENCER_CHANGE_H
#define OC_SUPERVISOR_CONDUCTOR_INCIDENT_SEQUENCER_CHANGE_H

#include "shared/proto/messages_common.h"

#include <stdbool.h>
#include <stdint.h>

#define BUILDER_TERMS 4

struct term_leader {
    uint64_t term;
    char name[SERVER_ID_SIZE]; /* Empty if this node has not seen who led. */
};

struct builder {
    struct term_leader current, previous;      /* The last two terms in which blocks were built. */
    struct term_leader leaders[BUILDER_TERMS]; /* The last terms with a known leader, newest first. */
};

/* Notes the current term, and its leader or "". */
void builder_note_leader(struct builder *b, uint64_t term, const char *leader);
/* Notes a block of `built_term`, of which `is_own` says that this node has committed it. Returns whether the blocks
 * have just changed to those of `self` from those of another or an unknown member, which b->previous then names. */
bool builder_note_block(struct builder *b, uint64_t built_term, bool is_own, const char *self);

#endif
