/* Logs failed health checks, except those that a halt of the chain explains. The supervisor does this instead of
 * healthd, because healthd has no information about halts. */
#ifndef OC_SUPERVISOR_CONDUCTOR_HEALTH_LOG_H
#define OC_SUPERVISOR_CONDUCTOR_HEALTH_LOG_H

#include "shared/base/log_repeat.h"
#include "supervisor/conductor/observe/facts.h"

enum halt_effect { HALT_EFFECT_NONE, HALT_EFFECT_STALE, HALT_EFFECT_CATCHING_UP };

/* What health_log_check() remembers from one health check to the next. It starts as all zero. */
struct health_log {
    uint32_t faults; /* The HEALTH_BIT()s that failed in the previous check and that no halt explained. */
    enum halt_effect logged_effect;
    struct log_repeat without_quorum; /* It limits the repetition of `faults` while the quorum is lost. */
    /* After a halt, op-node's unsafe head stays stale until the sequencer has built the missed blocks, and its age
     * falls meanwhile. This is the lowest age seen since the halt. */
    uint64_t lowest_age_s;
    /* If the unsafe head's age has not fallen below `lowest_age_s` by this time, the chain no longer counts as catching
     * up after a halt, and a stale head is logged as a fault. */
    uint64_t catch_up_until_ns;
};

/* Logs the result of a full health check, which must already be stored in `f`. */
void health_log_check(struct health_log *state, const struct facts *f, bool is_quorum_lost);

#endif
