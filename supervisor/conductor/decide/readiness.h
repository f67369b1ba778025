/* Whether this node is ready to lead, and if not, why. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_READINESS_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_READINESS_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

struct conductor;

/* After a reset or a rewind, the leader's head is old until it has built the chain anew. */
struct old_head {
    uint64_t excused_until_ns;
    uint64_t age_s; /* at the last full check */
};

/* Ignores whether the conductor is paused or stopped. An old head does not count when the whole chain stands still:
 * then another leader is needed. */
enum ready_reason readiness_of_node(const struct conductor *c);
/* What the peers are told: also considers paused, stopped, and another sequencer on the chain. */
enum ready_reason readiness_for_peers(const struct conductor *c);
/* What the status page shows: also considers whether this node is cut off from its cluster. The absence of a leader
 * counts only after three election timeouts, or after 1 s if that is longer. Nothing is decided by this. */
enum ready_reason readiness_for_people(const struct conductor *c);

/* When the last health check gets too old to count: after two check intervals, or after 3 s if that is longer. 0: there
 * is none. */
uint64_t readiness_expires_ns(const struct conductor *c);
/* Whether this leader's next block is late, and op-node or its execution client is the reason: one of them does not
 * answer, or the client has lost blocks. Neither a late block nor a slow answer is enough alone. */
bool readiness_is_stuck(const struct conductor *c);
/* An old head is no reason to hand over for a moment, and then for as long as it gets younger. */
void readiness_excuse_old_head(struct conductor *c);
/* Call it with each report of healthd, before that is stored. */
void readiness_watch_old_head(struct conductor *c, const struct msg_health *h);
/* Whether consensus still has the blocks that op-node lacks. */
bool readiness_can_catch_up(const struct conductor *c);

#endif
