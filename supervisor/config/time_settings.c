#include "supervisor/config/time_settings.h"

#include "shared/base/time_limits.h"
#include "shared/proto/chain_facts.h"

/* No count is multiplied beyond 64 bits if it is below this. */
#define COUNT_MAX UINT32_MAX

/* op-batcher takes 0 for the whole window. By default, a third of the window leaves two thirds to notice and repair a
 * fault. That is shortened if a quiet chain would otherwise fail its health check, or stall at op-node's limit. */
static uint64_t find_channel_blocks(const struct options *o, const struct time_settings *t)
{
    if (o->has_batcher_duration)
        return o->batcher_duration != 0 ? min_u64(o->batcher_duration, COUNT_MAX) : t->window_blocks;
    const uint64_t l1_ms = t->l1_block_ms != 0 ? t->l1_block_ms : L1_SLOT_S * 1000;
    uint64_t due_ms = o->safe_enabled ? o->safe_interval_ms : UINT64_MAX;
    if (o->max_safe_lag != 0 && t->block_ms != 0)
        due_ms = min_u64(due_ms, min_u64(o->max_safe_lag, COUNT_MAX) * t->block_ms);
    const uint64_t in_time = saturating_sub(due_ms, limit_batch_landing_ms(l1_ms)) / l1_ms;
    return max_u64(min_u64(t->window_blocks / 3, in_time), 1);
}

/* The rules take 0 for a setting without effect, so a given 0 becomes the next longer time. */
static uint64_t as_given_ms(uint64_t ms)
{
    return max_u64(ms, 1);
}

struct time_settings options_find_times(const struct options *o, uint64_t block_ms, uint64_t l1_block_ms,
                                        uint64_t window_blocks)
{
    struct time_settings t = {.election_ms = o->election_timeout_ms,
                              .replace_voter_ms = o->replace_voter_after_ms,
                              .block_ms = block_ms,
                              .l1_block_ms = l1_block_ms,
                              .window_blocks = min_u64(window_blocks, COUNT_MAX)};
    if (o->raft_witness)
        return t;
    t.check_ms = o->health_interval_ms;
    t.unsafe_ms = as_given_ms(o->unsafe_interval_ms);
    t.safe_ms = o->safe_interval_ms;
    t.checks_safe_head = o->safe_enabled;
    if (o->batcher_argv != NULL && window_blocks != 0)
        t.channel_blocks = find_channel_blocks(o, &t);
    if (o->raft_replica)
        return t;
    t.commit_ms = o->commit_timeout_ms;
    t.transfer_wait_ms = as_given_ms(o->transfer_wait_ms);
    t.max_deadline_ms = o->max_deadline_ms;
    t.max_safe_lag = o->max_safe_lag;
    t.hang_ms = o->node_argv != NULL ? o->node_hang_timeout_ms : 0;
    if (o->boost_enabled || o->boost_next_enabled) {
        t.boost_timeout_ms = o->boost_timeout_ms;
        t.boost_tolerance_ms = o->boost_tolerance_interval_ms;
        t.boost_tolerance_limit = min_u64(o->boost_tolerance_limit, COUNT_MAX);
    }
    return t;
}
