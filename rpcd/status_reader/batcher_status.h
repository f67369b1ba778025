/* The part of conductor_status that concerns op-batcher. shared/shm/batcher_overview.h determines it. */
#ifndef OC_RPCD_STATUS_READER_BATCHER_STATUS_H
#define OC_RPCD_STATUS_READER_BATCHER_STATUS_H

#include "shared/proto/batcher_report.h"
#include "shared/proto/posting_state.h"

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
