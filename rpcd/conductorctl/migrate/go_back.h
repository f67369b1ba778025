/* Starts the old sequencer again after a switch has failed. That is safe only if the cluster has no block and cannot
 * get one, so the order matters:
 *
 * 1. Pause every other voter, so that none starts a sequencer.
 * 2. Hear from each of them that its sequencer is stopped, so that none is about to commit.
 * 3. Check that no member has a block that the old op-node lacks.
 * 4. Only then learn from a leader with a quorum that the cluster has no block.
 *
 * If an answer is missing, nothing is started. Once the old sequencer runs, its conductor's veto holds the others back,
 * even if a restart ends their pause. */
#ifndef OC_RPCD_CONDUCTORCTL_MIGRATE_GO_BACK_H
#define OC_RPCD_CONDUCTORCTL_MIGRATE_GO_BACK_H

#include "rpcd/conductorctl/migrate/old_sequencer.h"

/* Returns whether the old sequencer runs, and the other voters know that. Either way, it prints the state and the
 * operator's next step. */
bool migrate_go_back(const struct ctl_request *req, struct old_sequencer *old);

#endif
