/* Remembers that the execution client has answered op-batcher's miner_setMaxDASize with an error on which op-batcher
 * exits. op-batcher then makes no further call, so the error cannot simply expire. It ends when a call succeeds, or
 * when op-batcher evidently works without calling this node: a block that is LIMIT_MINER_ERROR_S newer has become safe.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_MINER_ANSWERS_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_MINER_ANSWERS_H

#include "shared/base/time_limits.h"

#include <stdint.h>

struct miner_answers {
    int64_t error; /* The code of the last answer, or 0 if op-batcher survives that answer. */
    uint64_t wall_s;
};

static inline void miner_answers_note(struct miner_answers *m, int64_t error, uint64_t wall_ms)
{
    *m = (struct miner_answers){.error = error, .wall_s = wall_ms / 1000};
}

/* `safe_s` is the timestamp of op-node's safe head. The error is forgotten for good, because op-node reports an older
 * safe head after a restart or a reset. */
static inline void miner_answers_on_health(struct miner_answers *m, uint64_t safe_s)
{
    if (safe_s >= m->wall_s + LIMIT_MINER_ERROR_S)
        m->error = 0;
}

#endif
