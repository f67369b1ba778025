/* Pure checks that conductorctl makes before it changes the cluster, and to confirm the change afterwards. */
#ifndef OC_RPCD_CTL_PREFLIGHT_H
#define OC_RPCD_CTL_PREFLIGHT_H

#include "rpcd/report/conductor_status.h"

#define PREFLIGHT_WHY_SIZE 320

/* Whether the member is reachable, and with `needs_ready` also eligible to take over. If not, ret_why gets a sentence.
 */
bool preflight_target(const struct conductor_status *status, const char *name, bool needs_ready,
                      char ret_why[PREFLIGHT_WHY_SIZE]);
bool preflight_has_other_ready(const struct conductor_status *status, const char *name);
/* Whether a member with this readiness will not sequence unless an operator acts. */
bool preflight_is_disabled(const struct member_status *m, enum ready_reason readiness);
/* Whether `transfer` without a target can succeed without stalling the chain. `status` is the leader's. If not, ret_why
 * gets the cause and the next step. */
bool preflight_transfer(const struct conductor_status *status, char ret_why[PREFLIGHT_WHY_SIZE]);

/* Whether the leader has no such member, or the node asked is that member and knows that it was removed. */
bool confirmed_removed(const struct conductor_status *status, const char *name);
/* Whether a leader that has applied its log has such a member. */
bool confirmed_voter(const struct conductor_status *status, const char *name);
bool confirmed_nonvoter(const struct conductor_status *status, const char *name);
/* A member that no longer reports, and was sequencing when it last did. NULL if there is none. */
const char *preflight_find_unreported_sequencer(const struct conductor_status *status);

#endif
