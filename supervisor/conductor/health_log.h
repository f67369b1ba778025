/* Logs failed health checks. The supervisor does this for healthd, which does not know whether the chain is halted. */
#ifndef OC_SUPERVISOR_CONDUCTOR_HEALTH_LOG_H
#define OC_SUPERVISOR_CONDUCTOR_HEALTH_LOG_H

#include "supervisor/conductor/observe/facts.h"

enum halt_effect { HALT_EFFECT_NONE, HALT_EFFECT_STALE, HALT_EFFECT_CATCHING_UP };

/* Starts zeroed. */
struct health_log {
    uint32_t faults; /* the failing checks that no halt explained last time */
    enum halt_effect logged_effect;
    /* After a halt, the head stays old until the sequencer has built the missed blocks. */
    uint64_t lowest_age_s;
    uint64_t catch_up_until_ns; /* the age must fall again by then */
};

/* Call it after each full health check. */
void health_log_check(struct health_log *state, const struct facts *f);

#endif
