/* Operations that libraft 0.22.1 has no API for. They write to private fields of struct raft, which no other file may
 * do (tests/static/libraft_fields.py). libraft_workarounds_test.c shows what the library does without each of them.
 */
#ifndef OC_CONSENSUS_RAFT_LIBRAFT_WORKAROUNDS_H
#define OC_CONSENSUS_RAFT_LIBRAFT_WORKAROUNDS_H

#include <raft.h>

/* Turns off libraft's trace messages. Call it after raft_init. */
void libraft_disable_tracing(struct raft *r);
/* Aborts the catch-up of a non-voter. Call it only on a leader. */
void libraft_cancel_catch_up(struct raft *r);

/* The following functions change how libraft handles its next RAFT_TIMEOUT event. After calling one, the caller must
 * pass that event to raft_step, with the same time `now`. */

/* Makes a candidate whose election has timed out retry with a pre-vote. Does nothing in any other state. */
void libraft_retry_with_pre_vote(struct raft *r, raft_time now);
/* Makes a leader abort its leadership transfer if, and only if, the deadline has passed. */
void libraft_apply_transfer_deadline(struct raft *r, raft_time now, raft_time deadline);
/* Makes a leader step down within its term. The cluster must have another voter. */
void libraft_force_step_down(struct raft *r, raft_time now);

#endif
