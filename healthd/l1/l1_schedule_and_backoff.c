#include "healthd/l1/l1_schedule_and_backoff.h"

#include "shared/base/min_max.h"

/* Requests to --l1.rpc have a budget of four per three L1 blocks. The budget is kept as time: each request costs three
 * quarters of an L1 block time. These bounds on that cost keep the budget between 9,600 and 44,300 requests a day. */
#define COST_MIN_MS 1950
#define COST_MAX_MS 9000
/* A check of --l1.rpc that is triggered by a new L1 block may overdraw the request budget by this much. The extra
 * requests after a restart or a slow response then do not delay the following checks. */
#define BURST_MS 120000

#define DOUBLINGS_MAX 8

static uint64_t clamp(uint64_t value, uint64_t low, uint64_t high)
{
    return min_u64(max_u64(value, low), high);
}

void l1_schedule_note_request(struct l1_schedule *s, uint64_t now_ms)
{
    if (s->is_urgent)
        return;
    const uint64_t cost_ms = clamp(s->block_ms / 4 * 3, COST_MIN_MS, COST_MAX_MS);
    /* refilled_ms is the time at which the budget has recovered from all requests, so each request moves it forward by
     * its cost. The lower bound keeps unused budget from accumulating, and the upper bound limits the overdraft. */
    const uint64_t before_ms = clamp(s->refilled_ms, now_ms, now_ms + BURST_MS + L1_PERIOD_MAX_MS);
    s->refilled_ms = before_ms + cost_ms;
}

bool l1_schedule_is_tight(const struct l1_schedule *s, uint64_t now_ms)
{
    return s->refilled_ms > now_ms + BURST_MS / 2;
}

/* The backoff doubles with each failure. Its maximum is lower while a reorg is suspected, because the chain may be
 * stalled until --l1.rpc responds. A provider's Retry-After delay is capped too. That delay may extend until a monthly
 * quota renews, but the operator can buy a larger quota long before then. */
uint64_t l1_schedule_backoff_ms(const struct l1_schedule *s)
{
    static const struct backoff {
        uint64_t first_ms, max_ms, urgent_max_ms;
    } FAILED = {250, 30000, 1000}, OVERLOADED = {2000, 60000, 6000}, RETRY_AFTER = {0, 600000, 60000};
    const struct backoff *b = s->is_overloaded ? &OVERLOADED : &FAILED;
    if (s->failures == 0)
        return 0;
    const uint64_t doubled_ms = b->first_ms << min_u64(s->failures - 1, DOUBLINGS_MAX);
    const uint64_t own_ms = min_u64(doubled_ms, s->is_urgent ? b->urgent_max_ms : b->max_ms);
    const uint64_t requested_ms =
        min_u64(s->retry_after_ms, s->is_urgent ? RETRY_AFTER.urgent_max_ms : RETRY_AFTER.max_ms);
    return max_u64(own_ms, requested_ms);
}

uint64_t l1_schedule_due_ms(const struct l1_schedule *s, enum l1_trigger trigger)
{
    const uint64_t refilled_ms = s->is_urgent ? 0 : s->refilled_ms;
    const uint64_t latest_ms = s->begun_ms + (s->is_ignored ? L1_PERIOD_IGNORED_MS : L1_PERIOD_MAX_MS);
    /* The suspicion of a reorg arose only after the last failed request, and the chain may now be stalled until
     * --l1.rpc responds. Try once without the backoff, because the provider may have recovered meanwhile. */
    if (s->failures > 0 && s->is_urgent && !s->was_urgent)
        return s->failed_ms + L1_PAUSE_MS;
    if (s->failures > 0)
        return s->failed_ms + l1_schedule_backoff_ms(s);
    if (trigger == L1_TRIGGER_REORG_SIGN)
        return s->begun_ms + L1_PAUSE_MS;
    if (trigger == L1_TRIGGER_PERIOD)
        return clamp(refilled_ms, s->begun_ms + L1_PERIOD_MS, latest_ms);
    const uint64_t affordable_ms = saturating_sub(refilled_ms, BURST_MS);
    const uint64_t earliest_ms = s->begun_ms + (trigger == L1_TRIGGER_BLOCK ? L1_PAUSE_MS : L1_AGAIN_MS);
    return clamp(affordable_ms, earliest_ms, latest_ms);
}
