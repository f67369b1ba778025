/* A node's time settings, and the times of its chain, for the comparison in shared/config/time_rules.h. */
#ifndef OC_SHARED_PROTO_TIME_SETTINGS_H
#define OC_SHARED_PROTO_TIME_SETTINGS_H

#include <stdint.h>

/* A setting is 0 if it is off, or has no effect in the node's role. */
struct time_settings {
    uint64_t election_ms, replace_voter_ms;
    uint64_t commit_ms, transfer_wait_ms, max_deadline_ms;
    uint64_t check_ms, unsafe_ms, safe_ms, checks_safe_head;
    uint64_t hang_ms;
    uint64_t boost_timeout_ms, boost_tolerance_ms, boost_tolerance_limit;
    uint64_t max_safe_lag;   /* In L2 blocks. */
    uint64_t channel_blocks; /* The channel duration of a managed op-batcher, in L1 blocks. */
    /* These are 0 while they are unknown. */
    uint64_t block_ms, l1_block_ms, window_blocks;
};

#endif
