/* shared/shm/batcher_overview.h determines this state, which the status shows and the history acts on. */
#ifndef OC_SHARED_PROTO_POSTING_STATE_H
#define OC_SHARED_PROTO_POSTING_STATE_H

#include <stdbool.h>

/* The state of the chain's op-batcher, whoever runs it. */
enum posting_state {
    POSTING_UNKNOWN, /* The cluster knows of no op-batcher. */
    POSTING_RUNNING,
    POSTING_STARTING, /* It is being started, restarted or moved. */
    POSTING_IDLE,     /* It does not run, but no block waits for it. */
    POSTING_STOPPED,
    POSTING_WITHHELD,
    /* In the remaining states, a fault keeps blocks from L1. */
    POSTING_NOT_RUNNING,
    POSTING_NOT_LOADING,
    POSTING_NOT_LANDING,
    POSTING_NO_FUNDS,
    POSTING_STATE_COUNT
};

static inline bool posting_has_fault(enum posting_state state)
{
    return state >= POSTING_NOT_RUNNING;
}

#endif
