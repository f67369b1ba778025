#include "shared/config/time_rules.h"

#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* TCP resends a lost packet no sooner than this. */
#define RESEND_MS UINT64_C(200)

/* Each of the following functions returns the limit of one rule, or 0 if the rule does not apply. */

static uint64_t punctual_head(const struct time_settings *t)
{
    return limit_unsafe_age_ms(0, t->block_ms);
}

static uint64_t unsafe_age(const struct time_settings *t)
{
    return t->unsafe_ms != 0 ? limit_unsafe_age_ms(t->unsafe_ms, t->block_ms) : 0;
}

static uint64_t fastest_batch(const struct time_settings *t)
{
    return t->checks_safe_head != 0 ? max_u64(unsafe_age(t), 2 * t->l1_block_ms + t->block_ms) : 0;
}

static uint64_t slowest_batch(const struct time_settings *t)
{
    if (t->channel_blocks == 0 || t->l1_block_ms == 0)
        return 0;
    return t->channel_blocks * t->l1_block_ms + limit_batch_landing_ms(t->l1_block_ms);
}

static uint64_t slowest_batch_if_checked(const struct time_settings *t)
{
    return t->checks_safe_head != 0 ? slowest_batch(t) : 0;
}

static uint64_t slowest_batch_if_reported(const struct time_settings *t)
{
    return t->checks_safe_head == 0 && t->safe_ms != DEFAULT_SAFE_INTERVAL_MS ? slowest_batch(t) : 0;
}

static uint64_t blocks_of_slowest_batch(const struct time_settings *t)
{
    return t->block_ms != 0 ? (slowest_batch(t) + t->block_ms - 1) / t->block_ms : 0;
}

static uint64_t open_window(const struct time_settings *t)
{
    return saturating_sub(2 * t->window_blocks, 1) / 3;
}

static uint64_t election_within_unsafe_age(const struct time_settings *t)
{
    return 2 * unsafe_age(t) / 3;
}

static uint64_t lost_packet(const struct time_settings *t)
{
    (void)t;
    return 3 * RESEND_MS / 4;
}

static uint64_t restart_of_voter(const struct time_settings *t)
{
    return max_u64(LIMIT_LOG_LAG_MS, 3 * t->election_ms);
}

static uint64_t shortest_deadline(const struct time_settings *t)
{
    return 2 * t->block_ms + t->election_ms;
}

static uint64_t longest_deadline(const struct time_settings *t)
{
    return max_u64(t->max_deadline_ms, shortest_deadline(t));
}

static uint64_t patience_of_op_node(const struct time_settings *t)
{
    (void)t;
    return LIMIT_RESPONSE_MS;
}

static uint64_t current_block(const struct time_settings *t)
{
    return min_u64(t->block_ms, LIMIT_RECOVERY_MS);
}

static uint64_t tolerated_checks(const struct time_settings *t)
{
    return min_u64(t->check_ms, BLOCK_TIME_MAX_MS) * (t->boost_tolerance_limit + 1);
}

enum relation { AT_LEAST, AT_MOST };
enum weight { ADVICE, HARMFUL };

#define MS(field) offsetof(struct time_settings, field), true
#define COUNT(field) offsetof(struct time_settings, field), false

