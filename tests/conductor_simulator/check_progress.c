/* No block is later than a bound while a majority and one able node exist. The bounds are stated here and nowhere else.
 * They do not use the product's time limits, so that a change of those cannot move them. */
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>

/* An election timeout, and as long again to stop, hand over and start. */
#define FAILOVER_MS (UINT64_C(2) * NODE_ET_MS)
/* Until a node that has become able is checked, has said so, and has the log. */
#define NOTICE_MS 3000
/* Among many faults, an election can split, and a transfer can run into its deadline. */
#define SETBACK_MS 1000
/* A leader that is known to need time gets as long as L1 takes for a block. */
#define NEEDS_TIME_MS 12000
#define FLAWS_NEED_TIME (FLAW(RESET) | FLAW(DIVERGED) | FLAW(BEHIND))
/* The backoff between two attempts of one node. */
#define BACKOFF_FIRST_MS 10000
#define BACKOFF_MAX_MS 300000
/* A candidate and its voters write term and vote, and the leader an entry before its first block. Elections that are
 * too short for this back off, which takes as long again. */
#define WRITES_PER_TRY 12
/* One before the missing blocks are posted, and one after it. Each may have to wait for that of a health check. */
#define STATUSES_PER_START 4
/* Only its next writes can show that a slow disk has recovered. Until then, a leader must allow for it. */
#define DISK_RECOVERY_BLOCKS 4

uint64_t progress_statuses_ms(const struct world *w)
{
    return STATUSES_PER_START * w->status_ms;
}

/* One block is missed, the next one is overdue, and another node takes over. That is 1 s at 200 ms blocks, and 2.6 s at
 * 1 s blocks. What op-node needs to fill a block comes on top, and so does the wait for a slow status. */
uint64_t progress_single_fault_ms(const struct world *w)
{
    return 2 * w->block_time_ms + FAILOVER_MS + w->fill_ms + progress_statuses_ms(w);
}

uint64_t progress_slow_block_ms(const struct world *w, uint64_t delay_ms)
{
    return delay_ms + deadline_cost_of(w, delay_ms).lost_ms;
}

static uint64_t find_block_delay_ms(const struct world *w)
{
    uint64_t delay_ms = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->truth.last_ms[FLAW_SLOW_BLOCKS] >= w->last_acked_ms)
            delay_ms = later(delay_ms, h->opnode.heavy.longest_ms);
    return delay_ms;
}

/* Recent slow blocks do not delay the failover after a crash, and delay it after a hang only until that is evident. */
static uint64_t find_allowance_ms(const struct world *w)
{
    const struct host *h = w->truth.sequencer;
    uint64_t allowance_ms = deadline_extension_ms(w, 0);
    if (!h->opnode.up || !h->cons.up)
        return 0;
    bool hangs = later(h->opnode.hang_until_ms, h->opnode.client_hang_until_ms) > w->now_ms;
    return hangs ? earlier(allowance_ms, UNRESPONSIVE_MS) : allowance_ms;
}

/* The cluster was settled, one fault has hit one node, and `able` had no part in it. */
static bool is_single_fault(const struct world *w, const struct host *able)
{
    const struct truth *t = &w->truth;
    uint64_t faults = t->faults - t->calm_faults;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        const uint64_t slow_ms = h->truth.last_ms[FLAW_SLOW_DISK];
        if (slow_ms == 0 || slow_ms + DISK_RECOVERY_BLOCKS * w->block_time_ms < t->settled_ms)
            continue;
        if (world_is_voter(h) && world_count_voters(w) <= 2) /* every quorum waits for that disk */
            return false;
        faults++;
    }
    return t->settled_ms != 0 && able->truth.chance_ms <= t->settled_ms && faults <= 1 &&
           __builtin_popcount(t->unable_hosts) <= 1;
}

/* If `able` has led during this trouble and has failed, it waits for about as long as the trouble had lasted. */
static uint64_t find_backoff_ms(const struct world *w, const struct host *able)
{
    uint64_t begin_ms = w->truth.trouble_ms, led_ms = earlier(able->truth.led_ms, able->truth.chance_ms + NOTICE_MS);
    return able->truth.led_ms < begin_ms
               ? 0
               : earlier(BACKOFF_FIRST_MS + later(led_ms, begin_ms) - begin_ms, BACKOFF_MAX_MS);
}

/* Each voter that had a flaw may try once, and each further fault may spoil a try. Then it is the turn of `able`. */
static uint64_t find_deadline_ms(const struct world *w, const struct host *able)
{
    uint64_t slow_ms = progress_slow_block_ms(w, find_block_delay_ms(w));
    if (is_single_fault(w, able))
        return truth_head_ms(w) + progress_single_fault_ms(w) + find_allowance_ms(w) + slow_ms;
    uint64_t try_ms = progress_single_fault_ms(w) + SETBACK_MS + WRITES_PER_TRY * truth_write_ms(w);
    uint64_t begin_ms = later(truth_head_ms(w), able->truth.chance_ms + NOTICE_MS);
    uint64_t deadline_ms = begin_ms + find_backoff_ms(w, able);
    unsigned timeouts = deadline_count_timeouts(w, deadline_ms);
    uint64_t tries = 1 + w->truth.faults - later(w->truth.block_faults, able->truth.chance_faults);
    tries += w->truth.cut_ms >= begin_ms; /* leadership may have to pass through another voter */
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (h == able || !world_is_voter(h) || h->truth.unable_ms + NOTICE_MS < begin_ms)
            continue;
        tries++;
        deadline_ms += truth_last_ms(h, FLAWS_NEED_TIME) + NOTICE_MS >= begin_ms ? NEEDS_TIME_MS : 0;
    }
    /* The last try succeeds, so it does not use up its deadline. Only timeouts that really happened double the others.
     */
    for (; tries > 1; tries--) {
        deadline_ms += try_ms + deadline_extension_ms(w, timeouts);
        timeouts += timeouts < w->truth.deadline.timeouts;
    }
    return deadline_ms + try_ms + slow_ms;
}

void check_progress(struct world *w)
{
    if (w->now_ms <= w->last_acked_ms + progress_single_fault_ms(w))
        return;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (h->truth.chance_ms == 0 || w->now_ms <= find_deadline_ms(w, h))
            continue;
        describe(w);
        if (is_single_fault(w, h))
            world_fail(w, "no block for %" PRIu64 " ms after a single fault: %s", w->now_ms - w->last_acked_ms,
                       w->playing);
        world_fail(w, "no block for %" PRIu64 " ms, and %s has been able for %" PRIu64 " ms: %s",
                   w->now_ms - w->last_acked_ms, h->options.server_id, w->now_ms - h->truth.chance_ms, w->playing);
    }
}
