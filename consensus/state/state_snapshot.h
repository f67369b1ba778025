/* Encodes the state machine as a Raft snapshot, and decodes the snapshots of every release (docs/formats.md). */
#ifndef OC_CONSENSUS_STATE_STATE_SNAPSHOT_H
#define OC_CONSENSUS_STATE_STATE_SNAPSHOT_H

#include "consensus/entries/snapshot.h"
#include "consensus/state/state_machine.h"

#define STATE_SNAPSHOT_VERSION 5               /* from 3 on, a snapshot has the number of its level */
#define STATE_SNAPSHOT_VERSION_WITHOUT_INDEX 2 /* below level 3: all payloads, and no block index */

/* Adds the whole state to an empty snapshot, with references to the entries. Returns 0, OC_ERANGE or -ENOMEM. */
int state_snapshot_save(const struct state_machine *sm, struct snapshot *s);
/* The level that it belongs to; LEVEL_COMMON if it is that or a lower one. */
unsigned state_snapshot_level(const struct snapshot *s);
/* Replaces the state with the snapshot's, and takes references to its parts. On error nothing changes. Returns 0,
 * OC_ECORRUPT, OC_EVERSION or -ENOMEM. */
int state_snapshot_restore(struct state_machine *sm, const struct snapshot *s);
/* Whether another member's snapshot can be restored, and can follow this state. Returns the same codes. */
int state_snapshot_check(const struct state_machine *sm, const struct snapshot *s);

/* Whether only a later release understands this log entry or part of a snapshot. If so, ret_text names its version. */
bool state_is_too_new(struct entry *e, char ret_text[TEXT_SIZE]);

#endif
