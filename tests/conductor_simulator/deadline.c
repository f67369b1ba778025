/* The longest progress deadline that docs/reference/failover.md permits, computed from the blocks and transfers that
 * really happened. It uses neither the product's state nor its constants. */
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>

#define DECAY_MS 600000
#define MAX_DEADLINE_MS 30000
#define BACKOFF_STEP_MS 10000
/* The time that the attempts of a round take beyond this counts as part of its backoff. */
#define ATTEMPTS_MS 60000
/* A conductor measures the block time, and learns of a commit a moment after it happened. */
#define SLACK_MS 50

uint64_t deadline_normal_ms(const struct world *w)
{
    return 2 * w->block_time_ms + NODE_ET_MS;
}

static uint64_t slowest_recent_ms(const struct world *w)
{
    const struct true_deadline *d = &w->truth.deadline;
    uint64_t blocks = later(w->blocks[w->chain_head].id.number, d->slow_number) - d->slow_number;
    uint64_t excess_ms = later(d->slow_ms, w->block_time_ms) - w->block_time_ms;
    return w->block_time_ms + excess_ms - excess_ms * earlier(blocks * w->block_time_ms, DECAY_MS) / DECAY_MS;
}

static uint64_t base_ms(const struct world *w)
{
    return later(deadline_normal_ms(w),
                 earlier((w->block_time_ms + 3 * slowest_recent_ms(w)) / 2 + NODE_ET_MS, MAX_DEADLINE_MS));
}

uint64_t deadline_extension_ms(const struct world *w, unsigned timeouts)
{
    uint64_t writes_ms = 2 * truth_write_ms(w);
    uint64_t slack_ms = timeouts > 0 ? SLACK_MS : 0;
    uint64_t first_ms = base_ms(w) + writes_ms + slack_ms;
    return earlier(first_ms << timeouts, later(first_ms, MAX_DEADLINE_MS)) - deadline_normal_ms(w) - writes_ms;
}

unsigned deadline_count_timeouts(const struct world *w, uint64_t until_ms)
{
    unsigned count = w->truth.deadline.timeouts;
    while (count > 0 && w->truth.deadline.timeout_ms[count - 1] > until_ms)
        count--;
    return count;
}

static unsigned count_doublings(const struct world *w, uint64_t delay_ms)
{
    unsigned count = 0;
    /* Timestamps have whole seconds, so a young chain's shorter block time may be underestimated by a sixth. */
    const uint64_t shortest_ms = deadline_normal_ms(w) - (w->block_time_ms < 1000 ? w->block_time_ms * 2 / 5 : 0);
    /* Only the first leader also waits for the block's slot. Its successors must be started instead. */
    while (shortest_ms << count <
           delay_ms + 2 * SLACK_MS + (count == 0 ? w->block_time_ms : NODE_ET_MS + progress_statuses_ms(w)))
        count++;
    return count;
}

struct slow_block_cost deadline_cost_of(const struct world *w, uint64_t delay_ms)
{
    const unsigned doublings = count_doublings(w, delay_ms), sequencers = truth_count_sequencers(w);
    const uint64_t transfer_ms = 2 * NODE_ET_MS + progress_statuses_ms(w);
    struct slow_block_cost cost = {.transfers = doublings};
    uint64_t round_ms = 0;

    for (unsigned i = 0; i < sequencers; i++) {
        round_ms += earlier(deadline_normal_ms(w) << i, MAX_DEADLINE_MS) + transfer_ms;
        if (i < doublings)
            cost.lost_ms = round_ms;
    }
    if (doublings < sequencers && delay_ms + w->block_time_ms + transfer_ms < MAX_DEADLINE_MS)
        return cost;
    /* Otherwise, the block may have to wait for a backoff that is long enough. */
    cost.lost_ms = round_ms;
    cost.transfers = sequencers - 1;
    const uint64_t attempts_ms = earlier(round_ms, ATTEMPTS_MS);
    for (uint64_t backoff_ms = BACKOFF_STEP_MS; attempts_ms + backoff_ms < round_ms + delay_ms;
         backoff_ms += BACKOFF_STEP_MS) {
        cost.transfers += sequencers - 1;
        cost.lost_ms += attempts_ms + backoff_ms;
    }
    return cost;
}

/* How long this leader has worked on the current block. */
static uint64_t attempt_ms(const struct host *h)
{
    return h->world->now_ms - later(h->world->truth.committed_ms, h->truth.elected_ms) + SLACK_MS;
}

void deadline_note_transfer(struct host *from)
{
    struct world *w = from->world;
    struct true_deadline *d = &w->truth.deadline;
    /* A rejected start is a failure, however long the leader then had to wait for a transfer target. */
    bool is_rejected = from->opnode.refuse_until_ms > w->now_ms && from->truth.active_ms < from->truth.elected_ms &&
                       truth_last_ms(from, FLAWS_UNABLE & ~FLAW(HIDDEN)) < from->truth.elected_ms &&
                       w->block_time_ms >= 1000; /* with shorter blocks, the deadline may precede the fourth start */
    if (attempt_ms(from) < deadline_normal_ms(w) || is_rejected)
        return;
    from->truth.timeout_ms = w->now_ms;
    if (d->timeouts < TIMEOUTS_MAX)
        d->timeout_ms[d->timeouts++] = w->now_ms;
}

/* The end of an outage that the leader cannot have overlooked; 0: there was none. */
static uint64_t outage_end_ms(const struct host *h, enum flaw flaw)
{
    return h->truth.last_ms[flaw] > h->truth.since_ms[flaw] + UNRESPONSIVE_MS ? h->truth.last_ms[flaw] : 0;
}

void deadline_note_commit(struct host *h)
{
    struct world *w = h->world;
    struct true_deadline *d = &w->truth.deadline;
    uint64_t outage_ms = later(outage_end_ms(h, FLAW_GONE), outage_end_ms(h, FLAW_HELD));
    uint64_t took_ms = earlier(attempt_ms(h), w->now_ms - outage_ms + SLACK_MS);
    /* A new cluster first watches for other sequencers, which is no part of building a block. */
    if (w->truth.committed_ms == 0 && !w->truth.is_rough)
        took_ms = 0;
    bool is_shared = d->timeouts > 0;
    if (is_shared && took_ms <= NODE_ET_MS + progress_statuses_ms(w) && h->opnode.heavy.slowdown.build_ms <= NODE_ET_MS)
        d->apparent_hangs++;
    if (is_shared)
        took_ms += took_ms > NODE_ET_MS ? slowest_recent_ms(w) : w->block_time_ms;
    d->timeouts = 0;
    if (took_ms <= later(is_shared ? 0 : 2 * w->block_time_ms, slowest_recent_ms(w)))
        return;
    d->slow_ms = took_ms;
    d->slow_number = w->blocks[w->chain_head].id.number;
    world_log(w, h, "truth: the slowest recent block took %" PRIu64 " ms", took_ms);
}
