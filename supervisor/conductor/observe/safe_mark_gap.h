/* Measures for how long op-node's safe head has stayed below the safe mark without rising. A quorum has already seen
 * those blocks become safe, so an op-node that is merely deriving them again keeps rising. One that does not rise
 * cannot follow L1 or its follow source. For example, op-supernode has replaced a block, and the execution client has
 * no peer from which to fetch the replacement. The functions change only struct safe_mark_gap. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_SAFE_MARK_GAP_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_SAFE_MARK_GAP_H

#include "shared/proto/messages_supervisor_healthd.h"

struct safe_mark_gap {
    uint64_t highest;  /* The highest safe head since it fell below the safe mark. */
    uint64_t since_ns; /* When op-node first reported that one, or 0 if its safe head is not below the safe mark. */
};

void safe_mark_gap_on_health(struct safe_mark_gap *g, const struct msg_health *h, uint64_t safe_mark, uint64_t now_ns);
/* Returns for how many seconds the safe head has stayed, or 0 if that is no longer than a lagging L1 endpoint
 * explains. */
uint64_t safe_mark_gap_lasting_s(const struct safe_mark_gap *g, uint64_t now_ns);

#endif