/* docs/reference/warnings.md has the same table. */
static const struct rule {
    const char *flag;
    size_t offset;
    bool is_duration;
    enum relation relation;
    uint64_t (*limit)(const struct time_settings *t);
    enum weight weight;
    const char *effect; /* It continues the sentence that states the value. */
} RULES[] = {
    {"--healthcheck.unsafe-interval", MS(unsafe_ms), AT_LEAST, punctual_head, ADVICE,
     "which leaves a punctual block no margin at this block time, so the conductor uses a longer one"},
    {"--healthcheck.interval", MS(check_ms), AT_MOST, unsafe_age, HARMFUL,
     "which is longer than --healthcheck.unsafe-interval, so an unhealthy leader is noticed much later than that"},
    {"--healthcheck.safe-interval", MS(safe_ms), AT_LEAST, fastest_batch, HARMFUL,
     "which is shorter than --healthcheck.unsafe-interval or than a batch takes to reach L1, so every node can be "
     "unhealthy while the chain is well"},
    {"--healthcheck.safe-interval", MS(safe_ms), AT_LEAST, slowest_batch_if_checked, HARMFUL,
     "but op-batcher's --max-channel-duration lets it wait longer, so every node is unhealthy on a quiet chain"},
    {"--healthcheck.safe-interval", MS(safe_ms), AT_LEAST, slowest_batch_if_reported, ADVICE,
     "but op-batcher's --max-channel-duration lets it wait longer, so doctor warns on a quiet chain"},
    {"--sequencer.max-safe-lag", COUNT(max_safe_lag), AT_LEAST, blocks_of_slowest_batch, HARMFUL,
     "but op-batcher's --max-channel-duration lets it wait for more blocks, so a quiet chain stalls"},
    {"op-batcher's --max-channel-duration", COUNT(channel_blocks), AT_MOST, open_window, HARMFUL,
     "which is two thirds of the sequencing window or more, so a fault of op-batcher leaves little time for a repair"},
    {"--raft.heartbeat-timeout", MS(election_ms), AT_MOST, election_within_unsafe_age, HARMFUL,
     "so a failover outlasts --healthcheck.unsafe-interval, and makes every node unhealthy"},
    {"--raft.heartbeat-timeout", MS(election_ms), AT_LEAST, lost_packet, ADVICE,
     "so one lost packet can cause an election"},
    {"--raft.replace-voter-after", MS(replace_voter_ms), AT_LEAST, restart_of_voter, ADVICE,
     "so a restart or an election of a few seconds can cost a voter its vote"},
    {"--failover.max-deadline", MS(max_deadline_ms), AT_LEAST, shortest_deadline, ADVICE,
     "which is shorter than two block times plus --raft.heartbeat-timeout, so the conductor uses that sum"},
    {"--rpc.commit-timeout", MS(commit_ms), AT_MOST, longest_deadline, HARMFUL,
     "which is longer than --failover.max-deadline, so a leader is replaced before its slow commit can end"},
    {"--rpc.commit-timeout", MS(commit_ms), AT_LEAST, patience_of_op_node, ADVICE,
     "so a commit can fail while op-node would still wait for it"},
    {"--rpc.transfer-wait", MS(transfer_wait_ms), AT_LEAST, current_block, ADVICE,
     "which is shorter than the block time, so a transfer can discard the block that is being built"},
    {"--node.hang-timeout", MS(hang_ms), AT_LEAST, punctual_head, ADVICE,
     "which leaves no margin at this block time, so an op-node that only builds blocks can be killed between two"},
    {"--rollup-boost.healthcheck-timeout", MS(boost_timeout_ms), AT_MOST, unsafe_age, ADVICE,
     "which is longer than --healthcheck.unsafe-interval, so a silent rollup-boost delays each health check by more"},
    {"--healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds", MS(boost_tolerance_ms), AT_LEAST,
     tolerated_checks, ADVICE,
     "which has no more health checks than the tolerance limit, so a failed builder never makes the node unhealthy"},
};
_Static_assert(sizeof RULES / sizeof *RULES == TIME_RULE_COUNT, "the count is that of the table");

static void format_value(const struct rule *r, uint64_t value, char ret[32])
{
    if (r->is_duration && value % 1000 == 0)
        snprintf(ret, 32, "%" PRIu64 "s", value / 1000);
    else
        snprintf(ret, 32, "%" PRIu64 "%s", value, r->is_duration ? "ms" : "");
}

bool time_rules_find_misfit(const struct time_settings *t, unsigned rule, struct time_misfit *ret)
{
    const struct rule *r = &RULES[rule];
    uint64_t value, limit = r->limit(t);
    char given[32], fitting[32];
    memcpy(&value, (const char *)t + r->offset, sizeof value);
    if (value == 0 || limit == 0 || (r->relation == AT_LEAST ? value >= limit : value <= limit))
        return false;
    if (r->is_duration && limit > 1000)
        limit = (r->relation == AT_LEAST ? limit + 999 : limit) / 1000 * 1000;
    format_value(r, value, given);
    format_value(r, limit, fitting);
    ret->flag = strstr(r->flag, "--");
    ret->is_harmful = r->weight == HARMFUL;
    snprintf(ret->text, sizeof ret->text, "%s is %s, %s", r->flag, given, r->effect);
    snprintf(ret->fix, sizeof ret->fix, "set %s to %s or %s", r->flag, fitting,
             r->relation == AT_LEAST ? "more" : "less");
    return true;
}

uint64_t time_rules_safe_lag_ms(const struct time_settings *t)
{
    const bool is_default = t->checks_safe_head == 0 && t->safe_ms == DEFAULT_SAFE_INTERVAL_MS;
    return is_default ? max_u64(t->safe_ms, slowest_batch(t)) : t->safe_ms;
}
