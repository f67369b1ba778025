/* Encodes the state machine as a Raft snapshot, and decodes the snapshots of every release
 * (docs/internals/formats.md). */
#ifndef OC_CONSENSUS_STATE_STATE_SNAPSHOT_H
#define OC_CONSENSUS_STATE_STATE_SNAPSHOT_H

#include "consensus/entries/snapshot.h"
#include "consensus/state/state_machine.h"

#define STATE_SNAPSHOT_VERSION 7 /* From version 3 on, a snapshot's version equals its feature level. */
/* The snapshot version that is written below feature level 3. Such a snapshot holds all payloads of the window. */
#define STATE_SNAPSHOT_VERSION_WITHOUT_INDEX 2

/* Adds the whole state to an empty snapshot. The snapshot takes references to the state's log entries instead of
 * copying them. Returns 0, OC_ERANGE or -ENOMEM. */
int state_snapshot_save(const struct state_machine *sm, struct snapshot *s);
/* Returns the feature level that the snapshot requires, but at least LEVEL_COMMON. */
unsigned state_snapshot_level(const struct snapshot *s);
/* Replaces the state with the snapshot's, and takes references to its parts. On error nothing changes. Returns 0,
 * OC_ECORRUPT, OC_EVERSION or -ENOMEM. */
int state_snapshot_restore(struct state_machine *sm, const struct snapshot *s);
/* Checks that another member's snapshot can be restored, and is a possible successor of the state in `sm`. Returns the
 * same codes as state_snapshot_restore(). */
int state_snapshot_check(const struct state_machine *sm, const struct snapshot *s);

/* Returns whether only a later release understands this log entry or snapshot part. If so, `ret_text` names its
 * version. */
bool state_is_too_new(struct entry *e, char ret_text[TEXT_SIZE]);

#endif
