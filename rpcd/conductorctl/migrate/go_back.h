/* Starts the old sequencer again after a switch has failed. That is safe only if the cluster has no block and cannot
 * get one, so the order matters:
 *
 * 1. Withdraw the order to migrate, and pause every other voter, so that none starts a sequencer.
 * 2. Hear from each of them that its sequencer is stopped, so that none is about to commit.
 * 3. Check that no member has a block that the old op-node lacks.
 * 4. Only then learn from a leader with a quorum that the cluster has no block.
 *
 * If an answer is missing, nothing is started. Once the old sequencer runs, its conductor's veto holds the others back,
 * even if a restart ends their pause. */
#ifndef OC_RPCD_CONDUCTORCTL_MIGRATE_GO_BACK_H
#define OC_RPCD_CONDUCTORCTL_MIGRATE_GO_BACK_H

#include "rpcd/conductorctl/migrate/old_sequencer.h"

enum go_back_result {
    GO_BACK_DONE,     /* The old sequencer runs, and the other voters know that. */
    GO_BACK_TOO_LATE, /* The cluster has a block. The pauses of step 1 are undone, so that it continues. */
    GO_BACK_FAILED,
};

/* Prints the resulting state and the operator's next step. */
enum go_back_result migrate_go_back(const struct ctl_request *req, struct old_sequencer *old);

#endif
