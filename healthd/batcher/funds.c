#include "healthd/batcher/funds.h"

#include "shared/base/min_max.h"

#define HOUR_S UINT64_C(3600)
#define DAY_S (24 * HOUR_S)
#define LOW_S (3 * DAY_S)
/* The estimate varies with each batch, so the warning ends only well above the level at which it began. */
#define ENOUGH_AGAIN_S (LOW_S + DAY_S / 2)
#define LEFT_MAX_S (3650 * DAY_S)
#define REORG_S 600

/* One channel can take a few transactions in a row. Payments show a rate only if they are more than that, or are
 * further apart. */
#define STEADY_COUNT 5
#define STEADY_S 1800

/* op-batcher's defaults (op-service/txmgr): the cap for gas is the tip and twice the base fee, and it takes each of
 * them, and the cap for blob gas, to be at least 1 gwei. */
#define GWEI UINT64_C(1000000000)
#define TRANSACTION_GAS 21000
#define BLOB_GAS 131072
#define BLOBS_MAX 6
/* Apart from blob gas, those caps are at most this many times the price. */
#define CAP_PER_COST 3

static uint64_t saturate(double value, uint64_t limit)
{
    return value < (double)limit ? (uint64_t)value : limit;
}

static void add_payments(struct funds_payments *total, const struct funds_payments *p)
{
    total->first_s = total->count == 0 ? p->first_s : min_u64(total->first_s, p->first_s);
    total->last_s = max_u64(total->last_s, p->last_s);
    total->count += p->count;
    total->sum_gwei += min_u64(p->sum_gwei, UINT64_MAX - total->sum_gwei);
    total->largest_gwei = max_u64(total->largest_gwei, p->largest_gwei);
}

static void note_payment(struct funds *f, uint64_t gwei, uint64_t now_s)
{
    struct funds_payments *hour = &f->hours[now_s / HOUR_S % FUNDS_HOURS];
    if (hour->last_s / HOUR_S != now_s / HOUR_S)
        *hour = (struct funds_payments){0};
    add_payments(hour, &(struct funds_payments){
                           .count = 1, .sum_gwei = gwei, .largest_gwei = gwei, .first_s = now_s, .last_s = now_s});
    f->recent_gwei[f->payment_count++ % FUNDS_RECENT_COSTS] = gwei;
}

/* A reorg or a lagging endpoint undoes a payment, which then appears again. That cannot raise the balance above what it
 * was some minutes ago, so only a higher balance is a refill. */
static void follow_balance(struct funds *f, uint64_t gwei, uint64_t now_s)
{
    if (now_s >= f->turned_s + REORG_S) {
        f->earlier_gwei[0] = f->earlier_gwei[1];
        f->earlier_gwei[1] = f->lowest_gwei;
        f->turned_s = now_s;
    }
    if (gwei > f->earlier_gwei[0]) {
        f->lowest_gwei = f->earlier_gwei[0] = f->earlier_gwei[1] = gwei;
    } else if (gwei < f->lowest_gwei) {
        /* A batch leaves the unused part of its fee caps, so it was a withdrawal that took nearly everything. */
        if (gwei >= f->lowest_gwei / 10)
            note_payment(f, f->lowest_gwei - gwei, now_s);
        f->lowest_gwei = gwei;
    }
}

/* Returns the lower median of the recent payments, which a withdrawal among them does not raise. */
static uint64_t find_usual_cost(const struct funds *f)
{
    const uint64_t count = min_u64(f->payment_count, FUNDS_RECENT_COSTS);
    uint64_t median = 0;
    for (uint64_t i = 0; i < count && count > 1; i++) {
        uint64_t lower = 0;
        for (uint64_t k = 0; k < count; k++)
            lower += f->recent_gwei[k] < f->recent_gwei[i] ? 1 : 0;
        if (lower <= (count - 1) / 2)
            median = max_u64(median, f->recent_gwei[i]);
    }
    return median;
}

/* The caps of a full blob transaction are known in advance. Calldata and expensive blobs show in the payments. */
static uint64_t find_reserve(const struct funds *f)
{
    const double gas_cap_gwei = 1 + 2 * (double)max_u64(f->last.base_fee_wei, GWEI) / (double)GWEI;
    const double blobs_gwei = TRANSACTION_GAS * gas_cap_gwei + BLOBS_MAX * BLOB_GAS;
    return max_u64(saturate(blobs_gwei, UINT64_MAX), saturate(CAP_PER_COST * (double)find_usual_cost(f), UINT64_MAX));
}

/* Returns the gwei spent per second in the last `window_s`, or 0 if the payments show no rate yet.
 *
 * Between the first and the last of n payments lie n - 1 intervals, so one payment is left out. It is the largest,
 * which may have been a withdrawal. Regular payments leave less than one interval free at each end of the observation.
 * If more is free, they were a burst, and are spread over the time that regular ones would have taken. */
static double find_rate(const struct funds *f, uint64_t window_s)
{
    const uint64_t now_s = f->last.time_s, observed_s = min_u64(now_s - f->began_s, window_s);
    struct funds_payments p = {0};
    for (const struct funds_payments *hour = f->hours; hour < f->hours + FUNDS_HOURS; hour++)
        if (hour->count > 0 && hour->first_s + window_s >= now_s)
            add_payments(&p, hour);
    if (p.count < STEADY_COUNT && p.last_s - p.first_s < STEADY_S)
        return 0;
    const uint64_t span_s = max_u64(p.last_s - p.first_s, observed_s * (p.count - 1) / (p.count + 1));
    return (double)(p.sum_gwei - p.largest_gwei) / (double)max_u64(span_s, 1);
}

/* Returns 0 if the time is unknown. The last day counts by itself too, because a week's mean hides a rise in fees. */
static uint64_t find_left_s(const struct funds *f)
{
    const double week = find_rate(f, FUNDS_HOURS * HOUR_S), day = find_rate(f, DAY_S), rate = week > day ? week : day;
    const uint64_t usable_gwei = saturating_sub(f->last.balance_gwei, find_reserve(f));
    return rate > 0 ? max_u64(saturate((double)usable_gwei / rate, LEFT_MAX_S), 1) : 0;
}

void funds_note(struct funds *f, const struct funds_reading *reading)
{
    if (!f->has_reading)
        f->began_s = f->turned_s = reading->time_s;
    f->has_reading = true;
    f->last = *reading;
    follow_balance(f, reading->balance_gwei, reading->time_s);
    const uint64_t left_s = find_left_s(f);
    f->is_low = left_s != 0 && left_s < (f->is_low ? ENOUGH_AGAIN_S : LOW_S);
}

bool funds_are_known(const struct funds *f, uint64_t now_s)
{
    return f->has_reading && now_s < f->last.time_s + FUNDS_OUTDATED_S;
}

struct batcher_account funds_judge(const struct funds *f, uint64_t now_s)
{
    if (!funds_are_known(f, now_s))
        return (struct batcher_account){.funds = FUNDS_UNKNOWN};
    struct batcher_account account = {.funds = FUNDS_EMPTY,
                                      .balance_gwei = f->last.balance_gwei,
                                      .observed_s = min_u64(f->last.time_s - f->began_s, FUNDS_HOURS * HOUR_S)};
    if (account.balance_gwei >= find_reserve(f)) {
        account.funds = f->is_low ? FUNDS_LOW : FUNDS_ENOUGH;
        account.left_s = find_left_s(f);
    }
    return account;
}
