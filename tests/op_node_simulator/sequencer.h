/* The sequencer: builds a block on the head, seals it in its slot, commits it to the conductor, and
 * only then gossips and adopts it, as op-node does. quirks.h says what other clients do.
 */
#ifndef OC_SIM_SEQUENCER_H
#define OC_SIM_SEQUENCER_H

#include "tests/op_node_simulator/sim.h"

struct sequencer *sequencer_new(struct sim *s);

bool sequencer_is_active(const struct sequencer *q);
/* Without any check, as at boot. */
void sequencer_start(struct sequencer *q);
/* After admin_startSequencer has passed its checks. */
void sequencer_start_asked(struct sequencer *q);
/* admin_stopSequencer; answers the call. */
void sequencer_stop(struct sequencer *q, struct rpc_call *call);
/* Answers the call when a later stop succeeds. */
void sequencer_answer_when_stopped(struct sequencer *q, struct rpc_call *call);
/* It runs, its last commit has failed, and its head is below the last block that was acknowledged to it. */
bool sequencer_is_refused_below_sealed(const struct sequencer *q);

/* Something happened in op-node's event loop: the head moved, a question went through it, or what held the sequencer
 * back is over. */
void sequencer_wake(struct sequencer *q);

/* A block waits for the conductor's answer: op-node does nothing else meanwhile. */
bool sequencer_is_committing(const struct sequencer *q);
/* Gives up the request that is under way, and sends it again. */
void sequencer_interrupt_commit(struct sequencer *q);
/* Forgets the block that it builds, unless that is being committed. */
void sequencer_drop_block(struct sequencer *q);

/* Commits that failed since the start, and the newest one's text. */
uint64_t sequencer_failed_count(const struct sequencer *q);

#endif
