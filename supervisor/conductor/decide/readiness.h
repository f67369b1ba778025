/* Whether this node is ready to lead, and if not, why. This is for people, and for earlier releases. Leadership goes by
 * fitness.h. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_READINESS_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_READINESS_H

#include "supervisor/conductor/decide/situation.h"

/* Ignores whether the conductor is paused or stopped. An old head does not count while this node catches up, or while
 * the whole chain stands still: then another leader is needed. */
enum ready_reason readiness_of_node(const struct situation *s);
/* What the peers are told: also considers paused, stopped, and another sequencer on the chain. */
enum ready_reason readiness_for_peers(const struct situation *s);
/* What the status page shows: also considers whether this node is cut off from its cluster. */
enum ready_reason readiness_for_people(const struct situation *s);

#endif
