/* Decides whether a node's view of the cluster is too old to judge other members by.
 *
 * Suppose that a follower's disk hangs. Its consensus head stands still, so the working leader seems to sequence
 * without the cluster. Or suppose that the other members cannot connect to it. Their status reports stop, as if their
 * supervisors hung. Restarting those members would stall a chain that is running. Such a node therefore reports its own
 * fault and whom it reaches, and skips the other checks of the cluster.
 *
 * A node that reaches nobody and sees no new blocks cannot tell a partition from a lost quorum. Its view does not count
 * as stale, and the finding for a lost quorum names both causes. */
#ifndef OC_RPCD_FINDINGS_STALE_VIEW_H
#define OC_RPCD_FINDINGS_STALE_VIEW_H

#include "rpcd/findings/findings.h"

/* Returns why the view is stale, as a clause about the node, or NULL if it is not. */
const char *stale_view_find_cause(const struct conductor_status *s);
/* Returns whether the view is stale, and adds a finding if it is. */
bool stale_view_check(struct doctor_report *r, const struct conductor_status *s);

#endif
