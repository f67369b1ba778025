/* The part of conductor_status that concerns op-batcher. rpcd/status/batcher_overview.h determines it. */
#ifndef OC_RPCD_STATUS_READER_BATCHER_STATUS_H
#define OC_RPCD_STATUS_READER_BATCHER_STATUS_H

#include "shared/proto/batcher_report.h"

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

/* In these two structs, a duration is STATUS_NEVER if it is unknown. */

struct member_batcher {
    enum batcher_fitness fitness;
    enum batcher_state state;
    enum batcher_refusal refusal;
    uint64_t starts, uptime_s, channel_duration;
    const char *failure;
};

struct status_batcher {
    enum posting_state state;
    enum batcher_reason reason;
    enum unmanaged_state unmanaged;
    enum batcher_funds funds;
    bool is_managed, is_duplicated, lacks_spare;
    const char *holder, *recent_fork, *address;
    uint64_t failed_moves, loaded_number, loaded_age_s, posted_age_s, safe_number, unsafe_blocks;
    uint64_t balance_gwei, funds_left_s;
};

#endif
