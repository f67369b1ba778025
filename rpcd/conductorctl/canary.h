/* Decides whether a leader has proved that it works. Commits do not prove that, because an op-node with a wrong
 * sequencer key commits blocks that no peer accepts. Another member must have received its blocks by gossip.
 *
 * wait-ready --publishing and the rolling restart use this rule, and deploy calls the former. The functions take the
 * leader's status, and have no side effects. */
#ifndef OC_RPCD_CONDUCTORCTL_CANARY_H
#define OC_RPCD_CONDUCTORCTL_CANARY_H

#include "rpcd/status_reader/conductor_status.h"

/* Returns whether a follower has received blocks above `first_number` by gossip. Pass the consensus head from the
 * beginning of the test, because an op-node can be replaced within a term. */
bool canary_has_published(const struct conductor_status *status, uint64_t first_number);

#endif
