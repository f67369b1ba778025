/* The checks that conductorctl applies to a conductor's status before it changes the cluster, and afterwards to confirm
 * the change. They have no side effects. */
#ifndef OC_RPCD_CONDUCTORCTL_PREFLIGHT_H
#define OC_RPCD_CONDUCTORCTL_PREFLIGHT_H

#include "rpcd/status_reader/conductor_status.h"

#define PREFLIGHT_WHY_SIZE 320

/* Returns whether the member is reachable or, with `needs_ready`, whether it is a voter that is ready to take over. If
 * not, ret_why receives the reason. */
bool preflight_target(const struct conductor_status *status, const char *name, bool needs_ready,
                      char ret_why[PREFLIGHT_WHY_SIZE]);
/* Returns whether an unattended transfer to `name` is harmless, given the leader's `status`: the chain is running, no
 * operator has taken control of the leader, and `name` is ready and has no fault that the leader does not have too. If
 * not, ret_why receives the reason. */
bool preflight_unattended(const struct conductor_status *status, const char *name, char ret_why[PREFLIGHT_WHY_SIZE]);
bool preflight_has_other_ready(const struct conductor_status *status, const char *name);
/* Returns whether a member with this readiness reason will not sequence until an operator acts. */
bool preflight_is_disabled(const struct member_status *m, enum ready_reason readiness);
/* Returns whether `conductorctl transfer` without a target can succeed without stalling the chain, given the leader's
 * `status`. If not, ret_why receives the cause and the operator's next step. */
bool preflight_transfer(const struct conductor_status *status, char ret_why[PREFLIGHT_WHY_SIZE]);

/* Returns whether `status` confirms the removal of `name`: either it is the leader's and lacks the member, or it is
 * that member's own and says that it was removed. */
bool confirmed_removed(const struct conductor_status *status, const char *name);
/* These return whether `status` comes from a leader with a lease, and lists `name` as a voter or as a non-voter,
 * respectively. */
bool confirmed_voter(const struct conductor_status *status, const char *name);
bool confirmed_nonvoter(const struct conductor_status *status, const char *name);
/* Returns the name of a member that has stopped sending status reports and was sequencing in its last one, or NULL. */
const char *preflight_find_unreported_sequencer(const struct conductor_status *status);

#endif
